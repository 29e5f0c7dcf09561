/** Aggregates runs of several sizes and seeds into a row per metric, scope and size, with the theoretical value. */

import type { Plan } from '../../domain/model/plan.ts';
import { groupScope } from '../../domain/model/plans/groups.ts';
import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { type ExpectationResult, sumExpectationResults } from '../../domain/model/results/expectation.ts';
import {
  type Measurements,
  type Reading,
  readMetric,
  type Statistic,
  splitStatistic,
} from '../../domain/model/results/measurements.ts';
import type { PropertyResult } from '../../domain/model/verdict.ts';
import { meanOf, median } from '../../util/statistics.ts';

export interface LoadLimit {
  readonly by: 'service' | 'uplink' | 'host' | 'hearsay';
  readonly reason: string;
  readonly carriedPerSecond?: number | undefined;
}

export interface CapacityRun extends Measurements {
  /** The bandwidth and the CPU of the idle phase, by metric name, if the run has one. */
  readonly idle?: Readonly<Record<string, number>> | undefined;
  /** The number of keys that clients wrote, if it was counted. */
  readonly writtenKeys?: number | undefined;
  /** Where a system ran. */
  readonly cluster?: string;
  readonly seed: string;
  /** Set if the steady state did not carry its load. */
  readonly limit?: LoadLimit | undefined;
  readonly plan: Pick<Plan, 'members' | 'groups' | 'channels' | 'workloads'>;
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  readonly properties?: readonly PropertyResult[] | undefined;
  /** Undefined if the run is not stored. */
  readonly directory?: string | undefined;
  readonly expectations?: readonly ExpectationResult[] | undefined;
  readonly caveats?: readonly string[] | undefined;
  /**
   * Further runs of this seed with one crash each. If present, each is a sample of failure detection in place of this
   * run.
   */
  readonly crashes?: readonly Measurements[] | undefined;
}

/** A short run of a larger cluster that starts formed. It measures either peaks or means. */
export type PreformedRun = Measurements & { readonly members: number };

/** Where a number comes from: a real cluster, a simulation of that size, or a fit to smaller sizes. */
export type Basis = 'measured' | 'simulated' | 'extrapolated';

/** The scope of each phase of a run. */
export const PHASE_SCOPES = {
  steady: 'during:steady',
  crash: 'during:kill',
  restart: 'after:kill',
  bootstrap: 'during:bootstrap',
} as const;
export type Phase = keyof typeof PHASE_SCOPES;

/** The peak is the highest of these phases. Bootstrap is left out, since a cluster in production grows gradually. */
export const PEAK_EVENTS = ['steady', 'crash', 'restart'] as const satisfies readonly Phase[];
export type PeakEvent = (typeof PEAK_EVENTS)[number];

export interface MetricAtSize {
  readonly members: number;
  /** A protocol, a workload or a group; empty for the whole run. */
  readonly scope: string;
  /** A metric key, such as `delivery_ms.p99` or `bytes_per_member_second`. */
  readonly figure: string;
}

/** The theoretical value of one metric at one cluster size. */
export interface Expectation extends MetricAtSize {
  /** In the metric's unit. */
  readonly value: number;
}

export const ROW_STATISTICS = ['median', 'min', 'max'] as const;
export type RowStatistic = (typeof ROW_STATISTICS)[number];

export const isCensored = ({ censored }: Pick<CapacityRow, 'censored'>, statistic: RowStatistic): boolean =>
  censored?.includes(statistic) === true;

export interface CapacityRow extends MetricAtSize {
  readonly unit: string;
  readonly basis: Exclude<Basis, 'extrapolated'>;
  /** The number of runs that measured the metric. */
  readonly runs: number;
  /** One value per run. */
  readonly values: readonly number[];
  readonly median: number;
  /** The range of the runs, including the bounds of values that are not exact. */
  readonly min: number;
  readonly max: number;
  readonly mean: number;
  /**
   * The statistics that are only lower bounds, because the event never completed in some runs. Undefined if there are
   * none.
   */
  readonly censored?: readonly RowStatistic[];
  /** The mean of the runs' idle phases. Only bandwidth and CPU have it. */
  readonly idle?: number;
  /** The theoretical value, or null if there is no closed form. */
  readonly expected: number | null;
}

