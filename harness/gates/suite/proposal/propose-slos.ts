/**
 * Derives thresholds from measured runs, such that the same build meets them and one that is three times slower does
 * not.
 */

import { CPU, MEMORY } from '../../../../domain/facts/metrics/declarations/resources.ts';
import { formatReading, specOfName } from '../../../../domain/facts/metrics/format-metric.ts';
import { nominalTimes, type Plan } from '../../../../domain/model/plan.ts';
import { type Measurements, type Reading, readMetric } from '../../../../domain/model/results/measurements.ts';
import { HOST_SPEED_FACTOR } from '../../../../domain/slo/compare.ts';
import type { Bounds } from '../../../../impl/protocol.ts';
import { plural } from '../../../../util/format.ts';
import { median } from '../../../../util/statistics.ts';
import { TIGHT_MS } from '../../runner/arm.ts';

/** Fewer runs say nothing about the spread. */
export const MIN_RUNS = 3;
const MEDIAN_HEADROOM = 2;
/** Above the slowest run. A few runs say little about the tail, so they need more. */
const tailHeadroom = (runs: number): number => Math.max(1.25, 1 + 3 / runs);
/** What a busier host adds to a time, through scheduling and slower polls. */
const HOST_DELAY_MS = 150;
/** Recovery is polled, and includes the start of a process. */
export const MIN_RECOVERY_MS = 2000;
/**
 * Bounds that are this much more than a factor of two apart limit the gaps between observations, and not the recovery.
 */
const MAX_RESOLUTION_MS = 1000;

/** A resource gets this many times the smallest change that a comparison counts, at least. */
const RESOURCE_SLACK = 4;
/** A runtime that is still warming up can grow by this fraction of its memory in a second. */
const WARM_UP_GROWTH = 0.01;

export interface Candidate {
  readonly name: string;
  /**
   * A `tail` depends on the slowest member or sample, and a `recovery` is a single event. Now and then either waits for
   * a retry or a full sync, which a few runs need not show.
   */
  readonly kind: 'typical' | 'tail' | 'recovery' | 'resource';
  readonly bound?: keyof Bounds;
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

const resources = (...names: string[]): Candidate[] => names.map((name) => ({ name, kind: 'resource' }));

export const CANDIDATES = {
  steady: [
    { name: 'write_all_ms.p50', kind: 'tail' },
    { name: 'delivery_ms.p50', kind: 'typical' },
    { name: 'operation_ms.p50', kind: 'typical' },
    { name: 'bytes_per_member_second', kind: 'typical' },
    // The number of open files depends on the host: an event loop for each core has several.
    ...resources(CPU.name, MEMORY.level.name, MEMORY.growth.name, 'open_files_growth_per_second'),
  ],
  partition: [{ name: 'convergence_ms.max', kind: 'recovery', bound: 'convergenceMs' }],
  crash: [
    { name: 'detection_ms.p50', kind: 'typical', bound: 'detectionMs' },
    { name: 'return_ms.p50', kind: 'recovery', bound: 'convergenceMs' },
  ],
} satisfies Record<string, readonly Candidate[]>;

const BURST = { minValueBytes: 50_000, maxMs: 5000 };

/** Returns which SLOs suit a scenario, if any do. */
export function kindOfScenario(plan: Plan): keyof typeof CANDIDATES | undefined {
  const { faults, channels, variant } = plan;
  const has = (...types: string[]): boolean => faults.some(({ type }) => types.includes(type));
  // The times and costs of a burst mostly tell how many writes its seed drew, and when TCP retransmitted them.
  const isBurst =
    channels.some(({ messageBytes = 0 }) => messageBytes >= BURST.minValueBytes) &&
    nominalTimes(plan).healAtMs <= BURST.maxMs;
  // A few runs that differ by design say little about the next one.
  if (isBurst || variant !== undefined || has('tcp-fault')) return undefined;
  if (has('kill', 'host-failure')) return 'crash';
  if (has('partition')) return 'partition';
  return faults.length === 0 ? 'steady' : undefined;
}

/** Undefined if the runs do not have the metric. */
export function proposeSlo(
  { name, kind, bound }: Candidate,
  runs: readonly Measurements[],
  isSimulated: boolean,
  bounds: Bounds = {},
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
  const least = kind === 'resource' ? resourceFloor(name, typical, runs) : isTime ? floor : 0;
  const needed = Math.max(MEDIAN_HEADROOM * typical, tailHeadroom(runs.length) * tail, least);
  if (needed === 0) return undefined;
  const limit = Math.min(
    (bound && bounds[bound]) ?? Infinity,
    roundUp(kind === 'resource' ? needed : Math.ceil(needed)),
  );
  const text = isTime ? timeText(limit) : valueText(name, limit).replaceAll(',', '');
  return {
    name,
    threshold: `< ${text} in 2 of 3 runs`,
    comment: `measured ${rangeOf(name, readings)} in ${plural(runs.length, 'run')}; ${headroomOf(name, limit, typical)}`,
  };
}

/** The threshold must also hold on another host, which has another speed, and by which a runtime sizes its heap. */
function resourceFloor(name: string, typical: number, runs: readonly Measurements[]): number {
  const memory =
    name === MEMORY.growth.name ? median(runs.map((run) => readMetric(run, MEMORY.level.name)?.high ?? 0)) : 0;
  const slack = Math.max(RESOURCE_SLACK * (specOfName(name)?.compared?.[0]?.least ?? 0), WARM_UP_GROWTH * memory);
  return Math.max(HOST_SPEED_FACTOR * typical, typical + slack);
}

/** Keeps two significant digits. */
export function roundUp(value: number): number {
  const step = 10 ** (Math.floor(Math.log10(value)) - 1);
  return Number((Math.ceil(value / step - 1e-9) * step).toPrecision(2));
}

const valueText = (name: string, value: number): string => formatReading(name, { low: value, high: value });

export const timeText = (ms: number): string => (ms < 1000 ? `${Math.floor(ms)}ms` : `${Math.floor(ms) / 1000}s`);

export const rangeOf = (name: string, readings: readonly Pick<Reading, 'low' | 'high'>[]): string =>
  formatReading(name, {
    low: Math.min(...readings.map(({ low }) => low)),
    high: Math.max(...readings.map(({ high }) => high)),
  });

const headroomOf = (name: string, limit: number, typical: number): string =>
  limit > 10 * typical
    ? `${valueText(name, limit - typical)} above the median`
    : `${(limit / typical).toFixed(1)} times the median`;
