/**
 * An adapter for the program in this directory, a member of go-libp2p's gossipsub. docs/evidence.md compares it with
 * and without IDONTWANT.
 *
 *   go build -C node_modules/hearsay/examples/gossipsub -o /tmp/gossipsub
 *   npx --no hearsay nemesis --system ./node_modules/hearsay/examples/gossipsub/adapter.mjs --binary /tmp/gossipsub
 */
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';

const HEARTBEAT_MS = 1000;

const request = ({ address }, path, options) =>
  fetch(`http://${address}:8080${path}`, { signal: AbortSignal.timeout(5000), ...options });

/** @type {import('hearsay/system').Adapter<{ idontwant: boolean, validationMs: number }>} */
export default {
  name: 'gossipsub',
  program: 'gossipsub',
  workloads: ['broadcast'],
  settings: {
    idontwant: { default: true, doc: 'Tell mesh peers which messages have arrived, so that they do not send them.' },
    validationMs: { default: 50, unit: 'ms', min: 0, max: 1000, doc: 'Time to validate a message before forwarding.' },
  },

  command: ({ address, others, settings }) => ({
    args: [
      `-address=${address}`,
      `-idontwant=${settings.idontwant}`,
      `-validation=${settings.validationMs}ms`,
      ...others.map(({ name }) => name),
    ],
  }),

  async form(members) {
    for (const member of members) {
      while ((await (await request(member, '/peers')).json()) < members.length - 1) await delay(200);
    }
    // Heartbeats build the mesh.
    await delay(2 * HEARTBEAT_MS);
  },

  connect: (member) => ({
    async operate(_, message) {
      const response = await request(member, '/messages', { method: 'POST', body: message });
      const error = await response.text();
      if (!response.ok) throw new Error(error);
      return { type: 'ok' };
    },
    async onDelivery(deliver) {
      const { body } = await request(member, '/messages', { signal: null });
      createInterface({ input: Readable.fromWeb(body) })
        .on('line', deliver)
        .on('error', () => {});
    },
    close() {},
  }),

  startsTogether: true,
  bounds: () => ({ deliveryMs: 10_000, convergenceMs: 10_000 }),
  usualMembers: 12,
};
