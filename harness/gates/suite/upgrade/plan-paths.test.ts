import { expect, test } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { planPath, sideOf } from './plan-paths.ts';

const adapterWith = (usualMembers: number): string => `export default {
  name: 'app', program: 'sh', usualMembers: ${usualMembers}, command: () => ({ args: [] }),
  connect: () => ({ view: async () => ({}), close() {} }),
};`;

test("the control has the upgrade's size, even if the adapters differ in their usual one", async () => {
  enterProject({ 'old.mjs': adapterWith(3), 'new.mjs': adapterWith(5) });
  const [old, next] = [await sideOf({ system: './old.mjs' }), await sideOf({ system: './new.mjs' })];
  const { upgrade, control } = await planPath([old, next], [{ upgrade: 'all' }], { seed: 'x', log: () => undefined });
  expect([upgrade, control].map(({ planOf }) => planOf(1).members.length)).toEqual([5, 5]);
});
