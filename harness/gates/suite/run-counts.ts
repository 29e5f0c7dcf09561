/** Decides with how many runs a scenario begins, unless the command names a number. */
import { checksIn, repeatsFault } from '../../model/plans/steps.ts';
import { victimsOf } from '../../plan/victims.ts';
import { borderlineModel, furtherClusters } from '../../slo/recoveries/confidence.ts';
import type { Slo } from '../../slo/slo-file.ts';
import type { Gate } from '../multi-run/gate.ts';
import type { Sides } from './rotate-victims.ts';

/** The pairs with which a gate can pass, and with which it can find a regression. */
export const REPEATED_PAIRS = { toPass: 4, toFail: 8 } as const;
const SINGLE_FAULT_PAIRS = 6;

/** Fewer runs would change what a threshold such as `in 9 of 10 runs` or `over all runs` allows. */
const needsAllRuns = ({ threshold: { runs = 0 } }: Slo): boolean => runs === 'pooled' || runs > 2 / 3;

/** `givenRuns` is the scenario's `runs`. */
export function runCountsOf(
  { before, after, runs, maxRuns }: Sides,
  givenRuns: number | undefined,
): Pick<Gate, 'runs' | 'minRuns' | 'maxRuns'> {
  const [plan, slos] = [after.planOf(1), after.target.slo?.slos ?? []];
  const needsAll = slos.some(needsAllRuns);
  if (repeatsFault(plan)) {
    const forSlos = slos.flatMap(({ threshold: { recoveries } }) =>
      recoveries === undefined
        ? []
        : Math.min(REPEATED_PAIRS.toFail, furtherClusters(borderlineModel(recoveries), checksIn(plan))),
    );
    if (before === undefined) return { runs: Math.max(runs, ...forSlos), maxRuns: Math.max(runs, ...forSlos) };
    const minRuns = needsAll ? runs : Math.max(REPEATED_PAIRS.toPass, givenRuns ?? 0, ...forSlos);
    const first = Math.max(REPEATED_PAIRS.toFail, minRuns);
    return { minRuns, runs: first, maxRuns };
  }
  // Simulated runs are cheap.
  if (before === undefined || after.target.cluster === 'sim') return { runs, maxRuns };
  // A variant needs two pairs to look worse, and each member must have been a victim.
  const isWhole = needsAll || givenRuns !== undefined || plan.variant !== undefined;
  const victims = victimsOf(plan).length === 0 ? 0 : plan.members.length;
  return { runs, maxRuns, minRuns: isWhole ? runs : Math.min(runs, Math.max(SINGLE_FAULT_PAIRS, victims)) };
}
