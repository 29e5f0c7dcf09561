/**
 * Makes the old build the oracle for violations. A service often has a rare bug that `init` did not meet, and that would
 * otherwise fail whichever change happens to be tested when it shows.
 */
import { type Expectation, expectationLabel } from '../../model/results/expectation.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import { expectableViolationsOf } from '../../slo/expectations.ts';

/** If both builds have a bug, its first so many occurrences are all on the new side in at most one gate of 64. */
export const DECISIVE_RUNS = 6;

type Runs = readonly Pick<RunVerdict, 'seed' | 'properties'>[];

/** Returns the violations of the new build that the old one has in some runs. One that it always has is no rare bug. */
export function oldFailures(before: Runs, after: Runs): Expectation[] {
  const violations = new Map(after.flatMap(expectableViolationsOf).map((each) => [expectationLabel(each), each]));
  return [...violations].flatMap(([label, { property, form }]) => {
    const old = before.filter((run) => expectableViolationsOf(run).map(expectationLabel).includes(label));
    if (old[0] === undefined || old.length === before.length) return [];
    return { property, form, reason: `the old build has it too, as with seed ${old[0].seed} (acceptOldFailures)` };
  });
}
