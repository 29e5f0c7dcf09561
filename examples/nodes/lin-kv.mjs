#!/usr/bin/env node
// Maelstrom's lin-kv workload. Every request is forwarded to the lin-kv service, so all nodes use one copy of each key.
import { createInterface } from 'node:readline';

let me;
let lastId = 0;
/** Pending client requests, by the id of the request to the service. */
const waiting = new Map();

const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body }));

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  const { client, id } = waiting.get(body.in_reply_to) ?? {};
  if (body.type === 'init') {
    me = body.node_id;
    send(src, { type: 'init_ok', in_reply_to: body.msg_id });
  } else if (client !== undefined) {
    waiting.delete(body.in_reply_to);
    send(client, { ...body, in_reply_to: id });
  } else if (body.in_reply_to === undefined) {
    waiting.set(++lastId, { client: src, id: body.msg_id });
    send('lin-kv', { ...body, msg_id: lastId });
  }
});
