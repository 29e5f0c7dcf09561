/** What several runs found together. */

import { EXIT } from '../../util/exit-codes.ts';
import { exitCodeFor } from '../model/results/exit-code.ts';
import { unexplainedDiscards } from './discarded-runs.ts';
import { completedRuns } from './interrupted-runs.ts';
import { UNKNOWN_RUNS } from './slo-file.ts';
import type { Summary } from './summary.ts';

type JudgedRuns = Pick<Summary, 'runs' | 'slos' | 'discarded' | 'gate'>;

/** Whether `unknown_runs` or the gate allows for the runs whose verdict is unknown. */
export function toleratesUnknownRuns({ runs, slos = [], gate }: JudgedRuns): boolean {
  return (
    (gate?.toleratesUnknown === true ||
      slos.some(({ metric, status }) => metric === UNKNOWN_RUNS.name && status === 'met')) &&
    runs.some(({ verdict }) => verdict !== 'unknown')
  );
}

export function exitCodeOfRuns(summary: JudgedRuns): number {
  const { runs, slos = [] } = summary;
  const allowance = slos.find(({ metric }) => metric === UNKNOWN_RUNS.name);
  const metricSlos = slos.filter((slo) => slo !== allowance);
  const statuses = metricSlos.filter((slo) => slo.runs > 0).map(({ status }) => status);
  // The summary of a single run does not list the SLOs: only its exit code tells of them.
  const isTolerated = ({ verdict, exitCode }: JudgedRuns['runs'][number]): boolean =>
    verdict === 'unknown' && exitCode === EXIT.unknown && toleratesUnknownRuns(summary);
  const completed = completedRuns(runs);
  const ownCodes = slos.length === 0 ? completed.flatMap((run) => (isTolerated(run) ? [] : run.exitCode)) : [];
  return exitCodeFor({
    invalid: runs.some(({ verdict }) => verdict === 'invalid'),
    failed: statuses.includes('missed') || ownCodes.some((code) => code === EXIT.slo),
    unknown:
      (completed.length === 0 && runs.length > 0) ||
      (completed.some(({ verdict }) => verdict !== 'valid') && !toleratesUnknownRuns(summary)) ||
      statuses.includes('unknown') ||
      summary.gate?.shortfall !== undefined ||
      unexplainedDiscards(summary).length > 0 ||
      allowance?.status === 'missed' ||
      (metricSlos.length > 0 && statuses.length === 0) ||
      ownCodes.some((code) => code === EXIT.unknown || code === EXIT.interrupted),
  });
}
