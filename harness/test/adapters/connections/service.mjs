// A member dials each peer, exchanges greetings, and lists the peer as alive while its pings are answered. FLAW leaves
// out one of the things that let it recover from a broken connection.
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';

const { SELF, PEERS, FLAW } = process.env;
const [PEER_PORT, CLIENT_PORT] = [7000, 7001];
const [PING_MS, TIMEOUT_MS] = [100, 1000];
const heardAt = new Map();

function dial(peer) {
  const socket = connect({ host: peer, port: PEER_PORT, noDelay: true }).on('error', () => {});
  let deadline;
  const setDeadline = (unless) => {
    clearTimeout(deadline);
    if (FLAW !== unless) deadline = setTimeout(() => socket.destroy(), TIMEOUT_MS);
  };
  setDeadline('no-connect-timeout');
  socket.on('connect', () => setDeadline('no-handshake-timeout'));
  socket.on('data', () => {
    heardAt.set(peer, performance.now());
    setDeadline('no-read-deadline');
    setTimeout(() => socket.write('ping'), PING_MS);
  });
  socket.on('close', () => {
    if (FLAW === 'no-handshake-retry' && socket.bytesRead === 'hello'.length) return;
    if (FLAW !== 'no-redial' || !heardAt.has(peer)) setTimeout(dial, PING_MS, peer);
  });
}

createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => {}).on('data', () => socket.write('pong'));
  socket.write('hello');
}).listen(PEER_PORT, SELF);

createHttpServer((_, response) => {
  const alive = [...heardAt].filter(([, at]) => performance.now() - at < 2 * TIMEOUT_MS);
  response.end(JSON.stringify(alive.map(([peer]) => peer)));
}).listen(CLIENT_PORT, SELF);

for (const peer of PEERS.split(',')) dial(peer);
