import { describe, expect, it } from 'vitest';
import { BoundClock } from '../common/bound-clock.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import {
  type Correction,
  correctionOf,
  describeLateCorrection,
  type FalseMark,
  falseMarksOf,
  wrongAtEnd,
} from './corrections.ts';

const MS = 1e6;
const cluster = () => new Scenario({ channels: [{ name: 'swim', role: 'membership' }] });

function marksIn(run: Scenario, atMs: number, retractedMs?: number) {
  run.mark(atMs, 'n1', 'n2', 'dead');
  if (retractedMs !== undefined) run.mark(retractedMs, 'n1', 'n2', 'alive');
  const context = run.finish(11_000).replay();
  return { timeline: context.timeline, marks: [...falseMarksOf(context, 'swim')] };
}

describe('if n1 marks n2 dead, with a bound of 2 s', () => {
  const clock = new BoundClock([], () => 1);
  const late = (startMs: number): Correction => ({
    type: 'late',
    falseAt: startMs * MS,
    start: startMs * MS,
    deadline: (startMs + 2000) * MS,
  });
  const pending = (atEnd: boolean): Correction => ({ type: 'pending', atEnd });
  const [accurate, corrected] = [undefined, { type: 'corrected' }] as const;
  const restarted = (life: number) => cluster().member('n2', 1000, 'crash').up('n2', 5000, life);

  // The heal is at 10 s, and the run ends at 11 s.
  it.each<
    readonly [
      name: string,
      atMs: number,
      retractedMs: number | undefined,
      Correction | undefined,
      build: () => Scenario,
    ]
  >([
    ['a retraction at the deadline is in time', 3000, 5000, corrected, cluster],
    ['a later one is late', 3000, 5001, late(3000), cluster],
    ['an immediate one is in time', 3000, 3000, corrected, cluster],
    ['the bound may expire as the run ends', 9000, undefined, late(9000), cluster],
    ['a mark at the heal is pending at the end', 10_000, undefined, pending(true), cluster],
    ['a mark after the heal is only pending', 10_001, undefined, pending(false), cluster],
    ['a retraction counts before the bound expires', 10_000, 10_500, corrected, cluster],
    ['a crash at that time makes it accurate', 3000, undefined, accurate, () => cluster().member('n2', 3000, 'crash')],
    ['a leave makes it accurate', 3000, undefined, accurate, () => cluster().member('n2', 2000, 'leave')],
    ['a leave of n1 leaves it pending', 3000, undefined, pending(false), () => cluster().member('n1', 4999, 'leave')],
    ['a new life leaves it accurate', 3000, undefined, accurate, () => restarted(2)],
    ['a restart with state starts the bound', 3000, undefined, late(5000), () => restarted(1)],
    ['a retraction before the restart leaves it accurate', 3000, 4999, accurate, () => restarted(1)],
    [
      'a crash of n2 within the bound leaves it pending',
      3000,
      undefined,
      pending(false),
      () => cluster().member('n2', 4999, 'crash'),
    ],
    [
      'a crash of n2 at the deadline does not',
      3000,
      undefined,
      late(3000),
      () => cluster().member('n2', 5000, 'crash'),
    ],
    [
      'a restart of n1 within the bound leaves it pending',
      3000,
      undefined,
      pending(false),
      () => cluster().member('n1', 4999, 'crash').up('n1', 6000),
    ],
  ])('%s', (_, atMs, retractedMs, expected, build) => {
    const { timeline, marks } = marksIn(build(), atMs, retractedMs);
    expect(marks.map((mark) => correctionOf(timeline, mark, clock, () => 2000))).toEqual(expected ? [expected] : []);
  });
});

it('describes a late correction, and says if the member came up or its bound started later', () => {
  const late = { type: 'late', falseAt: 3e9, start: 4e9, deadline: 6e9 } as const;
  const markOf = (retractedMs?: number) => marksIn(cluster(), 3000, retractedMs).marks[0] as FalseMark;
  expect(describeLateCorrection(markOf(), { ...late, falseAt: 4e9 })).toBe(
    'n1 marked n2 dead at 3.000 s, and n2 came up at 4.000 s; by 6.000 s n1 had to correct this, and never did.',
  );
  expect(describeLateCorrection(markOf(9000), late)).toBe(
    'n1 marked n2 dead at 3.000 s, but n2 was up; by 6.000 s n1 had to correct this, and did so only at 9.000 s. The bound started at 4.000 s, after the faults had ended.',
  );
});

describe('the views that are wrong at the end', () => {
  const wrongIn = (run: Scenario) =>
    [...wrongAtEnd(run.replay(), 'swim')]
      .filter(([, last]) => last !== undefined)
      .map(([{ observer, subject }, last]) => `${observer} ${subject} ${last?.status}`);
  const marked = () => cluster().mark(3000, 'n1', 'n2', 'suspect').mark(4000, 'n1', 'n2', 'dead');

  it('come with their last entry, also while the run goes on', () => {
    expect([wrongIn(marked()), wrongIn(marked().finish())]).toEqual([['n1 n2 dead'], ['n1 n2 dead']]);
  });

  it('are not those that were corrected, or of a member that crashed or was told to leave', () => {
    expect(wrongIn(marked().mark(5000, 'n1', 'n2', 'alive'))).toEqual([]);
    for (const name of ['n1', 'n2'])
      for (const event of ['crash', 'leave'] as const) expect(wrongIn(marked().member(name, 5000, event))).toEqual([]);
  });
});
