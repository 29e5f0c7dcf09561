/**
 * Writes results in the OpenMetrics text format, which Prometheus' text parser also reads. All are gauges, in seconds
 * and bytes. A value that never completed is +Inf. One that is not exact also has its bounds, in `..._lower_bound` and
 * `..._upper_bound`. The label `run` keeps apart the files of one command, because a collector refuses a sample that it
 * has read in another file.
 */
import type { MetricSpec } from '../domain/facts/metrics/declaration.ts';
import { specOfName } from '../domain/facts/metrics/format-metric.ts';
import { type Measurements, STATISTICS } from '../domain/model/results/measurements.ts';
import type { RunVerdict } from '../domain/model/verdict.ts';
import { HEARSAY_VERSION } from '../domain/model/version.ts';
import { sanitize } from './html.ts';
import type { Outcome, RunSummary, SloRow, Tested, Value } from './summary/model.ts';
import { readStatistic, readValue } from './summary/values.ts';

type Labels = Readonly<Record<string, string | undefined>>;
type AddSample = (family: string, help: string, labels: Labels, value: number) => void;

const PROPERTY_STATUSES = ['valid', 'invalid', 'unknown', 'allowed', 'unchecked'] as const;
const SLO_STATUSES = ['met', 'missed', 'unknown', 'not-due'] as const;

/** `label` is that of the history's header, such as `run 2`. */
export function openMetrics(
  summary: RunSummary,
  run: Measurements & Pick<RunVerdict, 'cluster' | 'caveats'>,
  label?: string,
  tested?: Tested,
): string {
  // The seed is no label, so that the runs of successive builds form one time series.
  return exposition({ subject: summary.setup.subject, backend: run.cluster, run: label }, (add) => {
    addResult(summary.result.exitCode, run.caveats, add);
    addTested(tested, add);
    for (const status of PROPERTY_STATUSES)
      add('properties', 'Properties by result.', { status }, summary.counts[status]);
    addSlos(summary.slos, add);
    for (const key of Object.keys(run.metrics)) addMetric(run, key, add);
  });
}

/** `pooled` has the metrics of the series, or of the newer side. */
export function outcomeMetrics(outcome: Outcome, pooled?: Measurements): string {
  const { name: run, subject, backend } = outcome;
  return exposition({ subject, backend, run }, (add) => {
    addOutcome(outcome, add, pooled);
    addTested(outcome.tested, add);
  });
}

export function suiteMetrics(
  scenarios: readonly { outcome: Outcome; pooled: Measurements | undefined }[],
  revision: string | undefined,
): string {
  return exposition({ revision }, (add) => {
    for (const { outcome, pooled } of scenarios) {
      const { name: scenario, subject, backend } = outcome;
      const labelled: AddSample = (family, help, labels, value) =>
        add(family, help, { subject, backend, scenario, ...labels }, value);
      addOutcome(outcome, labelled, pooled);
    }
  });
}

function addOutcome(
  { result, runs, changes, notCompared, caveats }: Outcome,
  add: AddSample,
  pooled: Measurements = { metrics: {} },
): void {
  addResult(result.exitCode, caveats, add);
  for (const [verdict, count] of Object.entries(runs?.verdicts ?? {}))
    add('runs', 'Runs by verdict.', { verdict }, count);
  if (runs?.discardedRuns) add('discarded_runs', 'Runs that were discarded and repeated.', {}, runs.discardedRuns);
  if (runs !== undefined) addSlos(runs.slos, add);
  if (notCompared !== undefined) add('comparison_skipped', '1 if a comparison was asked for and not made.', {}, 1);
  for (const { name, status } of changes)
    add(
      'regression',
      '1 if it is worse than the baseline, and that was not accepted.',
      { metric: name },
      Number(status === 'worse'),
    );
  for (const key of Object.keys(pooled.metrics)) addMetric(pooled, key, add);
}