export interface CapacitySize {
  readonly members: number;
  readonly runs: number;
  readonly valid: number;
  readonly invalid: number;
  readonly unknown: number;
  /** Planned operations per second over all members, by `protocol/workload`. Rates may differ between sizes. */
  readonly rates: { readonly [workload: string]: number };
  /** The median of the runs' peak bytes per second after bootstrap. Undefined if no run measured it. */
  readonly peakAfterBootstrap?: number;
}

/** `value` is the mean of `values`, which has one per run. */
export interface SentAtSize {
  readonly members: number;
  readonly value: number;
  readonly values: readonly number[];
  readonly idle?: number;
}

export interface Capacity {
  /** What the rest was aggregated from. */
  readonly runs: readonly CapacityRun[];
  /** By size, smallest first. */
  readonly sizes: readonly CapacitySize[];
  /** Sorted by metric, then scope (whole run first), then size. */
  readonly rows: readonly CapacityRow[];
  /** Peaks and means beyond `sizes`, from short runs of clusters that start formed. No fit uses them. */
  readonly preformedRows: readonly CapacityRow[];
  /**
   * Bytes per member per second at each size, by message type such as `swim.ping`. Each type has its own scaling model.
   */
  readonly sent: ReadonlyMap<string, readonly SentAtSize[]>;
  /** The same, with headers. */
  readonly sentOnWire: ReadonlyMap<string, readonly SentAtSize[]>;
  /** Theoretical values, including sizes that were not simulated. */
  readonly theory: readonly Expectation[];
  /** How often each expected failure occurred. Undefined if there are none. */
  readonly expectations?: readonly ExpectationResult[] | undefined;
}

interface CapacityMetricSpec {
  readonly metric: string;
  readonly unit: string;
  /** Quantiles to show. Empty for a scalar metric. */
  readonly quantiles: readonly Statistic[];
  /** Whether the metric is split by the plan's protocols (`channel`) or workloads. */
  readonly scope: 'channel' | 'workload';
}

const LATENCY = { unit: 'ms', quantiles: ['p50', 'p99'] } as const;
const BANDWIDTH = { scope: 'channel', unit: 'bytes/s', quantiles: [] } as const;
const BANDWIDTH_VARIANTS = [
  'busiest_bytes_per_second',
  ...['wire_bytes', 'received_bytes', 'received_wire_bytes'].flatMap((count) => [
    `${count}_per_member_second`,
    `busiest_${count}_per_second`,
    `peak_${count}_per_second`,
  ]),
];

/** The payload that the mean member sends, divided by that of all broadcasts and writes. It needs a message size. */
export const COPIES = 'copies_per_message';
/** The mean number of members to which a member sends more than control traffic. */
export const PEERS = 'peers_per_member';

export const RESOURCES = { cpu_cores: 'cores', busiest_cpu_cores: 'cores', memory_bytes: 'bytes' } as const;

/** Whether the metric also has a value for each phase. */
const isByPhase = (metric: string): boolean =>
  metric in RESOURCES || /^(peak|delivery|broadcast|write|operation)_/.test(metric);

/** Returns the phase that a value belongs to. The peak of a whole run has none: it is the highest of several. */
export function phaseOf({ figure, scope }: Pick<MetricAtSize, 'figure' | 'scope'>): Phase | undefined {
  const named = (Object.keys(PHASE_SCOPES) as Phase[]).find((phase) => PHASE_SCOPES[phase] === scope);
  if (named !== undefined || /^(peak_|convergence_|false_|catch_up_)/.test(figure)) return named;
  return figure.startsWith('detection_') ? 'crash' : figure.startsWith('forming_') ? 'bootstrap' : 'steady';
}

