/** The runs of a series that were discarded and repeated, and whether the host accounts for them. */
import { INJECTOR_LIMIT } from '../../nemesis/contract/injector.ts';
import { formatNumber, plural } from '../../util/format.ts';
import type { RunValues } from './run-values.ts';
import type { DiscardedRun } from './summary-schema.ts';

export type { DiscardedRun } from './summary-schema.ts';

interface Side {
  readonly runs: readonly (RunValues & {
    readonly isOverloaded?: true | undefined;
    readonly hasStall?: true | undefined;
  })[];
  readonly discarded?: readonly DiscardedRun[] | undefined;
}

/** A busy host gives a member less CPU time, not more. These allow for slower caches, and for catching up. */
const [MAX_CPU_FACTOR, MAX_EXTRA_CORES] = [1.5, 0.02];
/** A slow injector lets members send less, not more. This allows for retransmissions. */
const MAX_TRAFFIC_FACTOR = 1.5;
/** If stalls hit either side alike, this many all hit the new one in one gate of eight. */
const ONE_SIDED_RUNS = 3;

/** Returns a line for each discarded run that may be the service's fault. A series with one cannot pass. */
export function unexplainedDiscards({ runs, discarded = [] }: Side): string[] {
  return discarded.flatMap((one) => {
    const doubt = doubtAbout(one, runs[one.run - 1]);
    return doubt === undefined ? [] : `${one.directory}: ${doubt}`;
  });
}

/** The repetition had the same plan, so it is the control. */
function doubtAbout(
  { cause, reason, cpuCores = 0, bytesAtLimit = 0 }: DiscardedRun,
  repetition?: RunValues,
): string | undefined {
  if (cause === 'start') return reason;
  if (cause === 'stop') return 'a signal stopped a process of a member, while the rest of the host kept running';
  if (repetition && bytesAtLimit > MAX_TRAFFIC_FACTOR * (repetition.figures.bytes_per_member_second ?? 0))
    return `${INJECTOR_LIMIT}, and the members sent over ${MAX_TRAFFIC_FACTOR} times as much as when the run was repeated`;
  const usual = repetition?.figures.busiest_cpu_cores;
  if (usual === undefined || cpuCores <= MAX_CPU_FACTOR * usual + MAX_EXTRA_CORES) return undefined;
  return `a member used ${formatNumber(cpuCores)} cores, against ${formatNumber(usual)} when the run was repeated`;
}

/** Returns `2 runs were discarded and repeated (kept in discarded/): REASON`, or no line if none was. */
export function discardedLines({ discarded = [] }: Side): string[] {
  const count = plural(discarded.length, 'run was', 'runs were');
  return discarded.slice(0, 1).map(({ reason }) => `${count} discarded and repeated (kept in discarded/): ${reason}`);
}

export interface OneSidedDiscards {
  readonly text: string;
  /** Whether it keeps the comparison from passing. */
  readonly isBlocking: boolean;
}

/** Undefined unless exactly one side of a paired gate has discarded runs, and the old side's stalls do not match them. */
export function oneSidedDiscards(before: Side, after: Side): OneSidedDiscards | undefined {
  const [old = 0, next = 0] = [before, after].map(({ discarded = [] }) => discarded.length);
  if (old > 0 === next > 0) return undefined;
  // The old side has no SLOs that a stall could leave unknown, so it keeps runs that the new side would repeat.
  const oldStalled = before.runs.filter(({ isOverloaded, hasStall }) => isOverloaded || hasStall).length;
  if (next > 0 && oldStalled >= next) return undefined;
  return {
    text: `only the ${next > 0 ? 'new' : 'old'} build had runs discarded (${old + next})`,
    isBlocking: next >= ONE_SIDED_RUNS && oldStalled === 0,
  };
}
