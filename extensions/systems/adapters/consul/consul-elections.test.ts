import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../../nemesis/registry.ts';
import { createFinalValuesChecker } from '../../../../workloads/checkers/data/final-values.ts';
import { createLinearizabilityChecker } from '../../../../workloads/checkers/data/linearizability.ts';
import { isolate, kill, ScriptedRun } from '../shared/scripted-run.testkit.ts';
import { consul } from './consul.ts';

type Report = readonly [atMs: number, member: string, ...roles: string[]];

const CRASH = kill('n1', 20_000, 90_000);
const PARTITION = isolate('n1', 20_000, 90_000);
const ELECTION: Report = [40_000, 'n3', 'leader'];
const STEP_DOWN: Report = [60_000, 'n1'];

describe.each([
  ['stale-reads', createFinalValuesChecker],
  ['linearizability', createLinearizabilityChecker],
] as const)('for %s, a stale read', (property, create) => {
  function outcomeOf(atMs: number, fault: PlannedFault, reports: readonly Report[], reads = 'default') {
    const run = new ScriptedRun(consul, [fault], { set: { reads } });
    for (const [time, member, ...roles] of [[100, 'n1', 'leader'], [100, 'n3'], ...reports] as const)
      run.observe(time, member, 'consul', { kind: 'roles', roles });
    for (const time of [1000, 2000, 42_000, 62_000, 102_000]) run.writes('n2', `v${time}`, time);
    return run.reads('v1000', atMs).outcome(create, property);
  }

  it.each([
    ['invalid', 'before the crash', 15_000, CRASH, [ELECTION]],
    ['excused', 'before a poll shows the new leader', 39_000, CRASH, [ELECTION]],
    ['excused', 'while the new leader may apply its log', 41_000, CRASH, [ELECTION]],
    ['invalid', 'once it has acknowledged a write', 43_000, CRASH, [ELECTION]],
    ['excused', 'until the old leader steps down', 59_000, PARTITION, [ELECTION, STEP_DOWN]],
    ['invalid', 'after that', 63_000, PARTITION, [ELECTION, STEP_DOWN]],
    ['invalid', 'without an election', 41_000, PARTITION, []],
    ['excused', 'when the restarted leader is elected again', 101_000, CRASH, [[100_000, 'n1', 'leader']]],
  ] as const)('is %s %s', (outcome, _, atMs, fault, reports) => {
    expect(outcomeOf(atMs, fault, reports)).toBe(outcome);
  });

  it('is never excused if reads are consistent', () => {
    expect(outcomeOf(41_000, CRASH, [ELECTION], 'consistent')).toBe('invalid');
  });
});
