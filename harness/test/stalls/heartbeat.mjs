// A heartbeat service and its adapter. DEAD_MS sets its timeout, WALL_CLOCK has it use the wall clock, and with FLAW
// (`block` or `spin`) its process does nothing for 6 s when it first misses a peer.
import { createSocket } from 'node:dgram';
import { createServer } from 'node:http';
import { fileURLToPath } from 'node:url';

const file = fileURLToPath(import.meta.url);

export default {
  name: 'heartbeat',
  program: 'node',
  command: ({ name, address, others }) => ({ args: [file, name, address, ...others.map((other) => other.address)] }),
  connect: ({ address }) => ({
    view: async () => (await fetch(`http://${address}:8080/`, { signal: AbortSignal.timeout(1000) })).json(),
    close() {},
  }),
  bounds: () => ({ detectionMs: 3000, convergenceMs: 4000 }),
  usualMembers: 3,
  usualTimeMs: 8000,
};

function hang(flaw) {
  if (flaw === 'block') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6000);
  else for (const until = performance.now() + 6000; performance.now() < until;);
}

function serve([name, address, ...peers], { DEAD_MS = 1500, WALL_CLOCK, FLAW }) {
  const now = () => (WALL_CLOCK ? Date.now() : performance.now());
  const heard = new Map();
  const socket = createSocket('udp4').on('message', (from) => heard.set(String(from), now()));
  socket.bind(7000, address);
  let willHang = FLAW !== undefined && name === 'n1';
  const beat = () => {
    for (const peer of peers) socket.send(name, 7000, peer, () => {});
    if (!willHang || [...heard.values()].every((at) => now() - at < DEAD_MS / 2)) return;
    willHang = false;
    hang(FLAW);
  };
  setInterval(beat, WALL_CLOCK ? 700 : 200);
  createServer((_, response) => {
    const others = [...heard].map(([peer, at]) => [peer, now() - at < DEAD_MS ? 'alive' : 'dead']);
    response.end(JSON.stringify({ [name]: 'alive', ...Object.fromEntries(others) }));
  }).listen(8080, address);
}

if (process.argv[1] === file) serve(process.argv.slice(2), process.env);
