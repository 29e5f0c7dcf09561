/** Finds the shapes of fault after which a metric looks worse. One shape of five hardly moves the overall value. */
import { meanOf } from '../../util/statistics.ts';
import { meansByPair, testRise } from './cluster-means.ts';
import type { MetricSamples, Sample } from './samples.ts';

/** A shape asks for more runs from this ratio of geometric means, which is a little less than halfway to a doubling. */
const MIN_RISE = Math.log(1.35);
const SUSPECTED_P = 0.02;
/** Two pairs, as a variant has at first, give even a clear rise a high p-value. */
const TWO_PAIRS_P = 0.1;

export interface WorseShape {
  readonly samples: readonly Sample[];
  /** The p-value that it rose against the other shapes. It is 1 if these may just as well have become faster. */
  readonly relativeP: number;
}

export function worseShapes({ shapes, figure }: MetricSamples): WorseShape[] {
  if (shapes.length < 2) return [];
  const centred = shapes.map((samples) => {
    const logs = samples.map(({ value }) => Math.log(value + figure.least));
    const mean = meanOf(logs);
    return samples.map((sample, index) => ({ ...sample, value: (logs[index] ?? 0) - mean }));
  });
  return shapes.flatMap((samples, index) => {
    const [own = [], others] = [centred[index], centred.toSpliced(index, 1).flat()];
    // Against the other shapes of the same cluster, it does not matter that some clusters are slower.
    const usual = [meansByPair(others, 0), meansByPair(others, 1)] as const;
    const relative = own.map((each) => ({ ...each, value: each.value - (usual[each.side].get(each.pair) ?? 0) }));
    const level = meansByPair(own, 1).size === 2 ? TWO_PAIRS_P : SUSPECTED_P;
    const tests = [testRise(own), testRise(relative)] as const;
    const [alone, againstOthers] = tests.map(({ rise, p }) => rise >= MIN_RISE && p <= level);
    if (tests.some(({ rise }) => rise <= 0) || !(alone || againstOthers)) return [];
    return { samples, relativeP: alone && againstOthers ? tests[1].p : 1 };
  });
}
