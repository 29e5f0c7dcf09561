// A broadcast service with heartbeats over UDP and one TCP connection to each peer. With the FLAW no-redial, a
// connection that breaks is not opened again. With second-return, a peer gets no messages after its second return.
// With logged-error, a peer's return logs a stack trace. With reworded, which is no bug, an error has other words.
import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';

const { SELF, PEERS, FLAW } = process.env;
const BOOT = `${process.hrtime.bigint()}`;
const peers = new Map(PEERS.split(',').map((address) => [address, { address, heard: -Infinity, joins: 0 }]));
const subscribers = new Set();
const isAlive = (peer) => performance.now() - peer.heard < 1500;
const send = (socket, message) => socket.write(`${JSON.stringify(message)}\n`);

function dial(peer) {
  peer.link?.destroy();
  peer.link = connect({ host: peer.address, port: 7000, noDelay: true }).on('error', () => {});
}

const heartbeats = createSocket('udp4').on('message', (boot, from) => {
  const peer = peers.get(from.address);
  if (peer === undefined) return;
  const hasJoined = !isAlive(peer) || peer.boot !== `${boot}`;
  Object.assign(peer, { heard: performance.now(), boot: `${boot}`, joins: peer.joins + hasJoined });
  if (FLAW === 'second-return' && peer.joins > 2) return;
  if (hasJoined || (peer.link.destroyed && FLAW !== 'no-redial')) dial(peer);
  if (!hasJoined || peer.joins === 1) return;
  if (FLAW === 'logged-error')
    console.error('ERROR the clean-up task has ended:', new TypeError(`no entry for ${peer.address}`));
  console.error(
    FLAW === 'reworded' ? `ERROR peer ${peer.address} was unreachable` : `ERROR lost contact with ${peer.address}`,
  );
});

createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => {}).on('close', () => subscribers.delete(socket));
  createInterface({ input: socket })
    .on('error', () => {})
    .on('line', (line) => {
      if (!line.endsWith('}')) return;
      const { id, f, value } = JSON.parse(line);
      if (f === 'subscribe') subscribers.add(socket);
      if (f === 'publish') for (const { link } of peers.values()) if (link?.writable) send(link, { f: 'relay', value });
      if (f === 'publish' || f === 'relay') for (const each of subscribers) send(each, { delivered: value });
      if (f !== 'relay') send(socket, { id, alive: [...peers.values()].filter(isAlive).map((peer) => peer.address) });
    });
}).listen(7000, SELF, () => {
  heartbeats.bind(7001, SELF);
  setInterval(() => {
    for (const peer of peers.values()) {
      heartbeats.send(BOOT, 7001, peer.address, () => {});
      if (!isAlive(peer)) peer.link?.destroy();
    }
  }, 100);
});
