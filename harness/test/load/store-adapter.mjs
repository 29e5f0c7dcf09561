// An adapter for store.mjs, which does without deletes.
import { fileURLToPath } from 'node:url';

export default {
  name: 'store',
  program: 'node',
  workloads: ['membership', 'register'],
  hasLocalReads: true,
  bounds: (_, { n }) => ({ detectionMs: 2000 * n, convergenceMs: 15_000 }),
  usualMembers: 3,
  usualTimeMs: 12_000,
  command: ({ name, address, others }) => ({
    args: [fileURLToPath(new URL('./store.mjs', import.meta.url))],
    environment: { NAME: name, HOST: address, PEERS: others.map((other) => other.address).join() },
  }),
  connect({ address }) {
    const call = async (path, body) =>
      (
        await fetch(`http://${address}:8080/${path}`, { method: 'POST', body, signal: AbortSignal.timeout(2000) })
      ).json();
    return {
      view: () => call('members'),
      async operate(f, { key, value }) {
        if (f === 'delete') return { type: 'fail', error: 'unsupported' };
        const read = await call(`${f}/${key}`, value);
        return f === 'read' ? { type: 'ok', value: { value: read } } : { type: 'ok' };
      },
      close() {},
    };
  },
};
