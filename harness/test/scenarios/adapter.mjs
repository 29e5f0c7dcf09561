import { fileURLToPath } from 'node:url';
import relay from '../load/adapter.mjs';

const values = ['none', 'no-redial', 'second-return', 'logged-error', 'reworded'];

export default {
  ...relay,
  name: 'bus',
  settings: { flaw: { default: 'none', values, unit: '', doc: 'a seeded bug', source: 'own' } },
  bounds: () => ({ ...relay.bounds(), deliveryMs: 2000 }),
  usualTimeMs: 8000,
  command: (member) => ({ ...relay.command(member), args: [fileURLToPath(new URL('./service.mjs', import.meta.url))] }),
};
