import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import { namesOf } from '../../../impl/protocol.testkit.ts';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, outcomeOf, partition, pause, Scenario } from '../common/scenario.testkit.ts';
import { createConvergenceChecker } from './convergence.ts';

type Marks = Readonly<Record<number, MemberStatus>>;

const MEMBERS = namesOf(5);
const isolate = (names: string[], atMs: number, untilMs: number) =>
  partition(
    names,
    MEMBERS.filter((name) => !names.includes(name)),
    atMs,
    untilMs,
  );

/** n2 lists n3 as in `marks`. The bound is 2 s, the heal is at 10 s, and the final views are right. */
function resultOf(marks: Marks, faults: PlannedFault[] = [], write?: (run: Scenario) => void) {
  const channel = { name: 'c', role: 'membership', converges: true, claims: [claim('convergence')] };
  const run = new Scenario({
    channels: [{ ...channel, bounds: { convergenceMs: 2000 } }],
    members: MEMBERS,
    faults,
  }).meet();
  for (const [atMs, status] of Object.entries(marks)) run.mark(Number(atMs), 'n2', 'n3', status);
  for (const fault of faults)
    if (fault.type === 'pause')
      for (const name of fault.targets) run.member(name, fault.atMs, 'pause').member(name, fault.untilMs, 'resume');
  write?.(run);
  for (const name of MEMBERS) run.view(20_000, name, 1, 'c', 'same', { alive: MEMBERS.map((one) => `${one}/1`) });
  return run.finish().check(createConvergenceChecker)[0];
}

it.each<[string, Marks, string]>([
  ['for as long as the bound', { 4000: 'dead', 6000: 'alive' }, 'valid'],
  ['for longer', { 4000: 'dead', 6001: 'alive' }, 'late'],
  ['for longer, around the end of the load', { 8900: 'dead', 11100: 'alive' }, 'late'],
  ['twice', { 4000: 'dead', 4500: 'alive', 6000: 'dead', 6500: 'alive' }, 'valid'],
  [
    'three times',
    { 4000: 'dead', 4500: 'alive', 5000: 'dead', 5500: 'alive', 6000: 'dead', 6500: 'alive' },
    'flapping',
  ],
  [
    'by three suspicions',
    { 3000: 'suspect', 3500: 'alive', 5000: 'suspect', 5500: 'alive', 6000: 'suspect', 6500: 'alive' },
    'valid',
  ],
])('without a fault, a view that is wrong %s: %j is %s', (_, marks, outcome) => {
  const later = Math.max(...Object.keys(marks).map(Number)) < 9000 ? [loss(9000, 9500)] : [];
  expect(outcomeOf(resultOf(marks, later))).toBe(outcome);
});

describe('after a heal at 3 s', () => {
  const healed = [isolate(['n5'], 1000, 3000)];

  it.each<[Marks, string]>([
    [{ 4000: 'dead', 5000: 'alive' }, 'valid'],
    [{ 4000: 'dead', 5100: 'alive' }, 'late'],
    [{ 4000: 'suspect', 5100: 'alive' }, 'valid'],
  ])('a relapse must end within the bound: %j is %s', (marks, outcome) => {
    expect(outcomeOf(resultOf(marks, healed))).toBe(outcome);
  });

  it('says when the relapse and its recovery began', () => {
    expect(resultOf({ 4000: 'dead', 5100: 'alive' }, healed)?.reason).toBe(
      'views were wrong again from 4.0 s to 5.1 s, after a recovery that began at 3.0 s, while no fault was active; bound: 2 s',
    );
  });

  it('loss can cause a relapse, and so can a stall', () => {
    const marks = { 4000: 'dead', 5100: 'alive' } as const;
    expect(resultOf(marks, [...healed, loss(0, 9000, 0.1)])?.verdict).toBe('valid');
    expect(resultOf(marks, healed, (run) => run.stall(3500, 3950))?.witness?.stall).toBeDefined();
  });

  it('names a recovery that the next fault cut short', () => {
    const faults = [isolate(['n3'], 1000, 3000), pause('n3', 4500, 5000)];
    const detailsOf = (marks: Marks) => resultOf(marks, faults)?.details?.unjudgedRecoveries;
    expect(detailsOf({ 2000: 'dead', 5000: 'alive' })).toEqual(['partition that ended at 3.0 s']);
    expect(detailsOf({ 2000: 'dead', 4000: 'alive' })).toBeUndefined();
  });
});

it.each<[string, PlannedFault[], number, string]>([
  ['the pause of another member doubles the bound', [pause('n5', 1000, 9000)], 7000, 'valid'],
  ['the pause of another member excuses no more', [pause('n5', 1000, 9000)], 7001, 'late'],
  ['nor does the isolation of a minority', [isolate(['n4', 'n5'], 1000, 9000)], 7001, 'late'],
  ['the pause of their seed excuses it', [pause('n1', 1000, 9000)], 9500, 'valid'],
  ['so does that of one of them', [pause('n3', 1000, 9000)], 9500, 'valid'],
  ['so does their own isolation', [isolate(['n2', 'n3'], 1000, 9000)], 9500, 'valid'],
  ['so does heavy loss', [loss(1000, 9000)], 9500, 'valid'],
])('if a view is wrong from 3 s on, %s', (_, faults, untilMs, outcome) => {
  expect(outcomeOf(resultOf({ 3000: 'dead', [untilMs]: 'alive' }, faults))).toBe(outcome);
});

it.each<[string, (run: Scenario) => void]>([
  [
    'the absent member had accused the subject',
    (run) => run.mark(900, 'n5', 'n3', 'suspect').mark(9000, 'n5', 'n3', 'alive'),
  ],
  ['the view could not be read', (run) => run.silent('n2', 3100, 8000)],
])('the pause of another member excuses a wrong view if %s', (_, write) => {
  expect(outcomeOf(resultOf({ 3000: 'dead', 8000: 'alive' }, [pause('n5', 1000, 9000)], write))).toBe('valid');
});
