// A service whose members find each other only through Redis, and then exchange signed heartbeats directly.
import { createHmac } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const { NAME, ADDRESS, REDIS } = process.env;
const token = readFileSync('token', 'utf8');
appendFileSync('starts', '+');
console.log(`starts: ${readFileSync('starts')}, with ${token}`);

const peers = new Set();
// It exits if Redis is not ready at its start, refuses a command, or is silent for 3 s.
const redis = connect(6379, REDIS);
const silence = setTimeout(() => process.exit(3), 3000);
redis.once('data', () => console.log('registered'));
redis.write(`AUTH service ${token}\r\n`);
createInterface({ input: redis })
  .on('error', console.error)
  .on('line', (line) => {
    silence.refresh();
    if (line.startsWith('-')) throw new Error(line);
    if (/^[\d.]+$/.test(line)) peers.add(line);
  });

const heardAt = new Map();
const signed = (name) => `${name} ${createHmac('sha256', token).update(name).digest('hex')}`;
const socket = createSocket('udp4', (bytes) => {
  const [name] = String(bytes).split(' ');
  if (String(bytes) === signed(name)) heardAt.set(name, performance.now());
}).bind(7000);
setInterval(() => {
  redis.write(`SADD members ${ADDRESS}\r\nSMEMBERS members\r\n`);
  for (const peer of peers) socket.send(signed(NAME), 7000, peer, () => {});
}, 200);

createServer((request, response) => {
  const view = [...heardAt].map(([name, at]) => [name, performance.now() - at < 2000 ? 'alive' : 'dead']);
  const isAllowed = request.headers.authorization === token;
  response.end(isAllowed ? JSON.stringify({ ...Object.fromEntries(view), [NAME]: 'alive' }) : 'wrong token');
}).listen(8080);
