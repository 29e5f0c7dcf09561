// A member without any timeout. It marks a peer dead only when a socket reports that, and logs each such report.
import { createSocket } from 'node:dgram';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';

const PORT = 7000;
const view = {};

function watch(name, address) {
  const report = (what) => (error) => {
    if (view[name] === undefined) return;
    view[name] = 'dead';
    console.log(`${name} ${what} ${error?.code ?? 'FIN'}`);
  };
  const datagrams = createSocket('udp4').on('error', report('datagram'));
  datagrams.connect(PORT, address);
  setInterval(() => {
    if (view[name] !== undefined) datagrams.send('ping');
    const socket = connect(PORT, address, () => {
      // The first connection stays open and idle.
      if (view[name] === undefined) socket.on('end', report('connection')).resume();
      else socket.destroy();
      view[name] = 'alive';
    }).on('error', report('connect'));
  }, 250);
}

createSocket('udp4').bind(PORT);
createServer((socket) => socket.on('error', () => {}).resume()).listen(PORT, '0.0.0.0');
createHttpServer((_, response) => response.end(JSON.stringify(view))).listen(8080, '0.0.0.0');
for (const { name, address } of JSON.parse(process.env.PEERS)) watch(name, address);
