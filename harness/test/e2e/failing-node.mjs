// Test support: Maelstrom's broadcast with one defect, which loses values: node failing-node.mjs KIND
import { createInterface } from 'node:readline';

const kind = process.argv[2];
const AGAIN_MS = 400;
const MOST_TRIES =
  kind === 'gives up' ? 5 : kind === 'sends once' || kind === 'counts hops' || kind === 'encodes' ? 1 : 1e9;
let me = '?';
let peers = [];
let sequence = 0;
const seen = new Set();
let shown = [];
/** By peer: how often each value was sent that the peer has not confirmed. */
const open = new Map();
const send = (dest, body) => process.stdout.write(`${JSON.stringify({ src: me, dest, body })}\n`);

/** The content of a message, in the program's own form. */
function packed(values) {
  if (kind === 'encodes') return { data: Buffer.from(`values ${values.join()}`).toString('base64') };
  return kind === 'counts hops' ? { values, hops: 1 + (sequence % 7), sequence: sequence++ } : { values };
}

function unpacked({ data, values }) {
  if (data === undefined) return values;
  return Buffer.from(data, 'base64').toString().slice(7).split(',').map(Number);
}

function tell(peer) {
  const tries = open.get(peer);
  const values = [...tries].flatMap(([value, count]) => (count < MOST_TRIES ? [value] : []));
  for (const value of values) tries.set(value, tries.get(value) + 1);
  if (values.length > 0) send(peer, { type: 'gossip', ...packed(values) });
}

function learn(values, from) {
  // Responding to old values too would multiply messages on a busy host, until hearsay ends the program for flooding.
  if (values.every((value) => seen.has(value))) return;
  for (const value of values) {
    if (seen.has(value)) continue;
    seen.add(value);
    for (const peer of peers) {
      if (peer !== from && !(kind === 'leaves one out' && peer === 'n2')) open.get(peer).set(value, 0);
    }
  }
  for (const peer of peers) tell(peer);
}

const handlers = {
  init: ({ node_id: own, node_ids: all }) => {
    me = own;
    peers = kind === 'keeps all' ? [] : all.filter((name) => name !== own);
    for (const peer of peers) open.set(peer, new Map());
    setInterval(() => peers.forEach(tell), AGAIN_MS);
  },
  topology: () => undefined,
  broadcast({ message }) {
    if (kind === 'acknowledges first') setTimeout(learn, 300, [message]);
    else learn([message]);
    // Reads return a copy that only local clients update.
    if (kind === 'shows an old copy') shown = [...seen];
  },
  read: () => ({ messages: kind === 'shows an old copy' ? shown : [...seen] }),
};

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  if (body.type === 'gossip') {
    const values = unpacked(body);
    learn(kind === 'drops some' ? values.filter((value) => value % 10 !== 7) : values, src);
    send(src, { type: 'confirm', ...packed(values) });
  } else if (body.type === 'confirm') for (const value of unpacked(body)) open.get(src).delete(value);
  else send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...handlers[body.type](body) });
});
