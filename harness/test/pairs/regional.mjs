// Sends a message to one peer every `everyMs`, over UDP and TCP in turn. `localPercent` of them stay in its region, so
// that setting moves traffic without changing its total. With `burst`, it sends only for 3 s after SIGUSR2.
import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';

const PORT = 7000;
const { address, region, others, settings } = JSON.parse(process.argv[2]);
const message = Buffer.alloc(settings.bytes);
const ignore = () => {};
const socket = createSocket('udp4').on('error', ignore).bind(PORT, address);
createServer((connection) => connection.on('error', ignore).resume()).listen(PORT, address);

const connections = new Map();
function connectionTo(host) {
  if (connections.get(host)?.destroyed !== false)
    connections.set(host, connect({ host, port: PORT, noDelay: true }).on('error', ignore));
  return connections.get(host);
}

let sent = 0;
function send() {
  const isLocal = (sent * 37) % 100 < settings.localPercent;
  const peers = others.filter((other) => (other.region === region) === isLocal);
  const peer = peers[Math.floor(Math.random() * peers.length)] ?? others[0];
  if (sent++ % 2 === 0) socket.send(message, PORT, peer.address, ignore);
  else connectionTo(peer.address).write(message);
}

function sendFor(ms) {
  const startMs = performance.now();
  // A late timer catches up, so that the total does not depend on the host's load.
  setInterval(() => {
    while (sent * settings.everyMs < Math.min(ms, performance.now() - startMs)) send();
  }, settings.everyMs);
}

// The first process of a container ignores the signals that it has no handler for.
process.on('SIGTERM', () => process.exit());
if (settings.burst === 0) sendFor(600_000);
else process.once('SIGUSR2', () => sendFor(3000));
