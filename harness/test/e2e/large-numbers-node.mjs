#!/usr/bin/env node
// A broadcast whose ids, and a log whose offsets, are neighbouring 64-bit numbers. With the argument `skips`, polls
// omit a message.
import { createInterface } from 'node:readline';

const BASE = 2n ** 62n;
const values = new Map();
const logs = {};
const committed = {};
let [self, members] = ['', []];

// Within this program, large numbers are strings.
const parse = (line) => JSON.parse(line.replace(/\d{16,}/g, '"$&"'));
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }).replace(/"(\d{16,})"/g, '$1'));
const messagesFrom = (key, from) =>
  (logs[key] ?? []).filter(
    ([offset], index) => BigInt(offset) >= BigInt(from) && (process.argv[2] !== 'skips' || index !== 0),
  );

const anywhere = {
  init(body) {
    [self, members] = [body.node_id, body.node_ids];
  },
  topology() {},
  broadcast({ message }) {
    for (const member of members) send(self, member, { type: 'copy', id: String(BASE + BigInt(message)), message });
  },
  read: () => ({ messages: [...values.values()] }),
};

const atLeader = {
  send({ key, msg }) {
    logs[key] ??= [];
    const offset = String(BASE + BigInt(logs[key].length));
    logs[key].push([offset, msg]);
    return { offset };
  },
  poll: ({ offsets }) => ({
    msgs: Object.fromEntries(Object.entries(offsets).map(([key, from]) => [key, messagesFrom(key, from)])),
  }),
  commit_offsets({ offsets }) {
    for (const [key, offset] of Object.entries(offsets)) if (offset > (committed[key] ?? '')) committed[key] = offset;
  },
  list_committed_offsets: () => ({ offsets: committed }),
};

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = parse(line);
  const handle = anywhere[body.type] ?? (self === members[0] ? atLeader[body.type] : undefined);
  if (body.type === 'copy') values.set(body.id, body.message);
  else if (handle === undefined) send(src, members[0], body);
  else {
    const response = handle(body);
    send(self, src, { ...response, type: `${body.type}_ok`, in_reply_to: body.msg_id });
  }
});
