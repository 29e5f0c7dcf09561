// An adapter for sequencer.mjs, without claims. n1 is the leader, and n3 has the flaw.
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

const choice = (doc, ...values) => ({ default: values[0], values, unit: '', doc, source: 'own' });
/** How many values each member has streamed. */
const cursors = new Map();

export default {
  name: 'sequencer',
  program: 'node',
  workloads: ['broadcast'],
  broadcast: 'total-order',
  settings: {
    flaw: choice('a seeded bug', 'none', 'reorder', 'rewrite', 'replay', 'fork', 'duplicate', 'loss', 'halt'),
    client: choice('how deliveries are read', 'poll', 'replay', 'resume'),
  },
  bounds: () => ({ deliveryMs: 3000 }),
  usualMembers: 3,
  command: ({ name, others, settings }) => ({
    args: [fileURLToPath(new URL('./sequencer.mjs', import.meta.url))],
    environment: {
      LEADER: others.find((other) => other.name === 'n1')?.address ?? '',
      FLAW: name === 'n3' ? settings.flaw : 'none',
    },
  }),
  connect({ name, address, settings }) {
    const post = (path, body, signal = AbortSignal.timeout(2000)) =>
      fetch(`http://${address}:8080${path}`, { method: 'POST', body, signal });
    const deliveries = async () => (await post('/deliveries')).json();
    async function onDelivery(deliver) {
      let next = settings.client === 'resume' ? (cursors.get(name) ?? 0) : 0;
      const { body } = await post('/subscribe', `${next}`, null);
      createInterface({ input: Readable.fromWeb(body) })
        .on('line', (value) => {
          cursors.set(name, ++next);
          deliver(value);
        })
        .on('error', () => {});
    }
    return {
      ...(settings.client === 'poll' ? { deliveries } : { onDelivery }),
      operate: (_, value) => post('/publish', value).then(() => ({ type: 'ok' })),
      close() {},
    };
  },
};
