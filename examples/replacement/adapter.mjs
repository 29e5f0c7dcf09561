/**
 * An operator step that is part of a member's start. In plan.json, n3 crashes permanently, n4 is added to replace it, is killed halfway, and
 * tries again:
 *
 *   npx --no hearsay nemesis --system ./node_modules/hearsay/examples/replacement/adapter.mjs --plan node_modules/hearsay/examples/replacement/plan.json
 */
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import base from '../my-system.mjs';

/** @type {import('hearsay/system').Adapter} */
export default {
  ...base,
  name: 'replacement',

  // `step` is set for each start of a member while an at-start step on it is active.
  command: ({ address, others, step }) => ({
    args: [fileURLToPath(new URL('./member.mjs', import.meta.url)), 'member.json'],
    files: { 'member.json': JSON.stringify({ address, others, replaces: step?.replaces.address }) },
  }),

  operatorSteps: {
    replace: {
      summary: 'it takes the place of a dead member',
      timing: 'at-start',
      // Called at the first such start. If it has not resolved when the run ends, the run is unknown.
      async run(member) {
        const client = base.connect(member);
        const { name } = member.step.replaces;
        const isDone = (view) => view[name] === (name === member.name ? 'alive' : 'left');
        while (!(await client.view().then(isDone, () => false))) await delay(100);
      },
    },
  },
};
