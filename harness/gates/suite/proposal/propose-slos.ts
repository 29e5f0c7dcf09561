/**
 * Derives thresholds from measured runs, such that the same build meets them and one that is three times slower does
 * not.
 */
import { formatMetric, formatReading, specOfName } from '../../../facts/metrics/format-metric.ts';
import type { Plan } from '../../../model/plan.ts';
import { type Measurements, type Reading, readMetric } from '../../../model/results/measurements.ts';
import { median } from '../../../slo/rank-tests.ts';
import { plural } from '../../../util/format.ts';
import { TIGHT_MS } from '../../runner/arm.ts';

/** Fewer runs say nothing about the spread. */
export const MIN_RUNS = 3;
const MEDIAN_HEADROOM = 2;
/** Above the slowest run. A few runs say little about the tail, so they need more. */
const tailHeadroom = (runs: number): number => Math.max(1.25, 1 + 3 / runs);
/** What a busier host adds to a time, through scheduling and slower polls. */
const HOST_DELAY_MS = 150;
/** Recovery is polled, and includes the start of a process. */
const MIN_RECOVERY_MS = 2000;
/**
 * Bounds that are this much more than a factor of two apart limit the gaps between observations, and not the recovery.
 */
const MAX_RESOLUTION_MS = 1000;

export interface Candidate {
  readonly name: string;
  /**
   * A `tail` depends on the slowest member or sample, and a `recovery` is a single event. Now and then either waits for
   * a retry or a full sync, which a few runs need not show.
   */
  readonly kind: 'typical' | 'tail' | 'recovery';
}

export interface ProposedSlo {
  readonly name: string;
  readonly threshold: string;
  readonly comment: string;
}

export interface OmittedSlo {
  readonly name: string;
  readonly reason: string;
}

const STEADY: readonly Candidate[] = [
  { name: 'write_all_ms.p50', kind: 'tail' },
  { name: 'write_all_ms.p90', kind: 'tail' },
  { name: 'delivery_ms.p50', kind: 'typical' },
  { name: 'broadcast_all_ms.p50', kind: 'tail' },
  { name: 'operation_ms.p50', kind: 'typical' },
];
const DETECTION: Candidate = { name: 'detection_ms.p50', kind: 'typical' };
const RECOVERY: readonly Candidate[] = [
  { name: 'write_outage_ms', kind: 'recovery' },
  // Without data, only this shows how fast news spreads.
  { name: 'return_ms.p50', kind: 'tail' },
  { name: 'merge_ms.max', kind: 'recovery' },
  { name: 'convergence_ms.max', kind: 'recovery' },
];

/** Under a fault, propagation mostly tells how long the fault lasted. A quick restart is detected only by chance. */
export function candidatesFor({ faults }: Pick<Plan, 'faults'>): Candidate[] {
  return [
    ...(faults.some(({ type }) => type === 'kill' || type === 'host-failure') ? [DETECTION] : []),
    ...(faults.every(({ type }) => type.startsWith('clock-')) ? STEADY : RECOVERY),
    { name: 'bytes_per_member_second', kind: 'typical' },
  ];
}

/** Undefined if the runs do not have the metric. */
export function proposeSlo(
  { name, kind }: Candidate,
  runs: readonly Measurements[],
  isSimulated: boolean,
): ProposedSlo | OmittedSlo | undefined {
  const readings = runs.flatMap((run) => readMetric(run, name) ?? []);
  if (readings.length === 0) return undefined;
  const ofAll = `of ${plural(runs.length, 'run')}`;
  if (readings.length < runs.length) return { name, reason: `it was measured in only ${readings.length} ${ofAll}` };
  const never = readings.filter(({ high }) => !Number.isFinite(high)).length;
  if (never > 0) return { name, reason: `it never completed in ${never} ${ofAll}` };

  const isRecovery = kind === 'recovery';
  if (isRecovery && median(readings.map(({ low, high }) => high - 2 * low)) > MAX_RESOLUTION_MS)
    return {
      name,
      reason: `each run gives only wide bounds for it (${rangeOf(name, readings)})`,
    };

  const isTime = specOfName(name)?.unit === 'ms';
  const typical = median(readings.map(({ low, high }) => (low + high) / 2));
  const [highest = 0, second = highest] = readings.map(({ high }) => high).sort((a, b) => b - a);
  const resolution = median(readings.map(({ low, high }) => high - low));
  const floor = isRecovery
    ? MIN_RECOVERY_MS
    : isSimulated && kind === 'typical'
      ? 0
      : Math.max(TIGHT_MS + 1, typical + resolution + HOST_DELAY_MS);
  // One slow run must not loosen a threshold so much that a slower build meets it.
  const tail = isRecovery || runs.length < 2 * MIN_RUNS ? highest : second;
  const limit = roundUp(Math.max(MEDIAN_HEADROOM * typical, tailHeadroom(runs.length) * tail, isTime ? floor : 0));
  if (limit === 0) return undefined;
  const [unit, thousand] = isTime ? ['ms', 's'] : [' B/s', ' kB/s'];
  return {
    name,
    threshold: `< ${limit < 1000 ? limit + unit : limit / 1000 + thousand} in 2 of 3 runs`,
    comment: `measured ${rangeOf(name, readings)} in ${plural(runs.length, 'run')}; ${headroomOf(name, limit, typical)}`,
  };
}

/** Keeps two significant digits. */
function roundUp(value: number): number {
  const step = 10 ** Math.max(0, Math.floor(Math.log10(value)) - 1);
  return Math.ceil(value / step) * step;
}

const rangeOf = (name: string, readings: readonly Reading[]): string =>
  formatReading(name, {
    low: Math.min(...readings.map(({ low }) => low)),
    high: Math.max(...readings.map(({ high }) => high)),
  });

const headroomOf = (name: string, limit: number, typical: number): string =>
  limit > 10 * typical
    ? `${formatMetric(name, limit - typical)} above the median`
    : `${(limit / typical).toFixed(1)} times the median`;
