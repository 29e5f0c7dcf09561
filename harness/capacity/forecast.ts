/** Forecasts what a run would take of the host, from the two largest clusters that have run. */
import { readMetric } from '../../domain/model/results/measurements.ts';
import type { MeasuredRun } from './measured-run.ts';
import type { RunSpec } from './run-spec.ts';

export interface Resources {
  readonly cores: number;
  readonly memoryBytes: number;
}

export interface Needs extends Resources {
  readonly runMs: number;
  /** The part of the cores that a lower rate would not save. */
  readonly idleCores: number;
  /** The fraction of the time for which members would wait for this host's cores. */
  readonly waitFraction: number;
}

export interface TimedRun extends MeasuredRun {
  /** From the start of the cluster to the end of the analysis. */
  readonly elapsedMs: number;
}

export const coresOf = (run: MeasuredRun): number => run.spec.members * (readMetric(run, 'cpu_cores')?.value ?? 0);
const idleCoresOf = (run: MeasuredRun): number =>
  Math.min(coresOf(run), run.spec.members * (run.idle?.cpu_cores ?? Infinity));
const memoryOf = (run: MeasuredRun): number => run.spec.members * (readMetric(run, 'memory_bytes')?.value ?? 0);

/** The forecast is for the rate of the last of `runs`, whose sizes ascend. */
export function forecast(runs: readonly TimedRun[], spec: RunSpec, plannedMs: (spec: RunSpec) => number): Needs {
  const last = runs.at(-1);
  if (last === undefined) return { cores: 0, idleCores: 0, memoryBytes: 0, runMs: plannedMs(spec), waitFraction: 0 };
  // A change of the rate would look like growth, so the two sizes have the same.
  const smallerThan = ({ spec: { members, ratePerSecond } }: TimedRun) =>
    runs.findLast((each) => each.spec.members < members && each.spec.ratePerSecond === ratePerSecond);
  const larger = runs.findLast(smallerThan);
  const smaller = larger && smallerThan(larger);
  const ratio = spec.members / last.spec.members;
  // The whole cluster's cost is between linear, with a bounded fanout, and quadratic, in a full mesh.
  const grown = (of: (run: TimedRun) => number, minPower = 1, maxPower = 2): number => {
    const power = smaller && Math.log(of(larger) / of(smaller)) / Math.log(larger.spec.members / smaller.spec.members);
    return of(last) * ratio ** (ratio < 1 ? 1 : Math.min(maxPower, Math.max(minPower, power || 1)));
  };
  // One start that waited for a full-state sync must not rule out every larger size.
  const overheadMs = grown((run) => Math.max(0, run.elapsedMs - plannedMs(run.spec)), 1, 1.5);
  // Members that a message wakes queue behind each other, so each one's wait grows with their number.
  const waitFraction = (last.sharedCores?.waitFraction ?? 0) * ratio;
  const idleCores = grown(idleCoresOf);
  // The members of a sharded service share the operations.
  const cores = idleCores + grown((run) => coresOf(run) - idleCoresOf(run), 0.5);
  return { cores, idleCores, memoryBytes: grown(memoryOf), runMs: plannedMs(spec) + overheadMs, waitFraction };
}
