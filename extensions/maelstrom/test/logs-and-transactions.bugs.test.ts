import { expect, it } from 'vitest';
import { propertyOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { testSeededBugs } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { BUGS, check } from './logs-and-transactions.bugs.testkit.ts';

testSeededBugs(BUGS);

it.each([
  ['kafka', ['log']],
  ['txn-rw-register', ['isolation', 'availability', 'fault-effect']],
] as const)('%s: the correct program passes under packet loss and partitions', async (workload, names) => {
  const properties = await check({ workload, faults: { loss: '0.1', partition: true } });
  for (const name of names) expect(propertyOf(properties, name), name).toMatchObject({ verdict: 'valid' });
});
