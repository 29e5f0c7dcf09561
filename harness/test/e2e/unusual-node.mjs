// Test support: a correct node that does something unusual which Maelstrom allows: node unusual-node.mjs KIND
import { createInterface } from 'node:readline';

const kind = process.argv[2];
const seen = new Set();
let me = '?';
let nodes = [];
let reads = 0;
let hasKey = kind !== 'waits for a key in seq-kv';
const say = (message) => process.stdout.write(`${JSON.stringify(message)}\n`);

function take(message, tell) {
  if (seen.has(message)) return;
  seen.add(message);
  if (!tell) return;
  // A body without a type.
  for (const node of nodes) if (node !== me) say({ src: me, dest: node, body: { message } });
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const { id, src, dest, body } = JSON.parse(line);
  if (kind === 'needs the number id' && !Number.isInteger(id)) throw new Error('a message without the number id');
  const answer = (more) =>
    say({ src: me, dest: src, body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...more } });
  const refuse = (code) => answer({ type: 'error', code, text: kind });
  const store = (request) => say({ src: me, dest: 'seq-kv', body: { key: 'k', msg_id: 1, ...request } });
  if (src === 'seq-kv') {
    hasKey ||= body.type === 'read_ok';
    return undefined;
  }
  switch (body.type) {
    case 'init':
      me = dest;
      nodes = body.node_ids;
      // The first node creates the key.
      if (!hasKey && me === nodes[0]) for (let value = 0; value < 20; value++) store({ type: 'write', value });
      return answer();
    case 'topology':
      return answer();
    case 'generate':
      return answer({ id: `${src}-${body.msg_id}` });
    case 'broadcast':
      // The first node responds to the client directly.
      if (kind === 'passes requests on' && me !== nodes[0]) return say({ src, dest: nodes[0], body });
      take(body.message, true);
      if (kind === 'speaks unasked') say({ src: me, dest: src, body: { type: 'hello' } });
      return kind === 'has errors of its own' && body.message % 2 === 1 ? refuse(1001) : answer();
    case 'read':
      reads++;
      if (!hasKey) {
        store({ type: 'read' });
        return refuse(11);
      }
      if (kind === 'leaves a read unanswered' && reads === 3) return undefined;
      if (kind === 'cannot read at first' && reads < 3) return refuse(11);
      return answer({ messages: kind === 'lists nothing as null' && seen.size === 0 ? null : [...seen] });
    default:
      return take(body.message, false);
  }
});
