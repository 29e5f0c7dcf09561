// A broadcast service whose costs are known. Each member sends what it publishes to every peer, once, over TCP.
// PACE_MS is the time that a member needs for each message it receives, without using the CPU. With n members and r
// broadcasts a second of s bytes, a member sends r (n - 1) / n * (s + 25) + 5 (n - 1) bytes of payload a second, and a
// backlog grows above 1000 / PACE_MS * n / (n - 1) broadcasts a second.
// FLAW seeds one regression in each member: 2 MB of memory a second, 20 open files a second, or up to 0.15 cores.
// The flaw `restart` logs 100 kB a second, takes 2 s to recover from that log, and leaks 20 files for each lost link.
import { createSocket } from 'node:dgram';
import { appendFileSync, existsSync, openSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';

const { SELF, PEERS, FLAW } = process.env;
const PACE_MS = Number(process.env.PACE_MS);
const peers = PEERS.split(',');
const heard = new Map();
const links = new Map();
const subscribers = new Set();
const leaked = [];
let freeAt = 0;
const isAlive = (peer) => performance.now() - heard.get(peer) < 1500;

if (FLAW === 'restart' && existsSync('log')) await new Promise((resolve) => setTimeout(resolve, 2000));

const heartbeats = createSocket('udp4').on('message', (_, from) => heard.set(from.address, performance.now()));
heartbeats.bind(7001, SELF);
setInterval(() => {
  for (const peer of peers) heartbeats.send('.', 7001, peer, () => {});
  for (const [peer, link] of links) if (!isAlive(peer)) link.destroy();
  if (FLAW === 'descriptors') for (let i = 0; i < 4; i++) openSync('/dev/null');
  if (FLAW === 'restart') appendFileSync('log', Buffer.alloc(20_000, 1));
  if (FLAW === 'memory') leaked.push(Buffer.alloc(400_000, 1));
  if (FLAW === 'cpu') for (const end = performance.now() + 30; performance.now() < end;);
}, 200);

function dial(peer) {
  if (!isAlive(peer)) return setTimeout(dial, 20, peer);
  const link = connect({ host: peer, port: 7000, noDelay: true });
  if (FLAW === 'restart' && links.has(peer)) for (let i = 0; i < 20; i++) openSync('/dev/null');
  links.set(peer, link);
  link.on('error', () => {}).on('close', () => setTimeout(dial, 100, peer));
}
peers.forEach(dial);

const send = (socket, message) => socket.write(`${JSON.stringify(message)}\n`);

function deliver(value) {
  for (const socket of subscribers) send(socket, { delivered: value });
}

function receive(value) {
  if (PACE_MS === 0) return deliver(value);
  freeAt = Math.max(freeAt, performance.now()) + PACE_MS;
  setTimeout(deliver, freeAt - performance.now(), value);
}

createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => {}).on('close', () => subscribers.delete(socket));
  createInterface({ input: socket })
    .on('error', () => {})
    .on('line', (line) => {
      const { id, f, value } = JSON.parse(line);
      if (f === 'relay') return receive(value);
      if (f === 'subscribe') subscribers.add(socket);
      if (f === 'publish') {
        deliver(value);
        for (const link of links.values()) if (link.writable) send(link, { f: 'relay', value });
      }
      send(socket, { id, alive: peers.filter(isAlive) });
    });
}).listen(7000, SELF);
