import { describe, expect, it } from 'vitest';
import { claim, type TestChannel } from '../../../domain/facts/history.testkit.ts';
import { namesOf } from '../../../impl/protocol.testkit.ts';
import type { MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, loss, outcomeOf, partition, Scenario } from '../common/scenario.testkit.ts';
import { createDetectionChecker } from './detection.ts';

type Marks = Readonly<Record<number, MemberStatus>>;

function cluster(faults: PlannedFault[], n = 3, channel: Partial<TestChannel> = {}): Scenario {
  const channels = [
    { name: 'swim', role: 'membership', claims: [claim('detection')], bounds: { detectionMs: 2000 }, ...channel },
  ];
  return new Scenario({ channels, faults, members: namesOf(n) }).meet();
}

function resultOf(run: Scenario, marks: Marks = {}) {
  for (const [atMs, status] of Object.entries(marks)) run.mark(Number(atMs), 'n1', 'n3', status);
  return run.finish().check(createDetectionChecker)[0];
}

describe('after a crash at 1 s that was detected at 2 s, with a bound of 2 s', () => {
  const detected = (...faults: PlannedFault[]) =>
    cluster([kill(['n3'], 1000, 10_000, 'never'), ...faults])
      .member('n3', 1000, 'crash')
      .mark(2000, 'n1', 'n3', 'dead')
      .mark(2000, 'n2', 'n3', 'dead');

  it.each<[string, Marks, string]>([
    ['a relapse that ends within the bound', { 2500: 'alive', 3000: 'dead' }, 'valid'],
    ['one that begins within it and ends after it', { 2500: 'alive', 3100: 'dead' }, 'relapse'],
    ['a later one that is shorter than the bound', { 5000: 'alive', 7000: 'dead' }, 'valid'],
    ['a later one that is longer', { 5000: 'alive', 7001: 'dead' }, 'relapse'],
    ['one that never ends', { 5000: 'suspect' }, 'relapse'],
    ['a series of short ones', { 4000: 'alive', 4500: 'dead', 6500: 'alive', 7000: 'dead' }, 'relapse'],
  ])('%s: %j is %s', (_, marks, outcome) => {
    expect(outcomeOf(resultOf(detected(), marks))).toBe(outcome);
  });

  it('the end of another fault is a new cause', () => {
    const marks = { 4000: 'alive', 4500: 'dead', 6500: 'alive', 7000: 'dead' } as const;
    expect(outcomeOf(resultOf(detected(loss(5000, 6000)), marks))).toBe('valid');
  });

  it.each([
    [10_000, 'valid'],
    [10_001, 'relapse'],
  ])('a process that runs from 4 to 8 s and never responds may be listed: until %i ms is %s', (untilMs, outcome) => {
    const run = detected().add({ type: 'process', time: 4e9, member: 'n3', life: 1, event: 'start' });
    expect(outcomeOf(resultOf(run.member('n3', 8000, 'crash'), { 4100: 'alive', [untilMs]: 'dead' }))).toBe(outcome);
  });

  it('the witness gives the relapse', () => {
    expect(resultOf(detected(), { 5000: 'alive', 9000: 'dead' })?.witness?.summary).toBe(
      'n3 crashed at 1.000 s. By 7.000 s all others had to detect it; n1 listed it again from 5.000 s to 9.000 s.',
    );
  });
});

describe('a member that is cut off from 1 to 9 s, with a bound of 2 s', () => {
  const alone = partition(['n3'], ['n1', 'n2'], 1000, 9000);
  const noticedByN2 = (faults = [alone], channel?: Partial<TestChannel>) =>
    cluster(faults, 3, channel).mark(2000, 'n2', 'n3', 'dead');

  it.each<[Marks, string]>([
    [{ 3000: 'dead' }, 'not-applicable'],
    [{ 3000: 'suspect' }, 'not-applicable'],
    [{ 3001: 'dead' }, 'cut-off'],
    [{}, 'cut-off'],
    [{ 2000: 'dead', 4000: 'alive' }, 'cut-off'],
    [{ 2000: 'dead', 8900: 'alive' }, 'not-applicable'],
  ])('must be noticed by the majority: %j is %s', (marks, outcome) => {
    expect(outcomeOf(resultOf(noticedByN2(), marks))).toBe(outcome);
  });

  it('is named in the witness', () => {
    expect(resultOf(cluster([alone]))?.witness?.summary).toBe(
      'A partition cut n3 off at 1.0 s. By 3.0 s all others had to detect it; none ever did.',
    );
  });

  it.each([
    [4999, 'not-applicable'],
    [5000, 'cut-off'],
  ])('with a second one takes twice the bound: a heal at %i ms is %s', (untilMs, outcome) => {
    expect(outcomeOf(resultOf(cluster([partition(['n3', 'n4'], ['n1', 'n2', 'n5'], 1000, untilMs)], 5)))).toBe(outcome);
  });

  it.each<[string, () => Scenario]>([
    ['if no side has a majority', () => cluster([partition(['n3', 'n4'], ['n1', 'n2'], 1000, 9000)], 4)],
    [
      'if the majority has lost a member',
      () => cluster([alone]).member('n2', 500, 'crash').mark(900, 'n1', 'n2', 'dead').mark(900, 'n3', 'n2', 'dead'),
    ],
    ['by a member whose view cannot be read', () => noticedByN2().silent('n1', 1100, 9000)],
    ['while another fault is severe', () => noticedByN2([alone, loss(0, 8000)])],
    ['if only some of its traffic is blocked', () => noticedByN2([{ ...alone, transport: 'tcp' } as PlannedFault])],
    ['if it may be heard through a dependency', () => noticedByN2([alone], { dependencies: ['redis'] })],
  ])('need not be noticed %s', (_, build) => {
    expect(resultOf(build())?.violations).toBe(0);
  });
});
