/**
 * Generates the JSON Schema of SLO files from the metric declarations. It accepts whatever the parser accepts. The
 * parser also knows the names of protocols and workloads. Strict validators refuse keywords that are not in the
 * standard.
 */

import { UNITS } from '../../util/quantities.ts';
import { METRICS } from '../facts/metrics/catalogue.ts';
import type { MetricSpec } from '../facts/metrics/declaration.ts';
import { STATISTICS } from '../model/results/measurements.ts';
import { isRecoveryMetric } from '../model/results/recoveries.ts';
import { PHASES, scopesOf } from './scope.ts';
import { UNKNOWN_RUNS } from './slo-file.ts';
import { OPERATORS } from './threshold.ts';

interface ThresholdSchema {
  readonly type: 'string';
  readonly pattern: string;
  readonly examples: readonly string[];
  readonly description: string;
}

interface KeySchema {
  readonly description?: string;
  readonly allOf: readonly [{ readonly $ref: string }];
}

/** JSON Schema patterns have no flag to ignore case. */
export const anyCase = (word: string): string =>
  word.replace(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`);
const words = (text: string): string => text.split(' ').map(anyCase).join('\\s+');
const oneOf = (patterns: readonly string[]): string => `(${patterns.join('|')})`;

const NUMBER = '[+-]?\\d+(\\.\\d+)?([eE][+-]?\\d+)?';
/** What follows the first number of a duration such as `1m30s`. */
const TIME_UNITS = `\\s*${oneOf(Object.keys(UNITS.ms))}(\\s*\\d+(\\.\\d+)?\\s*${oneOf(Object.keys(UNITS.ms))})*`;
/** Above 0, and at most 100. */
const PERCENT = '(?=[\\d.]*[1-9])0*(100(\\.0+)?|\\d\\d?(\\.\\d+)?)';
const PERCENTAGE = `${PERCENT}\\s*%\\s+${words('of')}(\\s+${oneOf(['the', 'all'].map(words))})?`;
const POSITIVE = '0*[1-9]\\d*';
const IN_FRACTION = `${words('in')}\\s+(${POSITIVE}\\s+${words('of')}\\s+${POSITIVE}|${PERCENTAGE})\\s+`;
const IN_RUNS = IN_FRACTION + words('runs');

/**
 * Matches `11 of 10`, for totals of up to four digits: the first number is longer, or as long and greater where they
 * first differ.
 */
function tooManyRuns(): string {
  const of = `\\s+${words('of')}\\s+0*(?!0)`;
  const lengths = [1, 2, 3, 4];
  const longer = lengths.map((length) => `\\d{${length + 1},}${of}\\d{${length}}\\s`);
  const asLong = lengths.map((length) => `\\d{${length}}${of}\\d{${length}}\\s`);
  const greater = Array.from({ length: 9 }, (_, digit) => `${digit + 1}\\d*${of}\\1[0-${digit}]`);
  return `\\s0*(?!0)(?:${longer.join('|')}|(?=${asLong.join('|')})(\\d*)${oneOf(greater)})`;
}

const EXAMPLES: Readonly<Record<MetricSpec['unit'], string>> = {
  ms: '< 2s',
  bytes: '< 10 kB',
  'bytes/s': '< 20 kB/s',
  'messages/s': '< 50/s',
  '1/s': '< 1/s',
  '1/h': '< 1/h',
  cores: '< 0.5 cores',
  share: '< 5 %',
  count: '< 10',
  ratio: '< 5',
};

function thresholdSchema(unit: MetricSpec['unit'], spec: MetricSpec): ThresholdSchema {
  const units = Object.keys(UNITS[unit]);
  const isOverRuns = spec === UNKNOWN_RUNS;
  const isPoolable = spec.shape === 'distribution';
  const operators = OPERATORS.filter((operator) => !isOverRuns || operator.startsWith('<'));
  const unitPattern = units.length === 0 ? '' : unit === 'ms' ? `(${TIME_UNITS})?` : `(\\s*${oneOf(units)})?`;
  const clause = isOverRuns ? '' : `(\\s+${oneOf([IN_RUNS, ...(isPoolable ? [words('over all runs')] : [])])})?`;
  const example = EXAMPLES[unit];
  const examples = isOverRuns
    ? ['<= 1']
    : [example, `${example} in 9 of 10 runs`, ...(isPoolable ? [`${example} over all runs`] : [])];
  const unitHint = units.length === 0 ? '' : `; units: ${units.join(', ')}`;
  return {
    type: 'string',
    pattern: `^\\s*${oneOf(operators)}\\s*${NUMBER}${unitPattern}${clause}\\s*$`,
    examples,
    description: `A threshold such as ${examples.map((text) => `"${text}"`).join(' or ')}${unitHint}`,
  };
}

const RECOVERIES: ThresholdSchema = {
  type: 'string',
  pattern: `^\\s*<=?\\s*${NUMBER}(${TIME_UNITS})?\\s+${IN_FRACTION}${words('recoveries')}\\s*$`,
  examples: ['< 2s in 95% of recoveries'],
  description: 'A threshold such as "< 2s in 95% of recoveries"',
};

function scopePattern(spec: MetricSpec): string {
  const hasNames = spec.scopes.includes('channel') || spec.scopes.includes('workload');
  const name = `(?!${anyCase(oneOf(PHASES))}[./])[^:/]+${spec.scopes.includes('kind') ? '(\\..+)?' : ''}`;
  const step = spec.scopes.includes('step') ? [`${anyCase('after')}:[A-Za-z][A-Za-z0-9-]{0,31}`] : [];
  return oneOf([...scopesOf(spec, { workloads: [], channels: [] }).map(anyCase), ...step, ...(hasNames ? [name] : [])]);
}

function orList(id: string) {
  const one = { $ref: `#/definitions/one-${id}` };
  return { anyOf: [one, { type: 'array', minItems: 1, uniqueItems: true, items: one }] };
}

