// Broadcasts over UDP, and freezes by its own fault for 2.5 s in some of its runs. FLAW is JSON:
//   work    what its helpers do meanwhile: spin, flood, or stop the member with a signal
//   in      where they run: threads, processes, or short-lived processes
//   all     whether every member freezes, or only n1
//   starts  the starts of the cluster in which it does, counted from 1 in the file `counter`
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { availableParallelism } from 'node:os';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parentPort, Worker } from 'node:worker_threads';

const { NAME, HOST, PEERS, FLAW, UNTIL } = process.env;
const [flaw, peers, self] = [JSON.parse(FLAW), PEERS.split(','), fileURLToPath(import.meta.url)];
const [PORT, DISCARD_PORT, FREEZE_AT_MS, FREEZE_MS] = [8080, 9, 2000, 2500];

async function work(until) {
  const socket = createSocket('udp4').unref();
  while (Date.now() < until)
    if (flaw.work === 'flood') await new Promise((sent) => socket.send('flood', DISCARD_PORT, peers[0], sent));
}

function startHelper(until) {
  if (flaw.in === 'threads') new Worker(self).postMessage(until);
  else if (flaw.in === 'processes') spawn(process.execPath, [self], { env: { ...process.env, UNTIL: until } });
  else spawn('sh', ['-c', `while [ $(date +%s%3N) -lt ${until} ]; do :; done`]);
}

function freeze() {
  if (flaw.work === 'stop') return spawn('sh', ['-c', `kill -STOP $PPID; sleep ${FREEZE_MS / 1000}; kill -CONT $PPID`]);
  const until = Date.now() + FREEZE_MS;
  for (let count = 0; count < 3 * availableParallelism(); count++) startHelper(until);
  while (Date.now() < until);
}

function serve() {
  const subscribers = new Set();
  const socket = createSocket('udp4').bind(PORT, HOST);
  const send = (packet, to = [...peers, HOST]) => {
    for (const address of to) socket.send(JSON.stringify(packet), PORT, address, () => {});
  };
  socket.on('message', (packet) => {
    const { message } = JSON.parse(packet);
    if (message === undefined) freeze();
    else for (const response of subscribers) response.write(`${message}\n`);
  });
  let isDue = false;
  if (NAME === 'n1' && flaw.counter) {
    appendFileSync(flaw.counter, `${process.pid}\n`);
    isDue = flaw.starts.includes(readFileSync(flaw.counter, 'utf8').split('\n').indexOf(`${process.pid}`) + 1);
  }
  createServer(async (request, response) => {
    if (request.url === '/stream') return subscribers.add(response) && response.flushHeaders();
    if (request.method === 'POST') {
      send({ message: await text(request).catch(() => '') });
      if (isDue) setTimeout(send, FREEZE_AT_MS, {}, flaw.all ? undefined : [HOST]);
      isDue = false;
    }
    response.end();
  }).listen(PORT, HOST);
}

if (parentPort) parentPort.once('message', work);
else if (UNTIL) void work(Number(UNTIL));
else serve();
