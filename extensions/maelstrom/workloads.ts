/** Translates each workload to Maelstrom messages. */
import type { Data } from '../../impl/protocol.ts';
import { kafka } from './kafka.ts';
import type { MaelstromBody } from './messages.ts';
import type { NodeRead, NodeWorkload } from './node-workload.ts';

/** Returns a parser for responses that list a set of numbers in the field `name`. */
function readSet(name: string): (response: MaelstromBody) => NodeRead | undefined {
  return (response) => {
    // Go encodes a nil slice as null.
    const list = response[name] === null ? [] : response[name];
    if (!Array.isArray(list) || !list.every((item) => typeof item === 'number')) return undefined;
    const sorted = [...(list as number[])].sort((a, b) => a - b);
    const twice = sorted.filter((item, index) => item === sorted[index - 1]);
    const values = sorted.filter((item, index) => item !== sorted[index - 1]);
    return twice.length === 0 ? { values } : { values, twice: [...new Set(twice)] };
  };
}

const counter: NodeWorkload = {
  request: (_, value) => ({ type: 'add', delta: value }),
  readOf: ({ value }) => (typeof value === 'number' ? { value } : undefined),
};

export const NODE_WORKLOADS: Readonly<Record<string, NodeWorkload>> = {
  broadcast: {
    hasTopology: true,
    request: (element) => ({ type: 'broadcast', message: element }),
    readOf: readSet('messages'),
  },
  'g-set': { request: (element) => ({ type: 'add', element }), readOf: readSet('value') },
  'g-counter': counter,
  'pn-counter': counter,
  echo: { request: (_, value) => ({ type: 'echo', echo: value }) },
  'unique-ids': { request: () => ({ type: 'generate' }) },
  'lin-kv': {
    request: (_, operation) => {
      const { key: name, ...rest } = operation as { readonly key: string; readonly [field: string]: Data };
      const type = 'value' in rest ? 'write' : 'to' in rest ? 'cas' : 'read';
      // Maelstrom's keys are numbers, so k3 becomes 3.
      return { type, key: Number(name.slice(1)), ...rest };
    },
  },
  kafka,
  'txn-rw-register': { request: (_, value) => ({ type: 'txn', txn: value }) },
};
