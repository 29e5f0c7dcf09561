/**
 * A membership service that logs what it experiences (see member-logs.testkit.ts). It sends heartbeats over UDP, keeps
 * a TCP connection to each peer, and learns a peer's new address from its heartbeats.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

const [PEER_PORT, CLIENT_PORT] = [7000, 7001];
const TICK_MS = 200;
const HEARTBEATS_PER_TICK = 10;
const TIMEOUT_MS = 2000;

const { name, address, others, isBack, settings } = JSON.parse(process.argv[2]);
const peers = new Map(others.map((other) => [other.name, { address: other.address, heardMs: -Infinity }]));
/** All processes of the machine share this clock, and clock faults leave it alone. */
const nowMs = () => Number(process.hrtime.bigint() / 1000n) / 1000;
const cpuMs = ({ user, system } = process.cpuUsage()) => (user + system) / 1000;
const ignore = () => {};

const events = [];
const log = (event) => events.push({ atMs: nowMs(), ...event });
setInterval(() => console.log(JSON.stringify(events.splice(0))), TICK_MS);

if (!isBack) {
  // The test finds the process by its title, and signals it once its packets are captured.
  const captured = once(process, 'SIGUSR2');
  process.title = `beacon-${name}`;
  await captured;
}

const udp = createSocket('udp4').bind(PEER_PORT, address);
udp.on('message', (message, sender) => {
  const heartbeat = JSON.parse(message);
  const peer = peers.get(heartbeat.from);
  Object.assign(peer, { address: sender.address, heardMs: nowMs() });
  // The heartbeats of one tick share an event, which keeps the log small.
  if (peer.event?.sentMs === heartbeat.sentMs && events.includes(peer.event)) peer.event.count++;
  else peer.event = events[log({ type: 'heard', ...heartbeat, address: sender.address, count: 1 }) - 1];
});

function dial(to, peer) {
  const socket = connect(PEER_PORT, peer.address);
  const watchdog = setTimeout(() => socket.destroy(new Error('silent')), TIMEOUT_MS);
  return socket
    .on('data', () => watchdog.refresh())
    .on('error', (error) => log({ type: 'disconnected', to, reason: error.code ?? error.message }));
}

setInterval(() => {
  const sentMs = nowMs();
  log({ type: 'tick', atMs: sentMs, wallMs: Date.now(), cpuMs: cpuMs(), count: HEARTBEATS_PER_TICK });
  const heartbeat = Buffer.from(JSON.stringify({ from: name, isBack: isBack === true, sentMs }));
  for (const [to, peer] of peers) {
    for (let i = 0; i < HEARTBEATS_PER_TICK; i++) udp.send(heartbeat, PEER_PORT, peer.address, ignore);
    if (peer.socket?.destroyed !== false) peer.socket = dial(to, peer);
    if (peer.socket.writableLength === 0) peer.socket.write(Buffer.alloc(settings.bytes));
  }
  const busyUntilMs = cpuMs() + settings.busyMs;
  while (cpuMs() < busyUntilMs);
}, TICK_MS);

const serve = (port, respond) =>
  createServer((socket) => socket.on('data', () => socket.write(respond())).on('error', ignore)).listen(port, address);
serve(PEER_PORT, () => '.');
serve(CLIENT_PORT, () => {
  const statuses = [...peers].map(([peer, { heardMs }]) => [peer, nowMs() - heardMs < TIMEOUT_MS ? 'alive' : 'dead']);
  return `${JSON.stringify({ [name]: 'alive', ...Object.fromEntries(statuses) })}\n`;
});
