/** An SLO's measurement and threshold, formatted in the same unit. Used for single runs and for several. */

import { formatInOneUnit, formatNumber } from '../../util/format.ts';
import type { MetricSpec } from '../facts/metrics/declaration.ts';
import { specOfName } from '../facts/metrics/format-metric.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import type { SloResult } from '../model/verdict.ts';
import { parseSloThreshold } from './threshold.ts';

type SloMeasurement = Pick<SloResult, 'metric' | 'threshold' | 'measured' | 'bounds' | 'count' | 'never' | 'reason'>;

interface FormattedSlo {
  /** The measured value: `1.24 s`, `3.9 s to 4.1 s`, `> 12 s (3 of 4 never)`, or `not measured`. */
  readonly found: string;
  /** The threshold: `< 1 s`. */
  readonly wanted: string;
}

function unitOf(metric: string): MetricSpec['unit'] {
  return splitStatistic(metric).statistic === 'count' ? 'count' : (specOfName(metric)?.unit ?? 'count');
}

export function formatSlo(slo: SloMeasurement): FormattedSlo {
  const { metric, threshold, measured, count = 0, never = 0 } = slo;
  const parsed = parseSloThreshold(threshold, unitOf(metric));
  // Verdicts from other versions may contain thresholds that this one cannot parse.
  if ('what' in parsed) return { found: measured === null ? 'not measured' : String(measured), wanted: threshold };
  const [low, high] = slo.bounds ?? [measured, measured];
  const values = [parsed.value, low, high].filter((value) => value !== null);
  const [bound = '', from = 'not measured', to] = formatInOneUnit(unitOf(metric), values);
  const range = low === high ? from : to === undefined ? `> ${from}` : `${from} to ${to}`;
  const found = never === 0 ? range : `${range} (${formatNumber(never)} of ${formatNumber(count)} never)`;
  const runs = / (?:in|over) .*(?:runs|recoveries)\s*$/i.exec(threshold)?.[0].trimEnd() ?? '';
  return { found, wanted: `${parsed.operator} ${bound}${runs}` };
}

/** Formats an SLO result: `measured 1.24 s, must be < 1 s`. If it is unknown, the reason follows after a colon. */
export function sloText(slo: SloMeasurement): string {
  const { found, wanted } = formatSlo(slo);
  const reason = slo.reason === undefined ? '' : `: ${slo.reason}`;
  return `${slo.measured === null ? '' : 'measured '}${found}, must be ${wanted}${reason}`;
}
