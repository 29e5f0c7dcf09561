// Test support: logs in Maelstrom's protocol (workload kafka). Each key belongs to one node, and the others forward
// requests to it.
import { createInterface } from 'node:readline';

let me;
let nodes = [];
let lastId = 0;
/** Response callbacks, by request id. */
const waiting = new Map();
const logs = new Map();
const committed = new Map();

const send = (dest, body) => process.stdout.write(`${JSON.stringify({ src: me, dest, body })}\n`);
const ownerOf = (key) => nodes[Number(key) % nodes.length];
const logOf = (key) => logs.get(key) ?? logs.set(key, []).get(key);

function ask(dest, body, take) {
  waiting.set(++lastId, take);
  send(dest, { ...body, msg_id: lastId });
}

/** Serves a request for keys that this node owns. */
function execute({ type, key, msg, offsets, keys }) {
  switch (type) {
    case 'send': {
      const log = logOf(key);
      // The network may duplicate a request.
      if (!log.includes(msg)) log.push(msg);
      return { offset: log.indexOf(msg) };
    }
    case 'poll': {
      const messages = ([name, from]) => [
        name,
        logOf(name)
          .map((one, offset) => [offset, one])
          .slice(from, from + 10),
      ];
      return { msgs: Object.fromEntries(Object.entries(offsets).map(messages)) };
    }
    case 'commit_offsets':
      for (const [name, offset] of Object.entries(offsets)) committed.set(name, offset);
      return {};
    default:
      return {
        offsets: Object.fromEntries(
          keys.filter((name) => committed.has(name)).map((name) => [name, committed.get(name)]),
        ),
      };
  }
}

createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, body } = JSON.parse(line);
  const answer = (more) => send(src, { ...more, type: `${body.type}_ok`, in_reply_to: body.msg_id });
  if (body.in_reply_to !== undefined) {
    waiting.get(body.in_reply_to)?.(body);
    waiting.delete(body.in_reply_to);
  } else if (body.type === 'init') {
    me = body.node_id;
    nodes = body.node_ids;
    answer();
  } else {
    // hearsay requests one key at a time.
    const owner = ownerOf(body.key ?? body.keys?.[0] ?? Object.keys(body.offsets)[0]);
    if (owner === me) answer(execute(body));
    else ask(owner, body, answer);
  }
});
