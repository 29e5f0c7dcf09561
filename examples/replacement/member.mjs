/** A small system in which a new member can replace a dead one. That takes 3 s, as if it copied data, and it serves nobody until then. */
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

const { address, others, replaces } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
if (replaces !== undefined) await delay(3000);

const peers = new Set(others.map((other) => other.address));
const lastHeard = new Map();
const replaced = new Set(replaces === undefined ? [] : [replaces]);

const socket = createSocket('udp4');
socket.on('message', (text, from) => {
  peers.add(from.address);
  lastHeard.set(from.address, performance.now());
  for (const old of JSON.parse(text)) replaced.add(old);
});
socket.bind(7000, address);
setInterval(() => {
  for (const peer of peers) socket.send(JSON.stringify([...replaced]), 7000, peer, () => undefined);
}, 200);

createServer((_request, response) => {
  const view = {};
  for (const [other, time] of lastHeard) view[other] = performance.now() - time < 2000 ? 'alive' : 'dead';
  for (const old of replaced) if (view[old] !== 'alive') view[old] = 'left';
  response.end(JSON.stringify({ ...view, [address]: 'alive' }));
}).listen(8080, address);