/** In display order. */
const CAPACITY_METRICS: readonly CapacityMetricSpec[] = [
  { metric: 'detection_ms', scope: 'channel', unit: 'ms', quantiles: ['p50', 'p90', 'max'] },
  { metric: 'delivery_ms', scope: 'channel', ...LATENCY },
  { metric: 'broadcast_all_ms', scope: 'channel', ...LATENCY },
  { metric: 'write_all_ms', scope: 'workload', ...LATENCY },
  { metric: 'convergence_ms', scope: 'channel', ...LATENCY },
  { metric: 'operation_ms', scope: 'workload', ...LATENCY },
  { metric: 'bytes_per_member_second', ...BANDWIDTH },
  { metric: 'peak_bytes_per_second', ...BANDWIDTH },
  ...[...BANDWIDTH_VARIANTS, CROSS_REGION.bytes, CROSS_REGION.wireBytes].map((metric) => ({ metric, ...BANDWIDTH })),
  { metric: COPIES, scope: 'channel', unit: 'ratio', quantiles: [] },
  { metric: PEERS, scope: 'channel', unit: 'count', quantiles: [] },
  { metric: 'messages_per_member_second', scope: 'channel', unit: 'messages/s', quantiles: [] },
  ...Object.entries(RESOURCES).map(([metric, unit]) => ({ metric, unit, scope: 'channel', quantiles: [] }) as const),
  { metric: 'forming_ms', scope: 'channel', unit: 'ms', quantiles: [] },
  { metric: 'forming_bytes_per_member', scope: 'channel', unit: 'bytes', quantiles: [] },
  { metric: 'false_deaths_per_member_hour', scope: 'channel', unit: '1/h', quantiles: [] },
];

/**
 * Aggregates runs given in any order. A metric has no row for a size at which no run measured it. `wanted` names
 * further statistics of the same metrics, such as `detection_ms.p99`.
 */
export function aggregateCapacity(
  runs: readonly CapacityRun[],
  expectations: readonly Expectation[],
  wanted: readonly string[] = [],
  preformed: readonly PreformedRun[] = [],
): Capacity {
  const bySize = Map.groupBy(runs, (run) => run.plan.members.length);
  const sizes = [...bySize].sort(([a], [b]) => a - b);
  const expected = new Map(expectations.map((each) => [keyOf(each), each.value]));
  const systems = runs[0]?.plan.channels.filter(({ system }) => system === true) ?? [];
  const basis = systems.length > 0 && runs[0]?.cluster !== 'sim' ? 'measured' : 'simulated';
  const rows: CapacityRow[] = [];
  for (const { metric, unit, quantiles, scope: kind } of CAPACITY_METRICS) {
    const scopes = [
      '',
      ...new Set(runs.flatMap((run) => scopesOf(run.plan, kind))),
      ...systems.flatMap(({ name }) => [`${name}.udp`, `${name}.tcp`]),
      ...(runs[0]?.plan.groups?.map(({ name }) => groupScope(name)) ?? []),
      ...(isByPhase(metric) ? Object.values(PHASE_SCOPES) : []),
    ];
    const usual = quantiles.length === 0 ? [metric] : quantiles.map((quantile) => `${metric}.${quantile}`);
    const figures = new Set([...usual, ...wanted.filter((name) => splitStatistic(name).key === metric)]);
    const samplesOf = (run: CapacityRun) => (metric === 'detection_ms' && run.crashes) || run;
    const sampled = [
      ...sizes.map(([members, sizeRuns]) => [members, sizeRuns.flatMap(samplesOf)] as const),
      ...Map.groupBy(preformed, ({ members }) => members),
    ];
    for (const scope of scopes) {
      for (const figure of figures) {
        for (const [members, samples] of sampled) {
          const readings = samples.flatMap((run) => readMetric(run, scopedName(scope, figure)) ?? []);
          if (readings.length === 0) continue;
          const at = { members, scope, figure };
          const idle = idleOf(bySize.get(members) ?? [], scopedName(scope, figure));
          rows.push({ ...at, unit, basis, ...summarize(readings), ...idle, expected: expected.get(keyOf(at)) ?? null });
        }
      }
    }
  }
  const failures = sumExpectationResults(runs.flatMap((run) => run.expectations ?? []));
  return {
    runs,
    sizes: sizes.map(([members, sizeRuns]) => sizeOf(members, sizeRuns)),
    rows: rows.filter(({ members }) => bySize.has(members)),
    preformedRows: rows.filter(({ members }) => !bySize.has(members)),
    sent: bandwidthByMessageType(sizes, '/bytes_per_member_second'),
    sentOnWire: bandwidthByMessageType(sizes, '/wire_bytes_per_member_second'),
    theory: expectations,
    ...(failures.length > 0 && { expectations: failures }),
  };
}

