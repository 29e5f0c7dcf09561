/**
 * A stand-in for the replacement of a member in ScyllaDB. Gossip is keyed by address, and the ring by host id. A replacement asks another
 * member for the id at the dead member's address, and exits if that member refuses.
 */
import { randomUUID } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

const [BEAT_MS, TIMEOUT_MS, STREAMING_MS] = [200, 2500, 3000];
const { address, others, replaces, bug } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
if (!existsSync('id')) writeFileSync('id', randomUUID());

const own = { id: readFileSync('id', 'utf8'), state: 'normal', replacedId: undefined };
const peers = new Set(others.map((other) => other.address));
const gossip = new Map();
const ring = new Set();
const isAlive = ({ heardAt }) => performance.now() - heardAt < TIMEOUT_MS;

function receive({ id, state, replacedId }, from) {
  peers.add(from);
  if (state === 'replacing' && bug !== 'keeps-failed-id') return;
  if (state === 'shutdown' && bug === 'ignores-shutdown') return;
  if (bug !== 'keeps-old-address') for (const [other, entry] of gossip) if (entry.id === id) gossip.delete(other);
  gossip.set(from, { id, heardAt: state === 'normal' ? performance.now() : -Infinity });
  if (state !== 'normal') return;
  ring.add(id);
  ring.delete(replacedId);
}

function checkReplacement(target) {
  const entry = gossip.get(target);
  if (!ring.has(entry?.id)) return { refused: `the host id at ${target} is not in the ring` };
  if (isAlive(entry)) return { refused: `${target} is alive` };
  const addresses = [...gossip.values()].filter(({ id }) => id === entry.id).length;
  return addresses > 1 ? { refused: `the host id at ${target} has ${addresses} addresses` } : { id: entry.id };
}

if (replaces !== undefined) {
  const { id, refused } = await (await fetch(`http://${others[0].address}:8080/replace/${replaces}`)).json();
  if (refused !== undefined) {
    console.error(`cannot replace: ${refused}`);
    process.exit(1);
  }
  Object.assign(own, { state: 'replacing', replacedId: id });
}

const socket = createSocket('udp4').bind(7000, address);
socket.on('message', (text, from) => receive(JSON.parse(text), from.address));
const tell = () =>
  Promise.all([...peers].map((peer) => new Promise((sent) => socket.send(JSON.stringify(own), 7000, peer, sent))));
setInterval(tell, BEAT_MS);
process.on('SIGTERM', async () => {
  own.state = 'shutdown';
  await tell();
  process.exit(0);
});

if (replaces !== undefined) await delay(STREAMING_MS);
own.state = 'normal';

createServer(({ url }, response) => {
  const [, what, target] = url.split('/');
  const statuses = [...gossip].map(([other, entry]) => [other, isAlive(entry) ? 'alive' : 'dead']);
  const view = { ...Object.fromEntries(statuses), [address]: 'alive' };
  response.end(JSON.stringify(what === 'replace' ? checkReplacement(target) : view));
}).listen(8080, address);
