// Test support: transactions in Maelstrom's protocol (workload txn-rw-register). A node executes them locally, and
// resends their writes to its peers until those acknowledge them. For each key the last write wins.
import { createInterface } from 'node:readline';

let me;
let others = [];
let clock = 0;
/** By key: the value, and the time and node of its write. */
const store = new Map();
/** By node: writes that it has not confirmed, by number. */
const unconfirmed = new Map();

const send = (dest, body) => process.stdout.write(`${JSON.stringify({ src: me, dest, body })}\n`);
const isLater = (a, b) => b === undefined || a.time > b.time || (a.time === b.time && a.node > b.node);

function apply(writes) {
  for (const write of writes) {
    clock = Math.max(clock, write.time);
    if (isLater(write, store.get(write.key))) store.set(write.key, write);
  }
}

function replicate(writes) {
  if (writes.length === 0) return;
  for (const other of others) unconfirmed.get(other).set(clock, writes);
}

function execute(parts) {
  const time = ++clock;
  const writes = new Map();
  const done = parts.map(([kind, key, value]) => {
    if (kind === 'r') return [kind, key, (writes.get(key) ?? store.get(key))?.value ?? null];
    writes.set(key, { key, value, time, node: me });
    return [kind, key, value];
  });
  apply(writes.values());
  replicate([...writes.values()]);
  return done;
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  const answer = (more) => send(src, { ...more, type: `${body.type}_ok`, in_reply_to: body.msg_id });
  if (body.type === 'init') {
    me = body.node_id;
    others = body.node_ids.filter((node) => node !== me);
    for (const other of others) unconfirmed.set(other, new Map());
    answer();
  } else if (body.type === 'txn') answer({ txn: execute(body.txn) });
  else if (body.type === 'news') {
    for (const [, writes] of body.all) apply(writes);
    send(src, { type: 'known', numbers: body.all.map(([number]) => number) });
  } else if (body.type === 'known') for (const number of body.numbers) unconfirmed.get(src).delete(number);
});

setInterval(() => {
  for (const [other, all] of unconfirmed) if (all.size > 0) send(other, { type: 'news', all: [...all] });
}, 100);
