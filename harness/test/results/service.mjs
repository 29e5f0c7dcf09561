// A heartbeat service that is careless with its secrets. It also stores data, and listens on a Unix socket.
import { createSocket } from 'node:dgram';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

const [name, address, ...peers] = process.argv.slice(2);
const { LEAKS, CRASHES, HTTP_PROXY } = process.env;
if (HTTP_PROXY) throw new Error('cannot reach the proxy');
console.log(`error: starting with ${LEAKS}`);
writeFileSync('data', LEAKS);
createServer()
  .on('error', () => undefined)
  .listen('admin.sock');

const heard = new Map();
const socket = createSocket('udp4').on('message', (from) => heard.set(String(from), performance.now()));
socket.bind(7000, address);
setInterval(() => peers.map((peer) => socket.send(name, 7000, peer, () => undefined)), 100);
createServer((_, response) => {
  const others = [...heard].map(([peer, at]) => [peer, performance.now() - at < 1500 ? 'alive' : 'dead']);
  if (CRASHES === name && others.some(([, state]) => state === 'dead')) process.exit(1);
  response.end(JSON.stringify({ [name]: 'alive', ...Object.fromEntries(others) }));
}).listen(8080, address);
