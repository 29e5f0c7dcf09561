/** The adapter of replace-member.mjs. The setting `bug` seeds one symptom of ../public-reports.md. */
import { fileURLToPath } from 'node:url';
import replacement from '../../examples/replacement/adapter.mjs';

const BUGS = ['none', 'keeps-failed-id', 'keeps-old-address', 'ignores-shutdown'];

/** @type {import('hearsay/system').Adapter} */
export default {
  ...replacement,
  name: 'replace',
  usualMembers: 3,
  settings: { bug: { default: 'none', values: BUGS, unit: 'name', doc: 'The symptom.', source: 'own' } },
  command: ({ address, others, step, settings }) => ({
    args: [fileURLToPath(new URL('./replace-member.mjs', import.meta.url)), 'member.json'],
    files: { 'member.json': JSON.stringify({ address, others, replaces: step?.replaces.address, ...settings }) },
  }),
};
