/** The signals that no time shows: more failures of any kind, and a property that is checked less often. */
import { AMOUNT_SPECS } from '../../facts/metrics/declarations/amounts.ts';
import { definitionOf, PROPERTY_NAMES, uncheckedName } from '../../model/properties/catalogue.ts';
import { type ComparedMetric, FAR_MARGINS, gapIn, type SkippedMetric, type Total } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { sampleOf } from '../run-values.ts';
import type { SummarizedRun } from '../summary.ts';
import { shapeOfRun } from './metric-signals.ts';
import { type Signal, samplesOf } from './signal.ts';

type Runs = readonly SummarizedRun[];

export const isDataRow = ({ figure }: { readonly figure: ComparedMetric }): boolean =>
  AMOUNT_SPECS.get(figure.name)?.isData === true;

/** `totalIn` is undefined for a run that cannot show the failure. */
function counted(
  figure: ComparedMetric,
  selected: SelectedRuns,
  margin: number,
  totalIn: (run: SummarizedRun) => Total | undefined,
): Signal {
  const samples = samplesOf(selected, (run) => {
    const [value, of] = totalIn(run) ?? [];
    return value === undefined ? [] : [{ value, of, shape: shapeOfRun(run) }];
  });
  const isFailure = figure.name.endsWith('_keys');
  return { figure, test: 'count', ...samples, margin, isFailure, isQuiet: !AMOUNT_SPECS.has(figure.name) };
}

/** Something that a run has or has not. */
export function frequencySignal(
  figure: Pick<ComparedMetric, 'name' | 'doc' | 'property'>,
  selected: SelectedRuns,
  occursIn: (run: SummarizedRun) => boolean | undefined,
): Signal {
  return counted({ ...figure, least: 0, isFrequency: true }, selected, 0, (run) =>
    occursIn(run) === undefined ? undefined : [Number(occursIn(run))],
  );
}

/** `whySkipped` says why an amount is not comparable. That alone does not keep a comparison from passing. */
export function amountSignals(
  selected: SelectedRuns,
  margin: number,
  whySkipped: (name: string) => string | undefined,
) {
  const [signals, skipped]: [Signal[], SkippedMetric[]] = [[], []];
  for (const [name, { title, property, least = 0 }] of AMOUNT_SPECS) {
    const [a, b] = [sampleOf(selected.before, name), sampleOf(selected.after, name)];
    if (a.values.length + b.values.length === 0) continue;
    const signal = counted({ name, doc: title, least, property }, selected, margin, ({ amounts }) => amounts?.[name]);
    const reason = whySkipped(name);
    const gap = reason === undefined ? gapIn(a, b) : { reason, isDue: false };
    if (gap === undefined) signals.push(selected.pairs === 0 ? signal : withPairedLeast(signal));
    // What the old build could not show, it did not do better.
    else skipped.push({ figure: signal.figure, ...gap, isDue: gap.isDue && a.values.length >= a.unmeasured });
  }
  return { signals, skipped };
}

/** The smallest change allows for the host's timing, which pairs share. It excuses no failure that the old build hardly had. */
function withPairedLeast(signal: Signal): Signal {
  const worst = Math.max(0, ...signal.before.flat().map(({ value, of = 1 }) => value / of));
  return { ...signal, figure: { ...signal.figure, least: Math.min(signal.figure.least, FAR_MARGINS * worst) } };
}

const PROPERTY_OF_ANOMALY = new Map(PROPERTY_NAMES.map((name) => [definitionOf(name).violated, name]));

/** A build that suspects no healthy member has lost nothing. */
const hadNothingToRefute = (key: string, { open, figures }: SummarizedRun): boolean =>
  /(^|\/)refutation$/.test(key) && open?.name !== 'refutation' && !figures.false_suspicions_per_member_hour;

/** Returns the signals of the excused and expected violations, the anomalies, and the unchecked properties. */
export function anomalySignals(selected: SelectedRuns, margin: number, hasSameProtocols: boolean): Signal[] {
  const { before, after } = selected;
  const keysIn = (runs: Runs, of: (run: SummarizedRun) => readonly string[]): string[] => [
    ...new Set(runs.flatMap(of)),
  ];
  const excusedIn = keysIn(after, ({ excusedBy = {} }) => Object.keys(excusedBy));
  const excused = excusedIn.map(uncheckedName).map((property) => {
    const figure = { name: 'excused', doc: `excused violations of ${property}`, least: 0, property };
    return counted(figure, selected, margin, ({ excusedBy }) => [excusedBy?.[property] ?? 0]);
  });
  const expected = keysIn(after, ({ expected = {} }) => Object.keys(expected)).map((label) => {
    const property = uncheckedName(label.replace(/^.*\/| .*/g, ''));
    const figure = { name: 'expected', doc: `expected failures of ${label}`, least: 0, property };
    return counted(figure, selected, margin, ({ expected, verdict }) =>
      expected?.[label] === undefined && verdict !== 'valid' ? undefined : [expected?.[label] ?? 0],
    );
  });
  const anomalies = keysIn(after, ({ harm = [] }) => harm)
    .map((doc) => ({ name: 'anomaly', doc, property: PROPERTY_OF_ANOMALY.get(doc) }))
    .filter(({ property = '' }) => !excusedIn.includes(property))
    .map((figure) => frequencySignal(figure, selected, ({ harm = [] }) => harm.includes(figure.doc)));
  const checkedIn = ({ checked }: SummarizedRun): readonly string[] =>
    hasSameProtocols ? checked : checked.map((key) => key.slice(key.lastIndexOf('/') + 1));
  const unchecked = keysIn(before, checkedIn).map((key) =>
    frequencySignal(
      { name: 'unchecked', doc: `${key} not checked` },
      selected,
      (run) => !checkedIn(run).includes(key) && !hadNothingToRefute(key, run),
    ),
  );
  return [...excused, ...expected, ...anomalies, ...unchecked];
}
