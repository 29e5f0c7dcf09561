import { expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { generateRequest } from '../../../harness/plan/random-request.ts';
import { withClockBehind } from './clock-behind.ts';

const defaults = { seed: 'x', protocols: ['push'], nemeses: [], nodes: [3, 3], timeMs: [8000, 8000] } as const;
const faultFree = makePlan(
  { ...generateRequest(defaults), faultEveryMs: undefined, faultForMs: undefined },
  PLAN_CATALOG,
);
const written = { workload: 'register', channel: 'push', f: 'write', value: { key: 'k1', value: 'n1#0' } };
const operations = [
  { ...written, id: 3, atMs: 1000, member: 'n1' },
  { ...written, id: 4, atMs: 1100, member: 'n1', f: 'read', value: { key: 'k2' } },
  { ...written, id: 5, atMs: 1200, member: 'n2', value: { key: 'k1', value: 'n2#0' } },
];
const killed = (restart: 'with-state' | 'without-state'): Plan => ({
  ...faultFree,
  operations,
  faults: [{ type: 'kill', id: 'kill-1', targets: ['n1'], restart, atMs: 2000, untilMs: 3000 }],
});

test('restarts the last writer with its clock set back, and repeats the write', () => {
  const plan = withClockBehind(killed('with-state'), PLAN_CATALOG, 'seed');
  const [, skew] = plan.faults;
  expect(skew).toMatchObject({ type: 'clock-skew', targets: ['n1'], atMs: 2000 });
  expect(skew?.untilMs).toBeGreaterThan(3000);
  const [again, ...others] = plan.operations.filter(({ id }) => id > 5);
  expect(others).toEqual([]);
  expect(again).toMatchObject({ member: 'n1', f: 'write', value: { key: 'k1', value: 'n1#0+' } });
  expect(again?.atMs).toBeGreaterThan(3000);
  expect(again?.atMs).toBeLessThanOrEqual(skew?.untilMs ?? 0);
});

test('leaves a plan unchanged if it has no restart with state, or no write before the restart', () => {
  const without = killed('without-state');
  expect(withClockBehind(without, PLAN_CATALOG, 'seed')).toBe(without);
  const withoutWrite = { ...killed('with-state'), operations: operations.slice(1) };
  expect(withClockBehind(withoutWrite, PLAN_CATALOG, 'seed')).toBe(withoutWrite);
});
