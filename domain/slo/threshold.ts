/** Parses thresholds such as `< 2000`, `<= 2s`, `< 5 %` and `<= 10kB`. */

import { durationMs, scaleOf, UNITS } from '../../util/quantities.ts';
import type { MetricSpec } from '../facts/metrics/declaration.ts';

export const OPERATORS = ['<', '<=', '>', '>='] as const;
export type Operator = (typeof OPERATORS)[number];

export interface Threshold {
  readonly operator: Operator;
  /** In the metric's own unit. */
  readonly value: number;
}

/** What is wrong with a threshold, and how to write it instead. */
export interface ThresholdProblem {
  readonly what: string;
  readonly hint: string;
}

/** `clause` is what must follow the comparison, for the hints. */
export function parseThreshold(text: string, unit: MetricSpec['unit'], clause = ''): Threshold | ThresholdProblem {
  const example = `< ${unit === 'ms' ? '2000' : unit === 'share' ? '0.05' : '10'}${clause}`;
  const operatorHint = `write it as "${example}"; operators are ${OPERATORS.join(', ')}`;
  const match = /^\s*([^\s\w.+-]*)\s*([+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?)?\s*(.*?)\s*$/i.exec(text);
  const [, operator = '', digits, suffix = ''] = match ?? [];
  if (operator === '') return { what: 'it is not a comparison', hint: operatorHint };
  if (!isOperator(operator)) return { what: `invalid operator ${operator}`, hint: operatorHint };
  if (digits === undefined) return { what: 'no number after the operator', hint: `write it as "${example}"` };
  const scale = suffix === '' ? 1 : scaleOf(suffix, unit);
  const value = unit === 'ms' && Number.isNaN(scale) ? durationMs(digits + suffix) : Number(digits) * scale;
  if (Number.isNaN(value)) {
    // A bandwidth may leave out `/s`, which would double the list.
    const known = Object.keys(UNITS[unit]).filter((name) => !(`${name}/s` in UNITS[unit]));
    const hint =
      known.length === 0 ? 'write a bare number' : `units are ${known.join(', ')}; a bare number is in ${unit}`;
    return { what: `invalid unit ${suffix} for a metric in ${unit}`, hint };
  }
  if (!Number.isFinite(value)) return { what: 'the number is out of range', hint: `write it as "${example}"` };
  return { operator, value };
}

export interface SloThreshold extends Threshold {
  /**
   * The fraction of runs that must meet the threshold, or `pooled` to apply it to their combined values. Defaults to
   * every run.
   */
  readonly runs?: number | 'pooled';
  /** The fraction of recoveries that must meet the threshold. */
  readonly recoveries?: number;
}

const OVER_ALL_RUNS = /^(.*\S)\s+over\s+all\s+runs\s*$/i;
const FRACTION = String.raw`^(.*\S)\s+in\s+(?:(\d+)\s+of\s+(\d+)|(\d+(?:\.\d+)?)\s*%\s+of(?:\s+the|\s+all)?)\s+`;
const FRACTION_OF_RUNS = new RegExp(`${FRACTION}runs\\s*$`, 'i');
const FRACTION_OF_RECOVERIES = new RegExp(`${FRACTION}recoveries\\s*$`, 'i');

const fractionOf = (some?: string, all?: string, percentage?: string): number =>
  percentage === undefined ? Number(some) / Number(all) : Number(percentage) / 100;

export const isAboutRecoveries = (text: string): boolean => /\brecover/i.test(text);

/** Parses a threshold with an optional run clause: `< 2s in 9 of 10 runs`, `< 2s over all runs`. */
export function parseSloThreshold(text: string, unit: MetricSpec['unit']): SloThreshold | ThresholdProblem {
  if (isAboutRecoveries(text)) return parseRecoveryThreshold(text, unit);
  const pooled = OVER_ALL_RUNS.exec(text)?.[1];
  const [, perRun, some, all, percentage] = FRACTION_OF_RUNS.exec(text) ?? [];
  const threshold = parseThreshold(pooled ?? perRun ?? text, unit);
  const runs = fractionOf(some, all, percentage);
  const isBadFraction = perRun !== undefined && !(runs > 0 && runs <= 1);
  const isBadRunClause = 'what' in threshold && /\b(runs?|in|over)\b/i.test(text) && (pooled ?? perRun) === undefined;
  if (isBadFraction || isBadRunClause) {
    const limit = unit === 'ms' ? '< 10s' : unit === 'share' ? '< 5%' : '< 10';
    const hint = `write it as in "${limit} in 9 of 10 runs"; a distribution can also end with: over all runs`;
    return { what: 'the number of runs is invalid', hint };
  }
  if ('what' in threshold) return threshold;
  if (pooled !== undefined) return { ...threshold, runs: 'pooled' };
  return perRun === undefined ? threshold : { ...threshold, runs };
}

function parseRecoveryThreshold(text: string, unit: MetricSpec['unit']): SloThreshold | ThresholdProblem {
  const [, comparison, some, all, percentage] = FRACTION_OF_RECOVERIES.exec(text) ?? [];
  const recoveries = fractionOf(some, all, percentage);
  const hint = 'write it as in "< 2s in 95% of recoveries"';
  if (recoveries === 1)
    return { what: 'no number of recoveries can show 100%', hint: `${hint}, or limit the slowest with .max` };
  if (comparison === undefined || !(recoveries > 0 && recoveries < 1))
    return { what: 'the fraction of recoveries is invalid', hint };
  const threshold = parseThreshold(comparison, unit, text.slice(comparison.length).trimEnd());
  if ('what' in threshold) return threshold;
  return threshold.operator.startsWith('<')
    ? { ...threshold, recoveries }
    : { what: 'it must be an upper limit', hint };
}

function isOperator(text: string): text is Operator {
  return (OPERATORS as readonly string[]).includes(text);
}

export function meetsThreshold(threshold: Threshold, measured: number): boolean {
  switch (threshold.operator) {
    case '<':
      return measured < threshold.value;
    case '<=':
      return measured <= threshold.value;
    case '>':
      return measured > threshold.value;
    case '>=':
      return measured >= threshold.value;
  }
}

/** The range of possible values of a metric. */
export interface MetricRange {
  readonly min: number;
  readonly max: number;
}

/**
 * Returns `met` or `missed` if all values in the range give that result, which makes the threshold vacuous. Otherwise
 * undefined.
 */
export function vacuousOutcome(threshold: Threshold, { min, max }: MetricRange): 'met' | 'missed' | undefined {
  const [best, worst] = threshold.operator.startsWith('<') ? [min, max] : [max, min];
  if (meetsThreshold(threshold, worst)) return 'met';
  return meetsThreshold(threshold, best) ? undefined : 'missed';
}
