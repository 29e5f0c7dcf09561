// Runs bulk.py from n1 to n2. The result is in members/n1.log; the view is a constant.
import { fileURLToPath } from 'node:url';

export default {
  name: 'bulk',
  program: 'python3',
  settings: { megabytes: { default: 20, min: 1, max: 100_000, unit: '', doc: 'the offered MB/s', source: 'own' } },
  bounds: () => ({ convergenceMs: 3000 }),
  usualMembers: 2,
  usualTimeMs: 8000,
  command: ({ address, place, others, settings }) => ({
    args: [
      fileURLToPath(new URL('./bulk.py', import.meta.url)),
      address,
      others[0].address,
      `${place === 0 ? settings.megabytes : 0}`,
    ],
  }),
  connect: () => ({ view: async () => ({ n1: 'alive', n2: 'alive' }), close() {} }),
};
