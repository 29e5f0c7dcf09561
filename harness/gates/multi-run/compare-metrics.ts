/** The part of a comparison that looks at times and costs. */
import { metricSpec } from '../../../domain/facts/metrics/catalogue.ts';
import { isRecoveryMetric, RECOVERY_METRICS } from '../../../domain/model/results/recoveries.ts';
import {
  COMPARED_METRICS,
  type ComparedMetric,
  type ComparedRow,
  type SkippedMetric,
} from '../../../domain/slo/compare.ts';
import type { SelectedRuns } from '../../../domain/slo/compared-runs.ts';
import { judgeSignals, type Scope } from '../../../domain/slo/decision/judge-signals.ts';
import { type MetricScope, metricSignals, outlierSignal } from '../../../domain/slo/decision/metric-signals.ts';
import { isRepeated, meanSignal, slowSignals, typicalSignal } from '../../../domain/slo/decision/recovery-signals.ts';
import { type Signal, withShapes } from '../../../domain/slo/decision/signal.ts';
import { areCurrent, mixesParts, mixesUsage } from '../../../domain/slo/definitions.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { isTime, waitFloorMs } from '../../../domain/slo/wait-floor.ts';
import { OUTDATED, whySampledApart } from './compare-failures.ts';

type Side = Pick<Summary, 'runs' | 'definitions' | 'sampling'>;
type Runs = Summary['runs'];

export const keyOf = ({ name }: ComparedMetric): string => name.replace(/\..*/, '');

/** Returns the metrics that mean the same on both sides, and why the others do not. */
export function comparableMetrics(before: Side, after: Side, { before: a, after: b, pairs }: SelectedRuns) {
  const has = (runs: Runs, name: string): boolean => runs.some(({ figures }) => name in figures);
  const isOutdated = !areCurrent(before, after);
  const skipped = COMPARED_METRICS.flatMap((figure): SkippedMetric | [] => {
    const { name, mayLackBaseline } = figure;
    const isMixed =
      (isOutdated && name !== 'broken') || mixesUsage(name, [...a, ...b]) || (pairs === 0 && mixesParts(name, [a, b]));
    const isDue = has(mayLackBaseline && !isOutdated ? a : [...a, ...b], name);
    if (isDue && isMixed) return { figure, reason: OUTDATED, isDue };
    const reason = has([...a, ...b], name) && whySampledApart(name, before, after);
    return reason ? { figure, reason, isDue: false } : [];
  });
  return { metrics: COMPARED_METRICS.filter((metric) => skipped.every(({ figure }) => figure !== metric)), skipped };
}

/**
 * Returns the signals of times and costs, and the counts of their slow values. `views` has all signals of each primary
 * metric that a run has, with its typical value first.
 */
export function timeAndCostSignals(
  metrics: readonly ComparedMetric[],
  selected: SelectedRuns,
  scope: MetricScope,
  primary: readonly string[],
) {
  const { signals: ofRuns, skipped } = metricSignals(metrics, selected, scope);
  const isComparable = (key: string): boolean =>
    COMPARED_METRICS.every((metric) => keyOf(metric) !== key || metrics.includes(metric));
  const timed = isRepeated(selected) ? [...new Set([...RECOVERY_METRICS, ...primary.filter(isRecoveryMetric)])] : [];
  const views = new Map<string, Signal[]>();
  for (const key of timed.filter(isComparable)) {
    const typical = typicalSignal(key, selected, scope);
    if (typical !== undefined) views.set(key, [...withShapes(typical), meanSignal(typical), ...slowSignals(typical)]);
  }
  const others = ofRuns.flatMap((signal) => {
    const key = keyOf(signal.figure);
    if (timed.some((each) => each === key) || signal.figure.name === 'broken') return signal;
    const isPrimary = primary.includes(key) && !views.has(key);
    if (isPrimary) views.set(key, [...withShapes(signal), meanSignal(signal)]);
    return [...(isPrimary ? [] : [signal]), outlierSignal(signal)];
  });
  const all = [...[...views.values()].flat(), ...others];
  const position = (signal: Signal): number => ofRuns.indexOf(signal.parent ?? signal);
  return { signals: all.sort((a, b) => position(a) - position(b)), skipped, views };
}

export function floorsOf(before: Runs, after: Runs): MetricScope['floorsOf'] {
  return (name) => [waitFloorMs(name, after, before), waitFloorMs(name, before, after)];
}

/** Compares these metrics by themselves. */
export function metricRows(metrics: readonly ComparedMetric[], selected: SelectedRuns, scope: MetricScope & Scope) {
  return judgeSignals(metricSignals(metrics, selected, scope).signals, scope).map(({ row }) => row);
}

/**
 * If too few runs count, overloaded ones still show a time that grew by more than their wait. A timeout among them
 * proves nothing. They also show the traffic that overloaded the injector.
 */
export function regressionsDespiteOverload(
  metrics: readonly ComparedMetric[],
  sides: readonly [before: Runs, after: Runs],
  scope: MetricScope & Scope,
): ComparedRow[] {
  const [before = [], after = []] = sides.map((runs) =>
    runs.filter(({ isOverloaded, cpuWait }) => !isOverloaded || cpuWait),
  );
  if (![...before, ...after].some(({ isOverloaded }) => isOverloaded)) return [];
  const rows = metricRows(metrics, { before, after, pairs: 0 }, { ...scope, floorsOf: floorsOf([], after) });
  const isFlooded = after.some(({ injectorLimit }) => injectorLimit !== undefined);
  const isCertain = (name: string): boolean => isTime(name) || (isFlooded && metricSpec(name)?.unit === 'bytes/s');
  return rows.filter((row) => row.change === 'worse' && isCertain(row.figure.name) && Number.isFinite(row.after));
}
