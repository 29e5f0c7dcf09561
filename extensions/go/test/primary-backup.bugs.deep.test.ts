// @module-tag slow
import { expect, it } from 'vitest';
import { failuresOf, propertyOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { testSeededBugs } from '../../../harness/test/seeded-bugs/seeded-bug.testkit.ts';
import { BUGS, runPrimaryBackup } from './primary-backup.bugs.testkit.ts';

testSeededBugs(BUGS);

it('needless-failover: accepts the failover of an isolated primary, although it owns every shard', async () => {
  const properties = await runPrimaryBackup({ partition: 'n1' });
  expect(failuresOf(properties)).toEqual([]);
  expect(propertyOf(properties, 'needless-failover').reason).toContain('1 member lost a shard');
});