function exposition(common: Labels, fill: (add: AddSample) => void): string {
  const families = new Map<string, string[]>();
  const add: AddSample = (family, help, labels, value) => {
    const name = `hearsay_${family}`;
    const lines = families.get(name) ?? [
      `# TYPE ${name} gauge`,
      `# HELP ${name} ${escaped(help.replaceAll('"', "'"))}`,
    ];
    lines.push(`${name}{${labelText({ ...common, ...labels })}} ${numberText(value)}`);
    families.set(name, lines);
  };
  fill(add);
  return `${[...families.values()].flat().join('\n')}\n# EOF\n`;
}

function addResult(exitCode: number, caveats: readonly string[] | undefined, add: AddSample): void {
  add('exit_code', '0 valid, 1 invalid, 2 unknown, 3 SLO missed, 130 interrupted.', {}, exitCode);
  add('version', 'The version of hearsay.', { version: HEARSAY_VERSION }, 1);
  for (const text of new Set(caveats))
    add('caveat', 'A limitation of the subject or of its configuration.', { text }, 1);
}

/** As labels of every sample, these would start new time series with each commit. */
function addTested(tested: Tested | undefined, add: AddSample): void {
  if (tested !== undefined) add('tested', 'The faults and the git revision that were tested.', { ...tested }, 1);
}

function addSlos(slos: readonly SloRow[], add: AddSample): void {
  for (const status of SLO_STATUSES)
    add('slos', 'SLOs by result.', { status }, slos.filter((slo) => slo.status === status).length);
  for (const { name, id, status } of slos.filter((slo) => slo.status !== 'not-due')) {
    // Several SLOs on one metric differ only in their thresholds.
    const slo = slos.some((other) => other.name === name && other.id !== id) ? id : name;
    add('slo_met', '1 if the SLO was met, 0 if it was missed or is unknown.', { slo }, Number(status === 'met'));
  }
}

function addMetric(run: Measurements, key: string, add: AddSample): void {
  const spec = specOfName(key);
  if (spec === undefined) return;
  const scope = key.slice(0, Math.max(0, key.lastIndexOf('/'))) || 'all';
  const { stem, suffix, divisor } = namingOf(spec);
  const addValue = (reading: Value | undefined, statistic?: string): void => {
    if (reading === undefined) return;
    const { value, low, high } = reading;
    const labels = { scope, statistic };
    add(stem + suffix, spec.doc, labels, (high === Number.POSITIVE_INFINITY ? high : value) / divisor);
    if (low === high) return;
    add(`${stem}_lower_bound${suffix}`, `Lower bound of ${spec.title}, if not exact.`, labels, low / divisor);
    add(`${stem}_upper_bound${suffix}`, `Upper bound of ${spec.title}, if not exact.`, labels, high / divisor);
  };
  if (spec.shape === 'number') {
    addValue(readValue(run, key));
    return;
  }
  for (const statistic of STATISTICS.filter((each) => each !== 'count'))
    addValue(readStatistic(run, key, statistic), statistic);
  const { count = 0, never = 0 } = readValue(run, `${key}.max`) ?? {};
  add(`${stem}_samples`, `Samples of ${spec.title}.`, { scope }, count);
  add(`${stem}_never_samples`, `Samples of ${spec.title} that never completed.`, { scope }, never);
}

/** Prometheus wants times in seconds, with the unit last: `detection_ms` becomes `detection_seconds`. */
function namingOf({ name, unit }: MetricSpec): { stem: string; suffix: string; divisor: number } {
  if (unit === 'ms') return { stem: name.replace(/_ms$/, ''), suffix: '_seconds', divisor: 1000 };
  return { stem: name, suffix: '', divisor: 1 };
}

const escaped = (text: string): string => sanitize(text).replace(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');

function labelText(labels: Labels): string {
  return Object.entries(labels)
    .flatMap(([name, value]) => (value === undefined ? [] : [`${name}="${escaped(value)}"`]))
    .join(',');
}

function numberText(value: number): string {
  return value === Number.POSITIVE_INFINITY ? '+Inf' : String(Number(value.toPrecision(12)));
}
