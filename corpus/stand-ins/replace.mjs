/** The adapter of replace-member.mjs. The setting `bug` seeds one symptom of ../public-reports.md. */
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import replacement from '../../examples/replacement/adapter.mjs';

const BUGS = ['none', 'keeps-failed-id', 'keeps-old-address', 'ignores-shutdown'];

/** A replacement responds only once it has taken over. */
async function awaitServing(member) {
  const client = replacement.connect(member);
  while (!(await client.view().catch(() => false))) await delay(100);
}

/** @type {import('hearsay/system').Adapter} */
export default {
  ...replacement,
  name: 'replace',
  usualMembers: 3,
  settings: { bug: { default: 'none', values: BUGS, unit: 'name', doc: 'The symptom.', source: 'own' } },
  operatorSteps: { replace: { ...replacement.operatorSteps.replace, run: awaitServing } },
  command: ({ address, others, step, settings }) => ({
    args: [fileURLToPath(new URL('./replace-member.mjs', import.meta.url)), 'member.json'],
    files: { 'member.json': JSON.stringify({ address, others, replaces: step?.replaces.address, ...settings }) },
  }),
};