export function sloSchema() {
  const definitions: Record<string, ThresholdSchema> = { recoveries: RECOVERIES };
  const properties: Record<string, KeySchema> = {};
  const patternProperties: Record<string, KeySchema> = {};
  for (const spec of [...METRICS, UNKNOWN_RUNS]) {
    const add = (statistics: readonly string[], unit: MetricSpec['unit']): void => {
      const id = spec === UNKNOWN_RUNS ? spec.name : `${spec.shape}-${unit.replace('/', '-per-')}`;
      definitions[id] = thresholdSchema(unit, spec);
      const schema: KeySchema = { description: `${spec.title}: ${spec.doc}`, allOf: [{ $ref: `#/definitions/${id}` }] };
      const isNumber = statistics.length === 0;
      for (const key of isNumber ? [spec.name] : statistics.map((each) => `${spec.name}.${each}`))
        properties[key] = schema;
      const scope = spec.scopes.length === 0 ? '' : `(${scopePattern(spec)}/)?`;
      patternProperties[`^${scope}${anyCase(spec.name + (isNumber ? '' : `\\.${oneOf(statistics)}`))}$`] = schema;
    };
    const isDistribution = spec.shape === 'distribution';
    add(isDistribution ? STATISTICS.filter((each) => each !== 'count') : [], spec.unit);
    if (isDistribution) add(['count'], 'count');
    if (!isRecoveryMetric(spec.name)) continue;
    const schema: KeySchema = {
      description: `${spec.title}: ${spec.doc}`,
      allOf: [{ $ref: '#/definitions/recoveries' }],
    };
    properties[spec.name] = schema;
    patternProperties[`^${anyCase(spec.name)}$`] = schema;
  }
  // The runs that may be unknown have one limit.
  const lists = Object.entries(definitions).filter(([id]) => id !== UNKNOWN_RUNS.name);
  const tooMany = { type: 'string', pattern: tooManyRuns() };
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment: 'Generated from domain/facts/metrics/declarations/. Do not edit; run: npm test -- slo-schema -u',
    title: 'hearsay SLOs',
    description: 'Each key is [SCOPE/]METRIC[.STATISTIC], and each value a threshold or a list of them.',
    type: 'object',
    minProperties: 1,
    additionalProperties: false,
    allOf: [{ additionalProperties: { not: { anyOf: [tooMany, { type: 'array', contains: tooMany }] } } }] as const,
    definitions: {
      ...definitions,
      ...Object.fromEntries(lists.map(([id]) => [id, orList(id)])),
      ...Object.fromEntries(lists.map(([id, one]) => [`one-${id}`, one])),
    },
    properties,
    patternProperties,
  };
}
