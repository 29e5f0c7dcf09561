// Test support: a correct program for every Maelstrom workload, as long as there are no faults. The first node serves
// all requests.
import { createInterface } from 'node:readline';

let me;
let first;
let sum = 0;
let isFirstCall = true;
const set = [];
const store = new Map();
const committed = {};
const counts = {};

const error = (code) => ({ type: 'error', code });
const logOf = (key) => store.get(key) ?? store.set(key, []).get(key);

const handlers = {
  echo: ({ echo }) => ({ echo }),
  generate: () => ({ id: counts.generate }),
  broadcast: ({ message }) => void set.push(message),
  add({ element, delta }) {
    if (delta === undefined) set.push(element);
    else sum += delta;
  },
  read({ key }) {
    if (key !== undefined) return store.has(key) ? { value: store.get(key) } : error(20);
    return { messages: set, value: WORKLOAD === 'g-set' ? set : sum };
  },
  write: ({ key, value }) => void store.set(key, value),
  cas: ({ key, from, to }) => (store.get(key) === from ? void store.set(key, to) : error(store.has(key) ? 22 : 20)),
  send: ({ key, msg }) => ({ offset: logOf(key).push(msg) - 1 }),
  poll({ offsets }) {
    const messagesOf = (key) => logOf(key).map((msg, offset) => [offset, msg]);
    return { msgs: Object.fromEntries(Object.keys(offsets).map((key) => [key, messagesOf(key).slice(offsets[key])])) };
  },
  commit_offsets: ({ offsets }) => void Object.assign(committed, offsets),
  list_committed_offsets: () => ({ offsets: committed }),
  txn: ({ txn }) => ({
    txn: txn.map(([f, key, value]) => [f, key, (f === 'w' ? store.set(key, value) : store).get(key) ?? null]),
  }),
};

// Tests replace the next string and the comment in `seedBug`.
const WORKLOAD = 'the workload';
const startedAt = Date.now();
function once() {
  const result = isFirstCall;
  isFirstCall = false;
  return result;
}
// biome-ignore lint/correctness/noUnusedFunctionParameters: the seeded bugs use them
function seedBug({ request, response, count, startedAt, once }) {
  /* bug */
}

const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }));

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  const { client = src, ...request } = body;
  const ok = { type: `${request.type}_ok` };
  if (request.type === 'init') [me, first] = [request.node_id, request.node_ids[0]];
  if (handlers[request.type] === undefined) send(me, src, { ...ok, in_reply_to: request.msg_id });
  else if (me !== first) send(me, first, { ...request, client });
  else {
    const count = (counts[request.type] ?? 0) + 1;
    counts[request.type] = count;
    const response = { ...ok, ...handlers[request.type](request) };
    const sent = seedBug({ request, response, count, startedAt, once }) ?? response;
    send(me, client, { ...sent, in_reply_to: request.msg_id });
  }
});
