/**
 * Writes a run's results in the OpenMetrics text format, which Prometheus' text parser also reads. All are gauges, in seconds and bytes.
 * A value that never completed is +Inf. One that is not exact also has its bounds, in `..._lower_bound` and `..._upper_bound`.
 */
import type { MetricSpec } from '../harness/facts/metrics/declaration.ts';
import { specOfName } from '../harness/facts/metrics/format-metric.ts';
import { type Measurements, STATISTICS } from '../harness/model/measurements.ts';
import type { RunVerdict } from '../harness/model/verdict.ts';
import { sanitize } from './html.ts';
import type { RunSummary, Value } from './summary/model.ts';
import { readStatistic, readValue } from './summary/values.ts';

type Labels = Readonly<Record<string, string | undefined>>;
type AddSample = (family: string, help: string, labels: Labels, value: number) => void;

const PROPERTY_STATUSES = ['valid', 'invalid', 'unknown', 'allowed', 'unchecked'] as const;
const SLO_STATUSES = ['met', 'missed', 'unknown', 'not-due'] as const;

export function openMetrics(summary: RunSummary, run: Measurements & Pick<RunVerdict, 'cluster' | 'caveats'>): string {
  // The seed is no label, so that the runs of successive builds form one time series.
  const common = { subject: summary.setup.subject, backend: run.cluster };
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
  add('exit_code', '0 valid, 1 invalid, 2 unknown, 3 SLO missed, 130 interrupted.', {}, summary.result.exitCode);
  for (const text of new Set(run.caveats)) add('caveat', 'A limitation that the subject declares.', { text }, 1);
  for (const status of PROPERTY_STATUSES)
    add('properties', 'Properties by result.', { status }, summary.counts[status]);
  for (const status of SLO_STATUSES)
    add('slos', 'SLOs by result.', { status }, summary.slos.filter((slo) => slo.status === status).length);
  for (const { name, status } of summary.slos.filter((slo) => slo.status !== 'not-due'))
    add('slo_met', '1 if the SLO was met, 0 if it was missed or is unknown.', { slo: name }, Number(status === 'met'));
  for (const key of Object.keys(run.metrics)) addMetric(run, key, add);
  return `${[...families.values()].flat().join('\n')}\n# EOF\n`;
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
