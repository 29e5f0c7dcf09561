/** The signals of the recoveries of runs that repeat their fault. */

import { meanOf, median } from '../../../util/statistics.ts';
import { LEAST_RECOVERY_MS } from '../../facts/metrics/declaration.ts';
import { specOfName } from '../../facts/metrics/format-metric.ts';
import { type LeaderChange, type Recovery, type RecoveryMetric, shapeLabel } from '../../model/results/recoveries.ts';
import { DEFAULT_CHANGE } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { MARGINS } from '../margins.ts';
import { MIN_USUAL_MS, SLOW_FACTOR } from './levels.ts';
import type { MetricScope } from './metric-signals.ts';
import { mapSamples, type Sample, type Side, type Signal, samplesOf, withShapes } from './signal.ts';

/** If more of the old build's events never completed, the fault is too brief for them, or the failure is expected. */
const MAX_CENSORED = 0.25;

/** Only the recoveries that end with a check have a shape. */
export const isRepeated = ({ after }: SelectedRuns): boolean =>
  after.some(({ recoveries = [] }) => recoveries.filter(({ shape }) => shape !== undefined).length > 1);

/** The typical time of one metric. Undefined if no run has it. */
export function typicalSignal(metric: RecoveryMetric, selected: SelectedRuns, scope: MetricScope): Signal | undefined {
  const censored = new Set<Sample>();
  const all = samplesOf(selected, ({ recoveries = [], expected }) =>
    recoveries.flatMap((recovery) => {
      const [low, high] = recovery.times[metric] ?? [];
      // An accepted failure is counted as one, and how long it was awaited says nothing.
      if (low === undefined || (high === null && expected !== undefined && !metric.endsWith('detection_ms'))) return [];
      const sample = { shape: shapeLabel(recovery), value: (low + (high ?? low)) / 2 };
      if (high === null) censored.add(sample);
      return sample;
    }),
  );
  if ([...all.before, ...all.after].flat().length === 0) return undefined;
  const shapes = [...Map.groupBy(all.before.flat(), ({ shape }) => shape)]
    .filter(([, old]) => old.filter((sample) => censored.has(sample)).length < MAX_CENSORED * old.length)
    .map(([shape]) => shape);
  const doc = `typical ${specOfName(metric)?.title ?? metric}`;
  return {
    figure: { name: metric, doc, least: LEAST_RECOVERY_MS, isOfRecoveries: true },
    test: 'typical',
    ...mapSamples(all, (run) => run.filter(({ shape }) => shapes.includes(shape))),
    isPartial: 2 * all.before.flat().filter(({ shape }) => shapes.includes(shape)).length < all.before.flat().length,
    margin: scope.margin,
    floors: scope.floorsOf?.(metric),
  };
}

/** A typical value hardly moves if a few events become much slower. */
export function meanSignal(parent: Signal): Signal {
  const doc = `mean ${parent.figure.doc.replace(/^typical | p50$/, '')}`;
  const figure = { ...parent.figure, doc, isOfRecoveries: true as const };
  return { ...parent, figure, test: 'mean', shown: undefined, isQuiet: true, parent };
}

/** Counts the slow recoveries, and the clusters whose typical recovery is slow. */
export function slowSignals(parent: Signal): [recoveries: Signal, clusters: Signal] {
  // The median is that of both builds, so that neither is favoured.
  const byShape = [...Map.groupBy([...parent.before, ...parent.after].flat(), ({ shape }) => shape)];
  const usual = new Map(byShape.map(([shape, all]) => [shape, median(all.map(({ value }) => value))]));
  const excess = ({ value, shape }: Sample): number =>
    Math.log((value + 1) / (SLOW_FACTOR * Math.max(MIN_USUAL_MS, usual.get(shape) ?? 0)));
  const title = parent.figure.doc.replace(/^typical /, '');
  const signal = (doc: string, excessesOf: (run: readonly Sample[]) => number[]): Signal => ({
    figure: { name: 'tail', doc, least: 0 },
    test: 'count',
    ...mapSamples(parent, (run) => excessesOf(run).map((each) => ({ value: Number(each > 0), of: 1 }))),
    margin: 1,
    isQuiet: true,
    parent,
  });
  return [
    signal(`${title} over ${SLOW_FACTOR} times the median`, (run) => run.map(excess)),
    signal(`clusters with slow ${title}`, (run) => (run.length === 0 ? [] : [meanOf(run.map(excess))])),
  ];
}

/** Returns how often an event occurred in one recovery, or undefined if that is not known. */
type EventCounter = (recovery: Recovery, index: number, run: number, side: Side) => number | undefined;

/** How often an event follows a fault, over all recoveries and in each shape. */
export function rateSignals(name: string, doc: string, selected: SelectedRuns, count: EventCounter): Signal[] {
  if (!isRepeated(selected)) return [];
  const samples = samplesOf(selected, ({ recoveries = [] }, run, side) =>
    recoveries.flatMap((recovery, index) => {
      const value = count(recovery, index, run, side);
      return value === undefined ? [] : { value, of: 1, shape: shapeLabel(recovery) };
    }),
  );
  const margin = MARGINS.events.margin * DEFAULT_CHANGE;
  return withShapes({ figure: { name, doc, least: 0.1 }, test: 'count', ...samples, margin, isQuiet: true });
}

/** One election may or may not return the old leader, and one change may take many elections. */
const LEADER_EVENTS = {
  changes: ({ hasChanged }: LeaderChange) => Number(hasChanged),
  elections: ({ elections }: LeaderChange) => elections,
};

export function leaderSignals(selected: SelectedRuns) {
  const all = selected.after.flatMap(({ recoveries = [] }) => recoveries.flatMap(({ leaders = [] }) => leaders));
  return [...new Set(all.map(({ role }) => role))].flatMap((role) =>
    (['changes', 'elections'] as const).flatMap((event) =>
      rateSignals('leaders', `more ${event} of ${role}`, selected, ({ leaders }) => {
        const change = leaders?.find((each) => each.role === role);
        return change && LEADER_EVENTS[event](change);
      }).map((signal) => ({ role, event, signal })),
    ),
  );
}
