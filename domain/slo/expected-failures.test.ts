import { expect, it } from 'vitest';
import { withOrigins } from '../../harness/migrations/plan.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { PropertyResult } from '../model/verdict.ts';
import { isSameForm, withExpectedFailures } from './expected-failures.ts';
import { hasNoneOf, sampledKindOf } from './fault-kinds.ts';

const KNOWN = { property: 'lost-writes', form: 'during-fault', reason: 'replication is asynchronous' };
const faults = withOrigins(
  ['pause-1', 'rollout-1'].map((id): PlannedFault => ({ id, type: 'pause', targets: [], atMs: 0, untilMs: 9 })),
);

function lost(...names: string[]): PropertyResult {
  const forms = names.map((form) => ({ form, count: 1, witness: { summary: form, lines: [] } }));
  return {
    name: 'lost-writes',
    channel: 'a',
    verdict: 'invalid',
    reason: '',
    judged: 9,
    violations: forms.length,
    forms,
  };
}

it.each<[string[] | undefined, string, number]>([
  [undefined, 'valid', 1],
  [['pause', 'rollout'], 'valid', 1],
  [['pause', 'kill'], 'invalid', 0],
])('a failure that is expected under %j leaves a run with a pause and a rollout %s', (kinds, verdict, count) => {
  const expectation = { ...KNOWN, faults: kinds };
  expect(
    withExpectedFailures({ properties: [lost('during-fault')] }, { faults }, [expectation, expectation]),
  ).toMatchObject({
    properties: [{ verdict }],
    expectations: [{ ...KNOWN, occurred: count, checked: count }],
  });
});

it('a run without expectations is unchanged', () => {
  const run = { properties: [lost('during-fault')] };
  expect(withExpectedFailures(run, { faults })).toBe(run);
});

it('a violation is the same if it has the property, the protocol and the first form of the original', () => {
  const original = lost('a', 'b');
  const others = [lost('c', 'a'), lost('b'), { ...original, name: 'log' as const }, { ...original, channel: 'b' }];
  expect(others.map((other) => isSameForm(original, other))).toEqual([true, false, false, false]);
  expect(isSameForm(lost(), lost('b'))).toBe(true);
});

it('the kind of a fault is the composite one that planned it, or else its type', () => {
  expect(faults.map(sampledKindOf)).toEqual(['pause', 'rollout']);
  expect([['rollout'], ['kill'], undefined].map((kinds) => hasNoneOf({ faults }, kinds))).toEqual([false, true, true]);
});
