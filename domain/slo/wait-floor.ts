/** How much of the difference in a time the host explains, if two sets of runs waited for a CPU unequally. */

import { median } from '../../util/statistics.ts';
import { specOfName } from '../facts/metrics/format-metric.ts';
import type { CpuWait } from '../model/verdict.ts';
import type { SelectedRuns } from './compared-runs.ts';
import { testShift } from './decision/shift-test.ts';
import { samplesOf } from './decision/signal.ts';
import type { SummarizedRun } from './summary.ts';

type Runs = readonly Pick<SummarizedRun, 'cpuWait'>[];

/** Both the member and its observer wait. */
const WAITING_PROCESSES = 2;
/**
 * The default interval at which views are polled. From a wait of a tenth of it, an event often slips to the next poll.
 */
const POLL_MS = 100;
const MS_PER_SECOND = 1000;

export const isTime = (name: string): boolean => specOfName(name)?.unit === 'ms' && !name.endsWith('_share');

/**
 * Returns by how many ms a time may be longer in `runs` than in `others` for the same build. It is 0 in the simulator.
 */
export function waitFloorMs(name: string, runs: Runs, others: Runs): number {
  if (!isTime(name)) return 0;
  const excess = (field: keyof CpuWait): number => {
    const typical = (side: Runs): number => median(side.map(({ cpuWait }) => cpuWait?.[field] ?? 0)) || 0;
    return Math.max(0, typical(runs) - typical(others));
  };
  // A median meets the wait of an average second, and a tail that of the worst.
  const waitMs = Math.max(MS_PER_SECOND * excess('fraction'), name.endsWith('.p50') ? 0 : excess('maxMs'));
  const missesPoll = !name.startsWith('operation_ms') && waitMs >= POLL_MS / 10;
  return WAITING_PROCESSES * waitMs + (missesPoll ? POLL_MS : 0);
}

const UNEQUAL_WAIT_P = 0.01;
/** Smaller fractions of CPU wait do not matter. */
const LEAST_WAIT = 0.005;

/**
 * Whether pairs met the same noise. They did not if a gate reused one side's runs, and the host's load has changed
 * since.
 */
export function waitedAlike(selected: SelectedRuns): boolean {
  if (selected.pairs === 0) return false;
  const samples = samplesOf(selected, ({ cpuWait }) => [{ value: cpuWait?.fraction ?? 0 }]);
  const figure = { name: 'wait', doc: 'CPU wait', least: LEAST_WAIT };
  const { higherP, lowerP } = testShift({ ...samples, figure, test: 'typical' }, selected.pairs);
  return Math.min(higherP, lowerP) > UNEQUAL_WAIT_P;
}
