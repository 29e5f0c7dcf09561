/** Appends messages to its own Hypercore, and downloads the other members' cores over a full mesh of TCP connections. */
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createRequire } from 'node:module';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';

// Unlike an import, require searches NODE_PATH, which names the release under test.
const Hypercore = createRequire(import.meta.url)('hypercore');
const { NAME, HOST, PEERS, keepAliveMs, redialMs } = process.env;
const PORT = 7000;
const GREETING_BYTES = 128;
const cores = new Map();
/** The name of the peer of each replication stream. */
const streams = new Map();
const delivered = [];
const subscribers = new Set();
let isStopping = false;

function follow(key, core = new Hypercore(`peers/${key}`, Buffer.from(key, 'hex'))) {
  cores.set(key, core);
  for (const stream of streams.keys()) core.replicate(stream);
  if (!core.writable) core.download({ start: 0, end: -1 });
  core
    .createReadStream({ live: true })
    .on('data', (block) => {
      delivered.push(`${block}\n`);
      for (const subscriber of subscribers) subscriber.write(`${block}\n`);
    })
    .on('error', (error) => isStopping || console.error('ERROR cannot read a core:', error));
}

/** Both sides send their name and the key of their core, and then replicate all cores that they know. */
function greet(socket, isInitiator) {
  socket.setNoDelay().on('error', (error) => console.error(`INFO connection closed: ${error.message}`));
  const deadline = setTimeout(() => socket.destroy(), 3 * keepAliveMs);
  socket.write(`${NAME} ${own.key.toString('hex')}`.padEnd(GREETING_BYTES));
  socket.on('readable', function readGreeting() {
    const greeting = socket.read(GREETING_BYTES);
    if (isStopping || greeting?.length !== GREETING_BYTES) return;
    socket.off('readable', readGreeting).on('data', () => deadline.refresh());
    const [name, key] = String(greeting).split(' ');
    if (!cores.has(key)) follow(key);
    replicate(socket, isInitiator, name);
  });
}

function replicate(socket, isInitiator, name) {
  const stream = Hypercore.createProtocolStream(isInitiator);
  stream.noiseStream.setKeepAlive(Number(keepAliveMs));
  streams.set(stream, name);
  for (const core of cores.values()) core.replicate(stream);
  stream.on('error', (error) => socket.destroyed || console.error(`ERROR replication with ${name} failed:`, error));
  stream.on('data', (data) => socket.write(data)).on('close', () => socket.destroy());
  socket.on('data', (data) => stream.write(data));
  socket.on('close', () => {
    streams.delete(stream);
    stream.destroy();
  });
}

function dial(address) {
  const socket = connect(PORT, address).on('close', () => setTimeout(dial, Number(redialMs), address));
  greet(socket, true);
}

async function answer(request, response) {
  if (request.url === '/members') {
    const members = Object.fromEntries([NAME, ...streams.values()].map((name) => [name, 'alive']));
    response.end(JSON.stringify({ members }));
  } else if (request.method === 'POST') {
    await own.append(await text(request));
    response.end();
  } else {
    subscribers.add(response);
    response.on('close', () => subscribers.delete(response)).flushHeaders();
    response.write(delivered.join(''));
  }
}

const own = new Hypercore('own');
await own.ready();
follow(own.key.toString('hex'), own);
mkdirSync('peers', { recursive: true });
for (const key of readdirSync('peers')) follow(key);
createServer((socket) => greet(socket, false)).listen(PORT, HOST);
// Of two members, the one with the higher address dials.
for (const peer of PEERS.split(' ')) if (peer < HOST) dial(peer);
createHttpServer((request, response) =>
  answer(request, response).catch((error) => response.writeHead(500).end(error.message)),
).listen(8080, HOST);

await once(process, 'SIGTERM');
isStopping = true;
await Promise.all([...cores.values()].map((core) => core.close()));
process.exit();
