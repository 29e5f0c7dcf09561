/**
 * The service of the guide. Members exchange heartbeats, and send each published message to every peer once, over UDP.
 * It reads HOST, PORT and PEERS (ADDRESS:PORT,...) from the environment.
 */
import { createSocket } from 'node:dgram';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const HEARTBEAT_MS = 200;
const TIMEOUT_MS = 2000;

const { HOST, PORT, PEERS } = process.env;
const peers = PEERS.split(',').map((peer) => peer.split(':'));
const lastHeard = new Map();
const subscribers = new Set();
const socket = createSocket('udp4').bind(Number(PORT), HOST);

function sendToPeers(packet) {
  for (const [address, port] of peers) socket.send(JSON.stringify(packet), Number(port), address, () => {});
}

function deliver(message) {
  for (const subscriber of subscribers) subscriber.write(`${message}\n`);
}

setInterval(sendToPeers, HEARTBEAT_MS, {});
socket.on('message', (packet, from) => {
  lastHeard.set(from.address, performance.now());
  const { message } = JSON.parse(packet);
  if (message !== undefined) deliver(message);
});

createServer(async (request, response) => {
  switch (`${request.method} ${request.url}`) {
    case 'GET /members': {
      const members = [...lastHeard].map(([address, time]) => ({ address, up: performance.now() - time < TIMEOUT_MS }));
      return response.end(JSON.stringify(members));
    }
    case 'POST /messages': {
      const message = await text(request).catch(() => undefined);
      if (message === undefined) return response.destroy();
      deliver(message);
      sendToPeers({ message });
      return response.end();
    }
    case 'GET /messages':
      subscribers.add(response.on('close', () => subscribers.delete(response)));
      return response.flushHeaders();
    default:
      return response.writeHead(404).end();
  }
}).listen(Number(PORT), HOST);
