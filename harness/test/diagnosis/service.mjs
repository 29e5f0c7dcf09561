// Logs the wall time to stdout and to a file, sends it to its peers, and hangs when it restarts.
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

const { API_TOKEN, CHILDREN, EVERY_MS, HANGS, NAMES, PEERS } = process.env;

function awaitLockForever() {
  console.log(`WARN waiting for the lock of ${API_TOKEN}`);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
}

/** A copy in the working directory is neither executable nor, in a container, writable. */
function executable(program) {
  if (!program.startsWith('./')) return program;
  writeFileSync(`${program}.run`, readFileSync(program), { mode: 0o755 });
  return `${program}.run`;
}

mkdirSync('logs', { recursive: true });
const socket = createSocket('udp4').bind(7000);
socket.on('error', () => {});
if (HANGS === 'true') {
  for (const [program, ...args] of JSON.parse(CHILDREN)) spawn(executable(program), args, { stdio: 'inherit' });
  setTimeout(awaitLockForever, 100);
} else {
  const view = Object.fromEntries(NAMES.split(',').map((name) => [name, 'alive']));
  createServer((request, response) =>
    response.end(request.url === '/' ? JSON.stringify(view) : `token ${API_TOKEN}`),
  ).listen(8080);
  setInterval(() => {
    console.log(`stdout ${Date.now()}`);
    appendFileSync('logs/service.log', `file ${Date.now()}\n`);
  }, Number(EVERY_MS));
  setInterval(() => {
    for (const peer of PEERS.split(',')) socket.send('heartbeat', 7000, peer);
  }, 200);
}