export const scopedName = (scope: string, figure: string): string => (scope === '' ? figure : `${scope}/${figure}`);

export const rowsOf = ({ rows }: Pick<Capacity, 'rows'>, figure: string, scope = ''): CapacityRow[] =>
  rows.filter((row) => row.figure === figure && row.scope === scope);

function idleOf(runs: readonly CapacityRun[], name: string, ifAbsent?: number): { idle?: number } {
  const values = runs.flatMap(({ idle }) => (idle && (idle[name] ?? ifAbsent)) ?? []);
  return values.length > 0 ? { idle: meanOf(values) } : {};
}

function summarize(readings: readonly Reading[]) {
  const values = readings.map(({ value }) => value);
  const highs = readings.map(({ high }) => high);
  const bounds = { median: median(highs), min: Math.min(...highs), max: Math.max(...highs) };
  const censored = ROW_STATISTICS.filter((statistic) => bounds[statistic] === Number.POSITIVE_INFINITY);
  return {
    runs: values.length,
    values,
    median: median(values),
    min: Math.min(...readings.map(({ low }) => low)),
    max: Math.max(...readings.map(({ value, high }) => (Number.isFinite(high) ? high : value))),
    mean: meanOf(values),
    ...(censored.length > 0 && { censored }),
  };
}

function bandwidthByMessageType(sizes: readonly [number, CapacityRun[]][], suffix: string): Map<string, SentAtSize[]> {
  const names = sizes.flatMap(([, runs]) => runs.flatMap(({ metrics }) => Object.keys(metrics)));
  const kinds = [...new Set(names)].filter((name) => name.endsWith(suffix) && name.includes('.'));
  return new Map(
    kinds.sort().map((name) => [
      name.slice(0, -suffix.length),
      sizes.map(([members, runs]) => {
        // A run without this message type sent 0 bytes of it.
        const values = runs.map((run) => readMetric(run, name)?.value ?? 0);
        return { members, value: meanOf(values), values, ...idleOf(runs, name, 0) };
      }),
    ]),
  );
}

function keyOf({ members, scope, figure: metricKey }: MetricAtSize): string {
  return `${members} ${scope} ${metricKey}`;
}

function scopesOf(plan: CapacityRun['plan'], kind: CapacityMetricSpec['scope']): string[] {
  return (kind === 'channel' ? plan.channels : plan.workloads).map(({ name }) => name);
}

function sizeOf(members: number, runs: readonly CapacityRun[]): CapacitySize {
  const count = (verdict: CapacityRun['verdict']): number => runs.filter((run) => run.verdict === verdict).length;
  const workloads = runs[0]?.plan.workloads ?? [];
  const peaks = runs.flatMap((run) => readMetric(run, 'peak_bytes_per_second')?.value ?? []);
  return {
    members,
    runs: runs.length,
    valid: count('valid'),
    invalid: count('invalid'),
    unknown: count('unknown'),
    rates: Object.fromEntries(workloads.map((load) => [`${load.channel}/${load.name}`, load.ratePerSecond])),
    ...(peaks.length > 0 && { peakAfterBootstrap: median(peaks) }),
  };
}
