/** The adapter of quarantine.mjs. It declares no claims. */
import { fileURLToPath } from 'node:url';

const SLOW = { none: [], n1: ['n1'], all: ['n1', 'n2', 'n3'] };

export default {
  name: 'quarantine',
  program: 'node',
  settings: {
    slow: { default: 'none', unit: 'name', doc: 'Who is readmitted late.', source: 'own', values: Object.keys(SLOW) },
  },
  command: ({ name, address, others, settings }) => ({
    args: [
      fileURLToPath(new URL('quarantine.mjs', import.meta.url)),
      JSON.stringify({ name, address, others, slow: SLOW[settings.slow] }),
    ],
  }),
  connect: ({ address }) => ({
    async view() {
      const response = await fetch(`http://${address}:8080`, { signal: AbortSignal.timeout(2000) });
      return Object.fromEntries((await response.json()).map((name) => [name, 'alive']));
    },
    close() {},
  }),
  bounds: () => ({ detectionMs: 2000, refutationMs: 1500, convergenceMs: 10_000 }),
  usualMembers: 3,
  usualTimeMs: 6000,
};
