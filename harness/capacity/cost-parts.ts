/** The two parts of a cost, from which a planner can work out any rate. */
import { formatDuration } from '../../util/format.ts';
import { exact, markOf } from './cells.ts';
import { type CapacityEstimate, CPU, type Estimates, MEAN } from './estimates.ts';
import { dataWorkloads } from './load.ts';

export interface CostParts {
  /** What one member uses without load, in the metric's unit. */
  readonly idle: number;
  /** What one operation costs all members together: bytes, or seconds of CPU. */
  readonly perOperation: number;
}

/** Undefined unless the metric is a mean of all members, and was measured with and without load. */
export function costPartsOf(
  { load, capacity }: Estimates,
  { members, figure, value, idle }: Pick<CapacityEstimate, 'members' | 'figure' | 'value' | 'idle'>,
): CostParts | undefined {
  if (idle === undefined || load.ratePerSecond === undefined || figure.startsWith('busiest_')) return undefined;
  const workloads = dataWorkloads(capacity.runs[0]?.plan.workloads.map(({ name }) => name)).length;
  const own = Math.min(idle, value);
  return { idle: own, perOperation: (members * (value - own)) / (workloads * load.ratePerSecond) };
}

/** Returns `an idle member sends 30 B/s; one operation costs the whole cluster 760 B`, if that is known. */
export function costPartsText(estimates: Estimates, members: number): string[] {
  const [sent, cpu] = [MEAN.sent, CPU].map((figure) => {
    const estimate = estimates.valueAt(members, figure);
    const parts = estimate && costPartsOf(estimates, estimate);
    return estimate && parts && { ...parts, mark: markOf(estimate) };
  });
  if (sent === undefined) return [];
  const idle = `sends ${sent.mark}${exact(MEAN.sent, sent.idle)}${cpu ? ` and uses ${cpu.mark}${exact(CPU, cpu.idle)}` : ''}`;
  const bytes = sent.mark + exact('memory_bytes', sent.perOperation);
  const time = cpu ? ` and ${cpu.mark}${formatDuration(1000 * cpu.perOperation)} of CPU` : '';
  return [`an idle member ${idle}; one operation costs the whole cluster ${bytes}${time}`];
}
