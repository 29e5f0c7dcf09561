/** Lets the gate of a scenario stop before its first look, unless the user asked for a number of runs. */
import type { Slo } from '../../slo/slo-file.ts';
import type { Gate } from '../multi-run/gate.ts';
import type { Sides } from './rotate-victims.ts';
import type { Scenario } from './suite.ts';

const MIN_RUNS = 6;
/** Fault times are stratified by the run's number. Each prefix of this order is spread over the ten strata. */
const ORDER = [1, 8, 5, 2, 9, 6, 3, 10, 7, 4];

/** Fewer runs would change what a threshold such as `in 9 of 10 runs` or `over all runs` allows. */
const needsAllRuns = ({ threshold: { runs = 0 } }: Slo): boolean => runs === 'pooled' || runs > 2 / 3;

export function withEarlyStop<Planned extends Sides & { readonly scenario: Scenario; readonly runs: number }>(
  planned: Planned,
): Planned & Pick<Gate, 'minRuns' | 'stopsAtViolation'> {
  const { before, after, scenario } = planned;
  const { cluster, slo } = after.target;
  // Simulated runs are cheap.
  if (before === undefined || cluster === 'sim') return planned;
  const stopping = { ...planned, stopsAtViolation: true };
  // A variant needs two pairs to look worse.
  if (scenario.options.runs !== undefined || after.planOf(1).variant !== undefined || slo?.slos.some(needsAllRuns))
    return { ...stopping, minRuns: planned.runs };
  const reorder = (side: Sides['after']) => ({ ...side, planOf: (run: number) => side.planOf(ORDER[run - 1] ?? run) });
  return { ...stopping, before: reorder(before), after: reorder(after), minRuns: MIN_RUNS };
}
