// A gossip store that logs all that it does, with the host's monotonic clock. Ten times a second, it sends each peer
// the updates that the peer has not acknowledged. A member that has lost its peers refuses writes, and later reads.
// FLAWED: n3 falls silent once, n1's first broadcast and last writes reach nobody, and the connection of every tenth
// client write is dropped. n2 delivers its first broadcast twice. Of every 8 write-once keys one is dropped, one cannot
// be read, and one stays at its origin. n4 tells only n1 that it leaves, n5 ignores SIGTERM, and n6 cannot start.
import { createSocket } from 'node:dgram';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const TICK_MS = 100;
const SUSPECT_TICKS = 10;
const DEAD_TICKS = 20;
const REPLICATION_DELAY_MS = 800;
const RESPONSE_DELAY_MS = 20;
/** How long a peer must be heard again before it is alive. */
const REVIVAL_MS = 1000;
/** Keeps a datagram below the MTU. */
const BATCH = 6;
const WRITE_ONCE_FLAWS = ['dropped', 'unreadable', 'unreplicated'];

const { NAME: member, PEERS, LOGS, FLAWED } = process.env;
const file = `${LOGS}/${member}.jsonl`;
const now = () => Number(process.hrtime.bigint()) / 1e6;
const log = (type, fields) => appendFileSync(file, `${JSON.stringify({ ...fields, type, member, at: now() })}\n`);

const peers = JSON.parse(PEERS).map((peer) => ({ ...peer, silentTicks: 0, acknowledged: 0 }));
const updates = Object.fromEntries([member, ...peers.map(({ name }) => name)].map((name) => [name, []]));
const table = {};
const delivered = [];
let firstWriteAt = Infinity;
let writes = 0;

function store({ origin, key, value, stamp, isLost }) {
  updates[origin].push({ origin, key, value, stamp, isLost });
  if (key !== undefined && !(table[key]?.stamp > stamp)) table[key] = { value, stamp };
}

function deliver(value) {
  delivered.push(value);
  log('deliver', { value });
}

function apply(update) {
  store(update);
  log('apply', update);
  if (update.key !== undefined) return;
  if (FLAWED && member === 'n2' && delivered.length === 0) deliver(update.value);
  deliver(update.value);
}

function mark(peer, status) {
  if (peer.status !== status) log('status', { subject: peer.name, status });
  peer.status = status;
}

const earlier = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
log('start');
if (FLAWED && member === 'n6') process.exit(1);
for (const event of earlier.map((line) => JSON.parse(line))) {
  if (event.type === 'apply') store(event);
  if (event.type === 'deliver') delivered.push(event.value);
}

const socket = createSocket('udp4', (bytes, { address }) => {
  log('received', { bytes: bytes.length });
  const peer = peers.find((each) => each.address === address);
  const { has, from, batch, isLeaving } = JSON.parse(bytes);
  if (isLeaving) return mark(peer, 'left');
  if (peer.silentTicks >= SUSPECT_TICKS && peer.status !== undefined) peer.revivesAt = now() + REVIVAL_MS;
  Object.assign(peer, { silentTicks: 0, acknowledged: has });
  if (!(now() < peer.revivesAt)) mark(peer, 'alive');
  for (const update of batch.slice(updates[peer.name].length - from)) apply(update);
}).bind(7000);

setInterval(() => {
  const isSilent = FLAWED && member === 'n3' && now() > firstWriteAt + 1000 && now() < firstWriteAt + 4000;
  const due = updates[member].filter(({ stamp, isLost }) => !isLost && now() - stamp >= REPLICATION_DELAY_MS);
  for (const peer of peers) {
    if (peer.status === 'left') continue;
    if (++peer.silentTicks >= SUSPECT_TICKS && peer.status !== undefined)
      mark(peer, peer.silentTicks < DEAD_TICKS ? 'suspect' : 'dead');
    if (isSilent) continue;
    const from = peer.acknowledged;
    const text = JSON.stringify({ has: updates[peer.name].length, from, batch: due.slice(from, from + BATCH) });
    // Members differ in what they send, so that the busiest one is not the mean.
    const padded = text.padEnd(member === 'n1' ? 1200 : 700);
    log('sent', { bytes: padded.length, to: peer.name });
    socket.send(padded, 7000, peer.address, () => {});
  }
}, TICK_MS);

function operate({ f, key, value = null }, isProbe) {
  if (peers.every(({ status }) => (f === 'read' ? status === 'dead' : status !== 'alive')))
    return { type: 'fail', error: 'no quorum' };
  const flaw = FLAWED && key?.startsWith('once') ? WRITE_ONCE_FLAWS[key.slice(4) % 8] : undefined;
  if (f === 'read' && flaw === 'unreadable') return { type: 'fail', error: 'corrupt' };
  if (f === 'read') return { type: 'ok', value: { value: table[key]?.value ?? null } };
  if (isProbe || flaw === 'dropped') return { type: 'ok' };
  if (key?.startsWith('once')) {
    apply({ origin: member, key, value, stamp: now(), isLost: flaw === 'unreplicated' || undefined });
    return { type: 'ok' };
  }
  firstWriteAt = Math.min(firstWriteAt, now());
  if (FLAWED && f === 'write' && writes++ % 10 === 1) return { type: 'info' };
  const isAffected = f === 'broadcast' ? !updates.n1.some((update) => update.isLost) : now() > firstWriteAt + 8000;
  const isLost = FLAWED && member === 'n1' && isAffected;
  apply({ origin: member, key, value, stamp: now(), isLost: isLost || undefined });
  return { type: 'ok' };
}

if (FLAWED && (member === 'n4' || member === 'n5')) {
  process.on('SIGTERM', () => {
    log('terminate', { exits: member === 'n4' });
    const { address } = peers.find(({ name }) => name === 'n1');
    if (member === 'n4') socket.send(JSON.stringify({ isLeaving: true }), 7000, address, () => process.exit(0));
  });
}

createServer(async (request, response) => {
  const body = await json(request).catch(() => undefined);
  const respond = (value) => response.end(JSON.stringify(value));
  if (body === undefined) return response.destroy();
  if (body.f === 'deliveries') return respond(delivered);
  if (body.f === 'view')
    return respond(Object.fromEntries([[member, 'alive'], ...peers.map(({ name, status }) => [name, status])]));
  const isProbe = body.key?.startsWith('probe');
  if (body.f !== 'read' && !isProbe) await sleep(RESPONSE_DELAY_MS);
  const outcome = operate(body, isProbe);
  if (!isProbe) log('response', { ...body, outcome: outcome.type });
  return outcome.type === 'info' ? response.destroy() : respond(outcome);
}).listen(8080, () => log('listening'));
