/**
 * Outside a protocol's fault model, violations are counted and shown but do not make the run invalid. Within the model,
 * the same violations do. Probabilistic claims are checked by the p-value of what was observed.
 */
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { checkHistory, type History, insertAfter, isKind, without } from './history.testkit.ts';
import { planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

function historyOf(plan: Plan): History {
  const lines: HistoryLine[] = [];
  runOnSim(plan, { record: (line) => lines.push(line) });
  return lines;
}

const byzantine = (...targets: readonly string[]): PlannedFault => ({
  id: 'lies',
  type: 'byzantine',
  channel: 'bracha',
  behaviour: 'withhold',
  targets,
  atMs: 0,
  untilMs: 15_000,
});
const killWithoutState = (...targets: readonly string[]): PlannedFault => ({
  id: 'kill',
  type: 'kill',
  restart: 'without-state',
  targets,
  atMs: 5000,
  untilMs: 8000,
});
const leaves = (...targets: readonly string[]): PlannedFault => ({
  id: 'leave',
  type: 'leave',
  rejoin: false,
  targets,
  atMs: 9000,
  untilMs: 10_000,
});
const killWithState = (...targets: readonly string[]): PlannedFault =>
  ({ ...killWithoutState(...targets), restart: 'with-state' }) as PlannedFault;

describe('reliable broadcast with n = 4, f = 1', () => {
  it.each([
    ['one is Byzantine', [byzantine('n4')], 'within'],
    ['one is Byzantine and loses its state', [byzantine('n4'), killWithoutState('n4')], 'within'],
    ['one is Byzantine, two restart with state', [byzantine('n4'), killWithState('n2', 'n3')], 'within'],
    ['one is Byzantine, another loses its state', [byzantine('n4'), killWithoutState('n3')], 'beyond'],
    // Without a Byzantine member, lost state can cost deliveries, but not safety.
    ['two lose their state', [killWithoutState('n3', 'n4')], 'within'],
    ['one loses its state, another leaves', [killWithoutState('n3'), leaves('n4')], 'within'],
  ] as const)('%s', (_, faults, side) => {
    const base = planOf('beyond', {}, { protocols: ['bracha'], nodes: 4, timeMs: 15_000 });
    const plan = { ...base, faults };
    const lines = historyOf(plan);
    const original = propertyOf(checkHistory(plan, lines), 'broadcast-safety');
    expect(original.verdict).toBe(side === 'within' ? 'valid' : 'not-applicable');
    expect(original.beyondClaims === undefined).toBe(side === 'within');

    const delivery = lines.find((line) => isKind('deliver')(line) && line.member === 'n1');
    const duplicated = delivery === undefined ? lines : insertAfter(lines, delivery, delivery);
    const mutated = propertyOf(checkHistory(plan, duplicated), 'broadcast-safety');
    // The first delivery precedes the faults that exceed f.
    expect(mutated).toMatchObject({ verdict: 'invalid', violations: 1, details: { noDuplication: 1 } });
    expect(mutated.witness?.summary).toMatch(/n1/);
  });
});

it('accepts a single missed rumor as residue, and rejects many misses', () => {
  const plan = planOf('residue', {}, { protocols: ['swim', 'rumor'], timeMs: 30_000 });
  const lines = historyOf(plan);
  const deliveries = lines.filter(isKind('deliver', 'rumor')).filter((line) => line.member !== line.origin);
  const coverageDropping = (everyNth: number) => {
    const dropped = new Set<HistoryLine>(deliveries.filter((_, i) => i % everyNth === 0));
    return propertyOf(
      checkHistory(
        plan,
        without(lines, (line) => dropped.has(line)),
      ),
      'coverage',
    );
  };
  expect(coverageDropping(deliveries.length)).toMatchObject({ verdict: 'valid', details: { missed: 1 } });
  expect(coverageDropping(4)).toMatchObject({ verdict: 'invalid' });
});
