// A service whose recovery takes a known time. PART says what is late once a member hears a lost peer again, and DELAYS
// has the times in ms, one for each partition in turn. A negative time means never. The rest is repaired at once.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const { HOST, PEERS, PART, DELAYS } = process.env;
const SILENT_MS = 300;
const delays = DELAYS.split(',').map(Number);
const peers = new Map(PEERS.split(',').map((address) => [address, { heardAt: undefined, isListed: false }]));
const socket = createSocket('udp4').bind(7000, HOST);
const send = (address, packet) => socket.send(JSON.stringify(packet), 7000, address, () => {});
// The link may heal later in the other direction, and a stalled member's socket may overflow.
const resend = (address, packet) => [0, 20, 40, 80, 160].map((ms) => setTimeout(send, ms, address, packet));
const sendAll = (packet) => [...peers.keys()].map((address) => send(address, packet));
const [entries, delivered] = [new Map(), new Set()];
let [heals, healedAt, servesFrom] = [-1, -Infinity, 0];

function store(entry) {
  if (entry.at > (entries.get(entry.key)?.at ?? 0)) entries.set(entry.key, entry);
}

function onReturn(address, peer) {
  if (performance.now() - healedAt > SILENT_MS) [heals, healedAt] = [heals + 1, performance.now()];
  const delayMs = delays[heals % delays.length];
  const repair = (part, action) => (PART !== part ? action() : delayMs >= 0 && setTimeout(action, delayMs));
  const list = (isListed) => Object.assign(peer, { isListed });
  repair('views', () => list(true));
  if (PART !== 'read-repair') repair('data', () => resend(address, { entries: [...entries.values()] }));
  repair('broadcasts', () => resend(address, { messages: [...delivered] }));
  if (PART === 'service') servesFrom = delayMs < 0 ? Infinity : healedAt + delayMs;
  // A stale rumor of the peer's death arrives after the heal.
  if (PART === 'rumor') [setTimeout(list, 400, false), setTimeout(list, delayMs, true)];
}

setInterval(() => {
  sendAll({});
  for (const peer of peers.values()) peer.isListed &&= performance.now() - peer.heardAt < SILENT_MS;
}, 10);

socket.on('message', (packet, { address }) => {
  const [peer, { entries: received = [], messages = [], pull }] = [peers.get(address), JSON.parse(packet)];
  const silentMs = performance.now() - peer.heardAt;
  if (peer.heardAt === undefined) peer.isListed = true;
  peer.heardAt = performance.now();
  if (silentMs > SILENT_MS && PART === 'preload') refill(address, peer);
  else if (silentMs > SILENT_MS) onReturn(address, peer);
  for (const entry of received) store(entry);
  for (const message of messages) delivered.add(message);
  if (entries.has(pull)) send(address, { entries: [entries.get(pull)] });
});

/** A member that returns gets the preloaded keys last. */
function refill(address, peer) {
  peer.isListed = true;
  const sendKeys = (arePreloaded) =>
    resend(address, { entries: [...entries.values()].filter(({ key }) => key.startsWith('preload') === arePreloaded) });
  sendKeys(false);
  setTimeout(sendKeys, delays[0], true);
}

function operate({ f, key, value = null }) {
  if (f === 'view') return [...peers].flatMap(([address, { isListed }]) => (isListed ? address : []));
  if (f === 'deliveries') return [...delivered];
  if (performance.now() < servesFrom) return { type: 'fail', error: 'recovering' };
  if (f === 'echo') return { type: 'ok', value: { echo: value } };
  if (f === 'read' && PART === 'read-repair') sendAll({ pull: key });
  if (f === 'read') return { type: 'ok', value: { value: entries.get(key)?.value ?? null } };
  const entry = { key, value, at: performance.timeOrigin + performance.now() };
  if (f === 'broadcast') delivered.add(value);
  else store(entry);
  sendAll(f === 'broadcast' ? { messages: [value] } : { entries: [entry] });
  return { type: 'ok' };
}

createServer(async (request, response) => response.end(JSON.stringify(operate(await json(request))))).listen(
  8080,
  HOST,
);

if (PART === 'leave') process.on('SIGINT', () => setTimeout(() => process.exit(), delays[0]));
