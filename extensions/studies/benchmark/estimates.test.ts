import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import type { BenchmarkRun } from './cells.ts';
import { countInterval, estimateOf, formatEstimate } from './estimates.ts';
import type { MeasureName } from './measures.ts';
import { FIGURES } from './run-figures.ts';
import { detecting, runWith } from './runs.testkit.ts';

const format = (name: MeasureName, runs: readonly BenchmarkRun[]): string | undefined => {
  const estimate = estimateOf(name, runs);
  return estimate && formatEstimate(estimate);
};
const detection = (...seconds: (number | null)[]) =>
  format(
    'all',
    seconds.map((each) => detecting(each)),
  );

it('gives the confidence interval of the median, or the range of a few runs', () => {
  expect(detection(1, 2, 3, 4, 5, 6, 7, 8, 9, 100)).toBe('5.5 s (2 to 9)');
  expect(detection(5.2, 5.6, 9)).toBe('5.6 s (5.2 to 9)');
  expect(detection(5.2)).toBe('5.2 s');
});

it('shows an event that never completed as a lower bound, even if the interval leaves that run out', () => {
  expect(detection(null, null, 6)).toBe('> 50 s (6 to > 50), 2 never');
  expect(detection(null, null)).toBe('> 50 s');
  expect(detection(1, 2, 3, 4, 5, 6, 7, 8, 9, null)).toBe('5.5 s (2 to 9), 1 never');
});

it('reports nothing for an unmeasured value, an outage without probes, or an overloaded host', () => {
  expect(format('lost', [runWith({})])).toBeUndefined();
  expect(format('writes', [runWith({ write_outage_ms: 30_900 })])).toBeUndefined();
  expect(format('writes', [runWith({ write_outage_ms: 2000, [FIGURES.outage]: 900 })])).toBe('0.9 s');
  expect(format('wrong', [runWith({ [FIGURES.falsePositives]: 3 }, { isOverloaded: true })])).toBeUndefined();
  expect(format('wrong', [runWith({ [FIGURES.falsePositives]: 3 })])).toBe('3');
});

it('tells how many view entries recovered, and when, if not all did', () => {
  const views = (alive: number, lastMs: number) =>
    runWith({
      'merge_ms.max': lastMs,
      [FIGURES.viewEntries]: 30,
      [FIGURES.aliveEntries]: alive,
      [FIGURES.lastAliveMs]: lastMs,
      [FIGURES.watchedMs]: 200_000,
    });
  expect(format('agree', [views(30, 1100)])).toBe('1.1 s');
  const listedAsLeft = runWith({ ...views(30, 47_600).figures, 'merge_ms.max': 3200 });
  expect(format('agree', [listedAsLeft])).toBe('47.6 s');
  expect(format('agree', [views(29, 1100)])).toBe('> 200 s');
  expect(format('recovered', [views(30, 1100), views(29, 12_000)])).toBe('59 of 60, by 12 s');
});

it('shows lost writes with the number that was checked', () => {
  const writes = (lost: number) => runWith({ [FIGURES.lostWrites]: lost, [FIGURES.checkedWrites]: 100 });
  expect(format('lost', [writes(0), writes(0)])).toBe('0 of 200');
  expect(format('lost', [writes(0), writes(3)])).toBe('3 of 200, in 1 run');
});

it.each([
  { events: 0.1, burst: 1 },
  { events: 0.5, burst: 1 },
  { events: 5, burst: 1 },
  { events: 1, burst: 4 },
])('covers the mean of $events events per run, each with up to $burst mistakes', ({ events, burst }) => {
  const random = split('counts', `${events}`);
  const gap = (): number => -Math.log(random.next());
  const count = (): number => {
    let mistakes = 0;
    for (let time = gap(); time < events; time += gap()) mistakes += 1 + random.int(burst);
    return mistakes;
  };
  const truth = (events * (1 + burst)) / 2;
  const intervals = Array.from({ length: 2000 }, () => countInterval(Array.from({ length: 10 }, count)) ?? [0, 0]);
  const covered = intervals.filter(([low, high]) => low <= truth && truth <= high).length;
  expect(covered / intervals.length).toBeGreaterThan(0.94);
});
