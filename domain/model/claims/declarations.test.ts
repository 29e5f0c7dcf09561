import { expect, test } from 'vitest';
import { createRegistry } from '../../../harness/app/registry.ts';
import { serf } from '../../../harness/app/subjects/builtin-systems.testkit.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { parsePlan } from '../../../harness/plan/read-plan.ts';
import { requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { consul } from '../../../impl/consul/consul.ts';
import { declarationOf } from './declarations.ts';

const SYSTEM = { ...serf, name: 'consul' };
const BOTH = [consul, SYSTEM, serf];

test("a system may share a protocol's name, and the plan records which one it means", async () => {
  const { catalog } = createRegistry(SYSTEM);
  const plan = makePlan(requestOf('names', {}, { protocols: ['consul'] }), catalog);
  const read = await parsePlan(JSON.stringify(plan), 'plan.json', { ...catalog, protocols: BOTH });
  expect(read.channels.map((channel) => declarationOf(channel, BOTH))).toEqual([SYSTEM]);
});

test('without the system flag a name means the protocol, or the system if there is no such protocol', () => {
  expect(declarationOf({ protocol: 'consul' }, BOTH)).toBe(consul);
  expect(declarationOf({ protocol: 'serf' }, BOTH)).toBe(serf);
  expect(declarationOf({ protocol: 'swim', system: true }, createRegistry().catalog.protocols)).toBeUndefined();
});
