/** Fits the repetitions and SLOs of measured scenarios to a time limit. Pure. */
import { RUNS } from '../../../../domain/slo/decision/levels.ts';
import { sumOf } from '../../../../util/statistics.ts';

export const DEFAULT_LIMIT_MS = 600_000;
const LIMIT_STEP_MS = 300_000;

/** Fractions of the limit. */
const FRACTION = {
  /** For the whole schedule. The rest is for the start of the clusters, slow runs, and a host that is busier. */
  usual: 0.75,
  /** Repetitions that only make a cluster longer are added up to this, so that a quick service has a quick gate. */
  spare: 0.4,
  /** If the runs that a pass needs take more, the limit is raised. */
  required: 0.9,
  /** No repetition is added to a run beyond this. */
  run: 0.2,
  /** A failure in a longer run could not be repeated in time. */
  longestRun: 0.5,
} as const;
/** Repetitions that take this long together cost less than a cluster's start and end. */
const CHEAP_MS = 12_000;

/** The clusters that a gate runs on the new build for an SLO on this percentage of recoveries. */
const SLO_CLUSTERS = { 95: 14, 90: RUNS.clusters } as const;
const SINGLE_FAULT_PAIRS = 6;
const CONTROLS = 3;
const FINDING_PAIRS = 4;

export type SloPercent = keyof typeof SLO_CLUSTERS;

export interface Cost {
  readonly name: string;
  /** `recoveries` and `runs` have SLOs on those, and `path` is one of an upgrade. */
  readonly kind: 'recoveries' | 'runs' | 'other' | 'path';
  /** It has an SLO on more than 90% of its recoveries. */
  readonly hasStrictSlo?: boolean;
  /** A run's wall time, apart from its repetitions. */
  readonly fixedMs: number;
  readonly repetitionMs: number;
  readonly usual: number;
  /** The possible numbers of repetitions, ascending. */
  readonly counts: readonly number[];
  /** How many such clusters the host carries. */
  readonly atOnce: number;
}

export interface Fit {
  readonly limitMs: number;
  /** The estimates for the runs that a pass needs, and for the longest run. */
  readonly requiredMs: number;
  readonly longestRunMs: number;
  readonly sloPercent: SloPercent;
  readonly repetitions: ReadonlyMap<string, number>;
}

type Counts = ReadonlyMap<Cost, number>;

const runMs = ({ fixedMs, repetitionMs }: Cost, count: number): number => fixedMs + count * repetitionMs;

/** Of both builds together. */
function runsOf({ kind, hasStrictSlo }: Cost, percent: SloPercent, isWhole: boolean): number {
  if (kind === 'recoveries') return RUNS.clusters + SLO_CLUSTERS[hasStrictSlo ? percent : 90];
  if (kind === 'runs') return 2 * SINGLE_FAULT_PAIRS;
  return kind === 'other' && isWhole ? RUNS.coverage + CONTROLS : 2;
}

/** Has room for one finding in an average scenario. */
function scheduleMs(counts: Counts, percent: SloPercent, isWhole: boolean): number {
  const shares = [...counts].map(([cost, count]) => ({ cost, ms: runMs(cost, count) / cost.atOnce }));
  const findingMs = (2 * FINDING_PAIRS * sumOf(shares.map(({ ms }) => ms))) / Math.max(1, shares.length);
  return findingMs + sumOf(shares.map(({ cost, ms }) => ms * runsOf(cost, percent, isWhole)));
}

const longestOf = (counts: Counts): number => Math.max(0, ...[...counts].map(([cost, count]) => runMs(cost, count)));

/** Begins with the fewest repetitions, and raises the limit only if even those need more. */
export function fitToLimit(costs: readonly Cost[], wantedMs = DEFAULT_LIMIT_MS): Fit {
  let counts: Counts = new Map(costs.map((cost) => [cost, cost.counts[0] ?? cost.usual]));
  const [floorMs, floorRunMs] = [scheduleMs(counts, 90, false), longestOf(counts)];
  const fits = floorMs <= FRACTION.required * wantedMs && floorRunMs <= FRACTION.longestRun * wantedMs;
  const neededMs = Math.max(floorMs / FRACTION.usual, floorRunMs / FRACTION.longestRun);
  const limitMs = fits ? wantedMs : Math.ceil(neededMs / LIMIT_STEP_MS) * LIMIT_STEP_MS;
  const sloPercent = scheduleMs(counts, 95, true) <= FRACTION.usual * limitMs ? 95 : 90;

  const raised = ([cost, count]: readonly [Cost, number]) => {
    const next = cost.counts.find((each) => each > count);
    if (next === undefined || runMs(cost, next) > FRACTION.run * limitMs) return [];
    const [more, ms] = [new Map([...counts, [cost, next]]), next * cost.repetitionMs];
    const isUsual = next <= cost.usual;
    // These are worth more than the further runs of the scenarios without SLOs.
    const comesFirst = ms <= CHEAP_MS || (isUsual && cost.kind === 'recoveries');
    const fraction = isUsual || comesFirst ? FRACTION.usual : FRACTION.spare;
    const isAffordable = scheduleMs(more, sloPercent, !comesFirst) <= fraction * limitMs;
    return isAffordable ? [{ more, rank: isUsual ? 0 : 1, ms }] : [];
  };
  for (;;) {
    const [best] = [...counts].flatMap(raised).sort((a, b) => a.rank - b.rank || a.ms - b.ms);
    if (best === undefined) break;
    counts = best.more;
  }
  const longestRunMs = longestOf(counts);
  return {
    limitMs,
    requiredMs: Math.max(longestRunMs, scheduleMs(counts, sloPercent, false)),
    longestRunMs,
    sloPercent,
    repetitions: new Map([...counts].map(([{ name }, count]) => [name, count])),
  };
}
