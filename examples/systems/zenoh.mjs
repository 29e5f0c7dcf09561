/**
 * An adapter for Zenoh 1.10 in its default mode, in which peers find each other by multicast scouting. It needs
 * zenoh_member.py beside this file. Set ZENOH_PYTHON to an interpreter that has the package `eclipse-zenoh`.
 *
 *   python3 -m venv /tmp/zenoh && /tmp/zenoh/bin/pip install eclipse-zenoh==1.10.2
 *   export ZENOH_PYTHON=/tmp/zenoh/bin/python
 *   npx --no hearsay nemesis --system ./node_modules/hearsay/examples/systems/zenoh.mjs --partition --loss 0.1
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

/** Members know each other by random ids. All clients share this table of their names. */
const names = new Map();

/** @type {import('hearsay/system').Adapter} */
export default {
  name: 'zenoh',
  program: process.env.ZENOH_PYTHON ?? 'python3',
  workloads: ['membership', 'broadcast'],
  settings: {
    leaseMs: { default: 10_000, quick: 3000, unit: 'ms', doc: 'silence until a link is closed', source: 'Zenoh 1.10' },
  },

  command: ({ address, settings }) => ({
    args: [fileURLToPath(new URL('zenoh_member.py', import.meta.url)), address],
    files: { 'zenoh.json': JSON.stringify({ transport: { link: { tx: { lease: settings.leaseMs } } } }) },
  }),

  connect({ name, address }) {
    const call = (path, request) =>
      fetch(`http://${address}:8080/${path}`, { signal: AbortSignal.timeout(2000), ...request });
    return {
      async view() {
        const ids = await (await call('view')).json(); // Its own comes first.
        names.set(ids[0], name);
        return Object.fromEntries(ids.filter((id) => names.has(id)).map((id) => [names.get(id), 'alive']));
      },
      async operate(_f, message) {
        await (await call('send', { method: 'POST', body: message })).text();
        return { type: 'ok' };
      },
      async onDelivery(deliver) {
        const { body } = await call('deliveries', { signal: null });
        createInterface({ input: Readable.fromWeb(body) })
          .on('line', deliver)
          .on('error', () => {}); // The stream breaks when the member is killed.
      },
      close() {},
    };
  },

  // A lease can expire after the heal, a pending connection times out after 10 s, and peers scout at least every 8 s.
  bounds: ({ leaseMs }) => ({ detectionMs: leaseMs + 2000, convergenceMs: leaseMs + 10_000 + 2 * 8000 }),
  timers: ['leaseMs', 8000],
  usualMembers: 3,
  usualTimeMs: 30_000,
};
