import { expect, test } from 'vitest';
import { planText } from '../../domain/model/plan.ts';
import { PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { makePlan } from '../../harness/plan/make-plan.ts';
import { generateRequest } from '../../harness/plan/random-request.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';

test('a plan that is too long for a string is a usage error', () => {
  const plan = makePlan(generateRequest({ seed: 'a', protocols: ['swim'], nemeses: [] }), PLAN_CATALOG);
  const value = 'x'.repeat(1_000_000);
  const operation = { atMs: 0, member: 'n1', workload: 'membership', channel: 'swim', f: 'members', value };
  const operations = Array.from({ length: 540 }, (_, id) => ({ id, ...operation }));
  expect(userErrorMessage(() => planText({ ...plan, operations }), '536,000,000')).toMatchInlineSnapshot(
    `"the plan would have more than 536,000,000 characters of JSON (given: 540,056,572); lower --rate or --time"`,
  );
});
