/**
 * The test of non-inferiority: a doubling is excluded if half of the new build's values rank below the old build's.
 * Ranks are taken within each shape (van Elteren), since times that wait for a timer have several modes.
 */
import { groupBy } from '../../../impl/primitives/entries.ts';
import { median } from '../../util/statistics.ts';
import type { Look } from '../looks.ts';
import { testRise, type Value } from './cluster-means.ts';
import { type MetricSamples, ofSide, type Sample } from './samples.ts';

/**
 * `open`: the runs do not exclude it. `likely`: they also fit it better than no change. `negligible`: the new values
 * are so small that a doubling would be below the metric's smallest change. `untested`: the event often never completed
 * in the old build, or only one build has it.
 */
export type Doubling = 'excluded' | 'negligible' | 'untested' | 'open' | 'likely';

/** A doubling seldom gets to the last look without being found, so that look can have the higher level. */
const LEVELS = { earlier: 0.01, last: 0.05, likely: 0.025 };

/** Returns ranks between 0 and 1, after the new build's values are divided by `factor`. */
function ranksOf(samples: readonly Sample[], factor: number): Value[] {
  const ties = groupBy(samples, ({ side, value, isCensored }) => (isCensored ? Infinity : value / factor ** side));
  let below = 0;
  return [...ties]
    .sort(([a], [b]) => a - b)
    .flatMap(([, equal]) => {
      below += equal.length;
      return equal.map((sample) => ({ ...sample, value: (below - equal.length / 2) / samples.length }));
    });
}

export function testDoubling({ figure, shapes }: MetricSamples, look: Look): Doubling {
  if (shapes.length === 0) return 'untested';
  const relevant = shapes.filter((all) => median(ofSide(all, 1).map(({ value }) => value)) > 2 * figure.least);
  if (relevant.length === 0) return 'negligible';
  const test = (factor: number, sign: 1 | -1) =>
    testRise(
      relevant.flatMap((all) => ranksOf(all, factor)).map((rank) => ({ ...rank, value: sign * rank.value })),
      !look.isRepeated,
    );
  const [below, above] = [test(2, -1), test(1, 1)];
  const isLikely = above.rise > below.rise && above.p <= LEVELS.likely;
  if (below.p <= LEVELS[look.next === undefined && !isLikely ? 'last' : 'earlier']) return 'excluded';
  return isLikely ? 'likely' : 'open';
}
