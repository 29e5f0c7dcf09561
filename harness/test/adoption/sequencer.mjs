// Totally ordered broadcast: the leader appends each value to a durable log, which the others copy. FLAW seeds a bug.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const { LEADER, FLAW } = process.env;
const log = existsSync('log') ? readFileSync('log', 'utf8').split('\n').slice(0, -1) : [];
const restored = log.length;
const subscribers = new Set();
let isLeader = LEADER === '';

/** What clients see of the log. The flaws are at the workload's third value, after those of the warm-up. */
function delivered() {
  const at = log.indexOf(log.filter((value) => !value.includes('warm-up'))[2]);
  if (at < 0) return log;
  const swapped = at + 1 < log.length ? log.toSpliced(at, 2, log[at + 1], log[at]) : log.slice(0, at);
  if (FLAW === 'reorder') return swapped;
  if (FLAW === 'rewrite' && log.length > at + 8) return swapped;
  if (FLAW === 'replay' && restored > 0) return swapped;
  if (FLAW === 'duplicate') return log.toSpliced(at, 0, log[at]);
  return FLAW === 'loss' ? log.toSpliced(at, 1) : log;
}

function notify() {
  const values = delivered();
  for (const each of subscribers) while (each.next < values.length) each.response.write(`${values[each.next++]}\n`);
}

function append(value) {
  appendFileSync('log', `${value}\n`);
  log.push(value);
  notify();
}

const askLeader = (path, body) =>
  fetch(`http://${LEADER}:8080${path}`, { method: 'POST', body, signal: AbortSignal.timeout(500) });

async function serve(request, response) {
  const body = await text(request);
  if (request.url === '/log') return response.end(JSON.stringify(log.slice(Number(body))));
  if (request.url === '/deliveries') return response.end(JSON.stringify(delivered()));
  if (request.url === '/subscribe') {
    response.flushHeaders();
    subscribers.add({ response, next: Number(body) });
    return notify();
  }
  if (isLeader) append(body);
  else await askLeader('/publish', body);
  response.end();
}

createServer((request, response) => serve(request, response).catch(() => response.destroy())).listen(8080);

while (!isLeader && !(FLAW === 'halt' && log.length > 20)) {
  try {
    for (const value of await (await askLeader('/log', `${log.length}`)).json()) append(value);
  } catch {
    isLeader = FLAW === 'fork' && log.length > 0;
  }
  await sleep(50);
}
