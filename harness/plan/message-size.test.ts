import { expect, it } from 'vitest';
import { conditionsOf } from '../../domain/model/claims/conditions.ts';
import { type Plan, planText } from '../../domain/model/plan.ts';
import { describeMessageSize, parseMessageSize } from '../../domain/model/plans/message-size.ts';
import { SUITE } from '../../impl/suite.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { PLAN_CATALOG } from '../app/registry.testkit.ts';
import { planOf } from '../test/e2e/scenario.testkit.ts';
import { checkPlan } from './check-plan.ts';
import { checkMessageSize } from './message-size.ts';
import { parsePlan } from './read-plan.ts';

const planWith = (messageBytes: number | undefined, protocols = SUITE, workloads?: string[]): Plan =>
  planOf('size', {}, { nodes: 4, timeMs: 3000, messageBytes, protocols, workloads });

it('reads a size, in which a kB has 1,000 bytes', () => {
  const texts = ['64', '100B', '1kB', '1.1 kb', '1KiB', '10MB'];
  expect(texts.map(parseMessageSize)).toEqual([64, 100, 1000, 1100, 1024, 10_000_000]);
  for (const text of ['63', '0', '-1kB', '11MB', '1kbit', '1kB,2kB', '1constructor', 'large', ''])
    userErrorMessage(() => parseMessageSize(text), '--message-size', '64 B to 10 MB');
});

it('adds the size to the channels that have values, and changes no operation', async () => {
  const [plain, sized] = [planWith(undefined), planWith(1024)];
  const named = sized.channels.filter(({ messageBytes }) => messageBytes === 1024).map(({ name }) => name);
  expect(named).toEqual(['rumor', 'anti-entropy', 'bracha']);
  expect(sized.operations).toEqual(plain.operations);
  expect(planText(plain)).not.toContain('messageBytes');
  expect([plain, sized].map(describeMessageSize)).toEqual([undefined, '1.024 kB']);
  expect(await parsePlan(planText(sized), 'plan.json', PLAN_CATALOG)).toEqual(sized);
  for (const f of ['broadcast', 'write']) expect(conditionsOf(sized, 'sim').load.get(f)?.valueBytes).toBe(1024);
});

it('refuses a size that would have no effect', () => {
  userErrorMessage(() => planWith(100, ['swim', 'consensus']), '--message-size', 'no effect', 'register');
  userErrorMessage(() => planWith(100, ['swim', 'rumor'], ['membership']), 'no effect', '--workload broadcast');
});

it('refuses a size beyond the limit, in flags and in a plan', () => {
  const plan = planWith(1025);
  userErrorMessage(() => checkMessageSize(plan, PLAN_CATALOG.protocols), '--message-size', 'datagram', '1024B');
  userErrorMessage(() => checkPlan(plan, PLAN_CATALOG, 'plan.json'), 'channels[1].messageBytes', 'rumor', '1024B');
});

it.for(['x'.repeat(45), 'ü', 7])('refuses the value %s in a plan with a size', (value) => {
  const plan = planWith(100, ['rumor']);
  const operations = plan.operations.map((operation) => ({ ...operation, value }));
  userErrorMessage(() => checkPlan({ ...plan, operations }, PLAN_CATALOG, 'plan.json'), 'operations[0].value');
});
