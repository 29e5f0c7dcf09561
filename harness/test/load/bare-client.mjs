// The baseline for a load generator: three relays on loopback, and an open-loop client that only times each broadcast
// until all have it.
//   node bare-client.mjs RATE
import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const rate = Number(process.argv[2]);
const count = 11 * rate;
const addresses = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];
const relays = addresses.map((SELF) => {
  const env = { SELF, PEERS: addresses.filter((other) => other !== SELF).join(), PACE_MS: '0' };
  return spawn(process.execPath, [fileURLToPath(new URL('./relay.mjs', import.meta.url))], { env });
});
process.on('exit', () => {
  for (const relay of relays) relay.kill();
});
await sleep(1500);

const deliveries = new Uint8Array(count);
const latencies = [];
const start = performance.now() + 100;
const dueAt = (i) => start + (1000 * i) / rate;
const sockets = addresses.map((host) => {
  const socket = connect({ host, port: 7000, noDelay: true });
  socket.write('{"f":"subscribe"}\n');
  createInterface({ input: socket }).on('line', (line) => {
    const { delivered } = JSON.parse(line);
    if (delivered !== undefined && ++deliveries[delivered] === 3) latencies.push(performance.now() - dueAt(delivered));
  });
  return socket;
});
const before = process.cpuUsage();
for (let i = 0; i < count; await sleep(1))
  for (; i < count && dueAt(i) <= performance.now(); i++)
    sockets[i % 3].write(`${JSON.stringify({ id: i, f: 'publish', value: i })}\n`);
await sleep(1000);
const { user, system } = process.cpuUsage(before);
latencies.sort((a, b) => a - b);
const at = (q) => latencies[Math.floor(q * latencies.length)].toFixed(1);
console.log(
  `${latencies.length} of ${count} complete; p50 ${at(0.5)} ms, p99 ${at(0.99)} ms; ${((user + system) / count).toFixed(0)} µs of CPU each`,
);
process.exit();
