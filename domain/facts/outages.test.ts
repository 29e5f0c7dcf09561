import { describe, expect, it } from 'vitest';
import type { Outage } from '../model/verdict.ts';
import { TestHistory } from './history.testkit.ts';
import { type Gap, gapsOf, OutageTally, runningIntervals } from './outages.ts';
import type { Streak } from './streaks.ts';
import { Stalls } from './timeline/stalls.ts';

const MS = 1e6;
const span = (fromMs: number, untilMs: number) => ({ from: fromMs * MS, until: untilMs * MS });
const interval = (fromMs: number, untilMs: number) => [fromMs * MS, untilMs * MS] as const;
const failed = (fromMs: number, untilMs: number): Streak => ({ served: false, ...span(fromMs, untilMs), gap: 0 });
const served = (fromMs: number, untilMs: number, gapMs = 0): Streak => ({
  served: true,
  ...span(fromMs, untilMs),
  gap: gapMs * MS,
});
const gap = (fromMs: number, untilMs: number, endedBy: Gap['endedBy'], ...failures: Streak[]): Gap => ({
  ...span(fromMs, untilMs),
  failures,
  endedBy,
});

it('a member runs while it is up and neither paused, leaving nor being killed', () => {
  const faults = [{ id: 'k', type: 'kill', targets: ['n3'], restart: 'never', atMs: 4000, untilMs: 9000 }] as const;
  const history = new TestHistory({ channels: [], faults });
  history
    .member('n1', 0, 'pause')
    .member('n1', 1000, 'resume')
    .member('n1', 2000, 'pause')
    .member('n1', 3000, 'resume');
  history.member('n1', 5000, 'crash').up('n1', 6000, 1, 2).member('n2', 3000, 'leave').member('n2', 3500, 'pause');
  const { facts, timeline } = history.fault(4000, 'k', 'kill', 'start').member('n3', 4500, 'crash').context();
  for (const line of history.lines) facts.line(line);
  expect(['n1', 'n2', 'n3', 'n9'].map((member) => runningIntervals(timeline, member, 8000 * MS))).toEqual([
    [interval(1000, 2000), interval(3000, 5000), interval(6000, 8000)],
    [interval(0, 3000)],
    [interval(0, 4000)],
    [],
  ]);
});

describe('gaps', () => {
  it('lie between successes and within streaks of them, and hold the failures since the last success', () => {
    const streaks = [served(100, 200, 30), failed(300, 400), failed(500, 600), served(700, 700), failed(800, 850)];
    expect(gapsOf(streaks, [interval(0, 900)], 900 * MS)).toEqual([
      gap(0, 100, 'success'),
      { ...gap(100, 200, 'success'), isServed: true },
      gap(200, 700, 'success', failed(300, 400), failed(500, 600)),
      gap(700, 900, 'end', failed(800, 850)),
    ]);
  });

  it('are split where the path was not watched', () => {
    const watched = [interval(50, 200), interval(300, 400), interval(500, 600), interval(600, 800)];
    expect(gapsOf([served(200, 200), served(600, 600)], watched, 900 * MS)).toEqual([
      gap(50, 200, 'success'),
      gap(300, 400, 'down'),
      gap(500, 600, 'success'),
      gap(600, 800, 'down'),
    ]);
  });

  it('end with the observation if the success comes later', () => {
    expect(gapsOf([served(950, 950)], [interval(0, 900)], 900 * MS)).toEqual([gap(0, 900, 'end')]);
  });
});

it.each<[string, Gap[], Outage]>([
  ['no failure', [gap(1000, 3000, 'end'), gap(4000, 4500, 'success')], { outageMs: 0, boundsMs: [0, 0] }],
  [
    'a longer gap without a failure',
    [gap(1000, 1500, 'success', failed(1100, 1400)), gap(2000, 9000, 'success')],
    { outageMs: 400, boundsMs: [300, 500], untilMs: 1500 },
  ],
  [
    'a success 250 ms after the last failure',
    [gap(1000, 3000, 'success', failed(1100, 2750))],
    { outageMs: 1900, boundsMs: [1650, 2000], untilMs: 3000 },
  ],
  [
    'a later success',
    [gap(1000, 3000, 'success', failed(1100, 2749))],
    { outageMs: 1649, boundsMs: [1649, 2000], untilMs: 2749 },
  ],
  [
    'a member that goes down',
    [gap(1000, 3000, 'down', failed(1100, 2900))],
    { outageMs: 1800, boundsMs: [1800, 2000], untilMs: 2900 },
  ],
  [
    'failures until the end',
    [gap(1000, 3000, 'end', failed(1100, 2900))],
    { outageMs: 1800, boundsMs: [1800, null], untilMs: 2900, lasts: true },
  ],
  [
    'a recovered outage, and a shorter one without a later success',
    [gap(1000, 3000, 'success', failed(1100, 2900)), gap(4000, 5000, 'end', failed(4100, 4200))],
    { outageMs: 1800, boundsMs: [1800, null], untilMs: 3000 },
  ],
  [
    'failures beyond the gap',
    [gap(1000, 3000, 'down', failed(500, 3500))],
    { outageMs: 2000, boundsMs: [2000, 2000], untilMs: 3000 },
  ],
  [
    'failures outside the gap',
    [gap(1000, 3000, 'end', failed(500, 999), failed(3000, 3500))],
    { outageMs: 0, boundsMs: [0, 2000] },
  ],
  [
    'a failure at the start of the gap',
    [gap(1000, 3000, 'end', failed(1000, 1000))],
    { outageMs: 0, boundsMs: [0, null], untilMs: 1000 },
  ],
  [
    'two streaks of equal length',
    [gap(1000, 3000, 'success', failed(1100, 1400), failed(2000, 2300))],
    { outageMs: 300, boundsMs: [300, 2000], untilMs: 1400 },
  ],
])('the longest outage with %s', (_, gaps, expected) => {
  const tally = new OutageTally<string>({ boundaries: [], causeOf: () => undefined }, new Stalls());
  for (const each of gaps) tally.add(each, 'n1');
  expect([tally.outage(), [...tally.causes]]).toEqual([expected, []]);
});

describe('an outage is divided among faults', () => {
  /** No fault until 1 s, `a` until 3 s, `b` until 4 s, and then `c`. */
  function tallyOf(only: Gap) {
    const causeOf = (time: number) => [undefined, 'a', 'a', 'b', 'c'][Math.floor(time / 1e9)];
    const tally = new OutageTally<string>({ boundaries: [1e9, 2e9, 3e9, 4e9], causeOf }, new Stalls());
    tally.add(only, 'n1');
    return Object.fromEntries([...tally.causes].map((cause) => [cause, tally.outage(cause)]));
  }

  it('where the cause changes, and only its last part lasts', () => {
    expect(tallyOf(gap(500, 4000, 'end', failed(600, 4000)))).toEqual({
      a: { outageMs: 2000, boundsMs: [2000, 2000], untilMs: 3000 },
      b: { outageMs: 1000, boundsMs: [1000, null], untilMs: 4000, lasts: true },
    });
  });

  it('from the start of its gap on', () => {
    expect(tallyOf(gap(3200, 4500, 'success', failed(3300, 3600)))).toEqual({
      b: { outageMs: 300, boundsMs: [300, 800], untilMs: 3600 },
      c: { outageMs: 0, boundsMs: [0, 500] },
    });
  });
});
