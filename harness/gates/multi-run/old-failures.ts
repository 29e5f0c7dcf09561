/**
 * Makes the old build the oracle for violations. A service often has a rare bug that `init` did not meet, and that would
 * otherwise fail whichever change happens to be tested when it shows.
 */
import { type Expectation, expectationLabel } from '../../model/results/expectation.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import { applyExpectations, expectableViolationsOf, expectationResults } from '../../slo/expectations.ts';

/** If both builds have a bug, its first so many occurrences are all on the new side in at most one gate of 64. */
export const DECISIVE_RUNS = 6;

type Runs = readonly Pick<RunVerdict, 'seed' | 'properties'>[];

const indexesWith = (failure: Omit<Expectation, 'reason'>, runs: Runs): number[] =>
  runs.flatMap((run, index) =>
    expectableViolationsOf(run).map(expectationLabel).includes(expectationLabel(failure)) ? index : [],
  );

function isFreeOf(failure: Expectation, run: Runs[number]): boolean {
  const { properties } = applyExpectations(run, [failure]);
  return expectationResults(properties, [failure]).every(({ checked, occurred }) => checked > occurred);
}

/** Returns the violations of the new build that the old one has in some runs. One that it always has is no rare bug. */
export function oldFailures(before: Runs, after: Runs): Expectation[] {
  const violations = new Map(after.flatMap(expectableViolationsOf).map((each) => [expectationLabel(each), each]));
  return [...violations.values()].flatMap(({ property, form }) => {
    const [first] = indexesWith({ property, form }, before);
    if (first === undefined) return [];
    const reason = `the old build has it too, as with seed ${before[first]?.seed} (acceptOldFailures)`;
    const failure = { property, form, reason };
    return before.some((run) => isFreeOf(failure, run)) ? failure : [];
  });
}

/** Returns the indexes of the new runs with an old failure, if they are at least twice as many. */
export function risingPairs(before: Runs, after: Runs): number[] {
  return oldFailures(before, after).flatMap((failure) => {
    const pairs = indexesWith(failure, after);
    return pairs.length >= 2 * indexesWith(failure, before).length ? pairs : [];
  });
}
