/**
 * Parses `slo.yaml`, a mapping from metrics to thresholds:
 *
 *     convergence_ms.p99: "< 2000"
 *     register/operation_ms.p99: "<= 1s"
 *     during:partition/delivery_ms.p95: "< 5s"
 *     after:load/convergence_ms.max: "< 5s"
 *     merge_ms.max: "< 10s in 9 of 10 runs"
 *     detection_ms.p99: "< 10s over all runs"
 *     convergence_ms: "< 2s in 95% of recoveries"
 *     recovery_ms: ["< 2s in 90% of recoveries", "< 10s in 99% of recoveries"]
 *     unknown_runs: "<= 1"
 *
 * Nothing is ignored: an unknown key or value throws a one-line UserError with file, line and column.
 */

import { isMap, isScalar, isSeq, LineCounter, type Node, parseDocument } from 'yaml';
import { didYouMean } from '../../util/did-you-mean.ts';
import { UserError } from '../../util/errors.ts';
import { listed } from '../../util/format.ts';
import { METRICS, metricSpec } from '../facts/metrics/catalogue.ts';
import type { MetricSpec } from '../facts/metrics/declaration.ts';
import { groupInScope } from '../model/plans/groups.ts';
import { STATISTICS, type Statistic } from '../model/results/measurements.ts';
import { isRecoveryMetric, RECOVERY_TIMES } from '../model/results/recoveries.ts';
import { type SloScopes, scopesOf, stepOf } from './scope.ts';
import {
  isAboutRecoveries,
  parseSloThreshold,
  type SloThreshold,
  type ThresholdProblem,
  vacuousOutcome,
} from './threshold.ts';

export interface Slo {
  /** With the statistic: `register/operation_ms.p99`. */
  readonly name: string;
  /** The key in a run's metrics: `register/operation_ms`. */
  readonly metric: string;
  readonly spec: MetricSpec;
  /** `register`, `during:partition`, `swim.ping`. Undefined for the overall metric. */
  readonly scope: string | undefined;
  /** Undefined for metrics that are a single number, and for a fraction of the recoveries. */
  readonly statistic: Statistic | undefined;
  readonly threshold: SloThreshold;
  /** The threshold as written: `< 2000`. */
  readonly text: string;
  /** A one-line warning if the threshold is valid, but no run could miss it or none could meet it. */
  readonly remark: string | undefined;
  /** Where hearsay.yaml sets it, if the names in its scope are still to be checked. */
  readonly source?: string;
  /** Why the subject can never report the metric. The SLO is then unknown, whatever the plan. */
  readonly unsupported?: string;
}

/** Pseudo-metric for the number of `unknown` runs. It applies to a set of runs, so no single run has it. */
export const UNKNOWN_RUNS: MetricSpec = {
  name: 'unknown_runs',
  title: 'unknown runs',
  unit: 'count',
  shape: 'number',
  scopes: [],
  doc: 'Runs of a series whose verdict is unknown.',
  sample: 'runs with an unknown verdict or an unknown SLO',
  resolution: { text: 'exact' },
};

/** @throws UserError */
export function parseSloFile(text: string, file: string, scopes: SloScopes): readonly Slo[] {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const at = (offset: number): string => {
    const { line, col } = lines.linePos(offset);
    return `${file}:${line}:${col}`;
  };
  const [problem] = document.errors;
  if (problem !== undefined) {
    const line = text.split('\n')[lines.linePos(problem.pos[0]).line - 1] ?? '';
    const unquoted = /^\s*(\S+):\s*(>.*?)\s*$/.exec(line);
    if (unquoted !== null) throw unquotedError(at(problem.pos[0]), unquoted[1] ?? '', unquoted[2] ?? '');
    const first = problem.message.split('\n')[0] ?? '';
    const hint = line.includes('\u00a0')
      ? 'replace the no-break space there with an ordinary one'
      : 'fix the syntax there';
    throw new UserError(`${at(problem.pos[0])}: invalid YAML: ${first}`, undefined, hint);
  }
  const root: Node | null = document.contents;
  if (!isMap(root)) {
    if (root === null || (isScalar(root) && root.value === null)) throw emptyFileError(file);
    const hint = 'write one metric per line, as in convergence_ms.p99: "< 2000"';
    throw new UserError(`${at(root.range?.[0] ?? 0)}: an SLO file must be a mapping`, undefined, hint);
  }
  const slos: Slo[] = [];
  const seen = new Map<string, string>();
  for (const pair of root.items) {
    const key = pair.key;
    const offset = isScalar(key) ? (key.range?.[0] ?? 0) : (root.range?.[0] ?? 0);
    const where = at(offset);
    if (!isScalar(key) || typeof key.value !== 'string') {
      const hint = 'write it as in convergence_ms.p99: "< 2000"';
      throw new UserError(`${where}: a metric name must be a string`, undefined, hint);
    }
    const name = canonicalSloName(key.value);
    const earlier = seen.get(name);
    if (earlier !== undefined) {
      throw new UserError(`${where}: already set at ${earlier}`, name, SEVERAL_HINT);
    }
    seen.set(name, where);
    const values = isSeq(pair.value) && pair.value.items.length > 0 ? pair.value.items : [pair.value];
    const own = values.map((value) => {
      const written = isScalar(value) ? value.value : undefined;
      const valueAt = isScalar(value) ? at(value.range?.[0] ?? offset) : where;
      if (!isScalar(value) || typeof written !== 'string') throw notComparisonError(name, written, valueAt, scopes);
      const parsedName = parseName(name, where, scopes, written);
      if (value.type === 'BLOCK_FOLDED' && 'what' in parseThresholdOf(parsedName, written))
        throw unquotedError(valueAt, name, text.slice(value.range?.[0]).split('\n')[0]?.trim() ?? '');
      return parseSlo(name, written, valueAt, scopes);
    });
    slos.push(...checkedList(own, where));
  }
  if (slos.length === 0) throw emptyFileError(file);
  return slos;
}

const SEVERAL_HINT = 'keep one of the two, with a list of thresholds if it needs several';

/** Returns the error for a value that is no text. Throws that of the name instead, if it has one. */
export function notComparisonError(name: string, given: unknown, where: string, scopes: SloScopes): UserError {
  const clause = isRecoveryMetric(name) ? 's in 95% of recoveries' : '';
  const example = `${name === UNKNOWN_RUNS.name ? '<=' : '<'} ${typeof given === 'number' && clause === '' ? given : 10}${clause}`;
  parseName(name, where, scopes, example);
  const what = `${where}: the threshold of ${name} is not a comparison`;
  return new UserError(what, given === undefined ? undefined : String(given), `write ${name}: "${example}"`);
}

/** Checks the thresholds of one key. */
export function checkedList(slos: readonly Slo[], where: string): readonly Slo[] {
  const seen = new Set<string>();
  for (const { name, spec, text, threshold } of slos) {
    const meaning = spec === UNKNOWN_RUNS ? '' : JSON.stringify(threshold);
    const what = spec === UNKNOWN_RUNS ? 'takes one threshold' : 'has a threshold twice';
    if (seen.has(meaning)) throw new UserError(`${where}: ${name} ${what}`, text, 'keep one of the two');
    seen.add(meaning);
  }
  return slos;
}

/** Returns the SLOs as a file has them: one threshold for each name, or a list. */
export const thresholdsByName = (slos: readonly Slo[]): [string, string | string[]][] =>
  Array.from(
    Map.groupBy(slos, ({ name }) => name),
    ([name, own]) => [name, own.length > 1 ? own.map(({ text }) => text) : (own[0] as Slo).text],
  );

/** Names may be in any case, except for a kind of message, as in `swim.pingReq/`, which only its protocol knows. */
export function canonicalSloName(name: string): string {
  const [, owner = name, kind = '', metric = ''] = /^([^.]*)(\..*\/)(.*)$/.exec(name) ?? [];
  return owner.toLowerCase() + kind + metric.toLowerCase();
}

const parseThresholdOf = ({ statistic, spec }: ParsedName, text: string) =>
  parseSloThreshold(text, statistic === 'count' ? 'count' : spec.unit);

/** Parses one SLO. Throws a UserError that begins with `where`. */
export function parseSlo(name: string, given: string, where: string, scopes: SloScopes): Slo {
  const parsedName = parseName(name, where, scopes, given);
  const threshold = parseThresholdOf(parsedName, given);
  if ('what' in threshold) throw new UserError(`${where}: ${name}: ${threshold.what}`, given, threshold.hint);
  const problem = runClauseProblem(parsedName.spec, threshold);
  if (problem !== undefined) throw new UserError(`${where}: ${name}: ${problem.what}`, given, problem.hint);
  const text = given.trim();
  const warning = vacuityWarning(name, parsedName, threshold, text);
  return { name, ...parsedName, threshold, text, remark: warning === undefined ? undefined : `${where}: ${warning}` };
}

/**
 * Returns the problem with a threshold's run clause (`in 9 of 10 runs`, `over all runs`) or with `unknown_runs`, if
 * there is one.
 */
function runClauseProblem(spec: MetricSpec, { operator, value, runs }: SloThreshold): ThresholdProblem | undefined {
  if (spec === UNKNOWN_RUNS && (!operator.startsWith('<') || runs !== undefined)) {
    return { what: 'it sets the maximum number of unknown runs', hint: `write ${spec.name}: "<= ${value}"` };
  }
  if (runs !== 'pooled' || spec.shape !== 'number') return undefined;
  return { what: 'this metric has one value per run', hint: 'write "in 9 of 10 runs" instead of "over all runs"' };
}

/** Returns the error for an unquoted threshold that begins with `>`, which YAML reads as a folded block scalar. */
export function unquotedError(where: string, name: string, written: string): UserError {
  const threshold = written === '>' ? '> 10' : written;
  return new UserError(
    `${where}: a threshold that begins with > needs quotes`,
    written,
    `write ${name}: "${threshold}"`,
  );
}

/** Returns a warning, with the likely fix, if every run or no run would meet the threshold. Otherwise undefined. */
function vacuityWarning(name: string, parsed: ParsedName, threshold: SloThreshold, text: string): string | undefined {
  const isFraction = parsed.spec.unit === 'share' && parsed.statistic !== 'count';
  const outcome = vacuousOutcome(threshold, { min: 0, max: isFraction ? 1 : Number.POSITIVE_INFINITY });
  if (outcome === undefined) return undefined;
  const what = `no run can ${outcome === 'met' ? 'miss' : 'meet'} ${name} ${text}`;
  if (!isFraction) return `${what}, because it is never below 0; use a threshold above 0`;
  const isPercentage = !text.endsWith('%') && threshold.value >= 1 && threshold.value <= 100;
  const hint = isPercentage ? `for percent write "${text} %"` : 'use a threshold between 0% and 100%';
  return `${what}, because a fraction is between 0 and 1; ${hint}`;
}

/** Returns the error for a file without thresholds, which would otherwise always pass. */
function emptyFileError(file: string): UserError {
  const hint = 'write a line such as merge_ms.max: "< 10s", or omit --slo';
  return new UserError('the SLO file sets no threshold', file, hint);
}

type ParsedName = Pick<Slo, 'metric' | 'spec' | 'scope' | 'statistic'>;

function parseName(name: string, where: string, scopes: SloScopes, threshold: string): ParsedName {
  const slash = name.lastIndexOf('/');
  const scope = slash < 0 ? undefined : name.slice(0, slash);
  const rest = name.slice(slash + 1);
  const dot = rest.indexOf('.');
  const base = dot < 0 ? rest : rest.slice(0, dot);
  const statistic = dot < 0 ? undefined : rest.slice(dot + 1);
  const spec = base === UNKNOWN_RUNS.name ? UNKNOWN_RUNS : metricSpec(base);
  if (spec === undefined) {
    const known = [...METRICS, UNKNOWN_RUNS].map((metric) => metric.name);
    if (base.includes(':'))
      throw new UserError(`${where}: a scope needs a slash before its metric`, name, 'write SCOPE/METRIC');
    // The dot before a statistic may be what is missing.
    const distributions = statistic === undefined ? METRICS.filter(({ shape }) => shape === 'distribution') : [];
    const keys = distributions.flatMap((metric) => STATISTICS.map((each) => `${metric.name}.${each}`));
    throw new UserError(
      `${where}: unknown metric`,
      base,
      `${didYouMean(base, [...known, ...keys])}valid metrics: ${known.join(', ')}`,
    );
  }
  if (scope !== undefined) checkScope(scope, spec, where, scopes);
  const metric = scope === undefined ? base : `${scope}/${base}`;
  if (isAboutRecoveries(threshold)) {
    if (isRecoveryMetric(name)) return { metric, spec, scope, statistic: undefined };
    throw isRecoveryMetric(base)
      ? new UserError(`${where}: an SLO on recoveries takes no scope or statistic`, name, `write ${base} alone`)
      : new UserError(
          `${where}: this metric has no value for each recovery`,
          name,
          `use ${listed(RECOVERY_TIMES, 'or')}`,
        );
  }
  if (spec.shape === 'number') {
    if (statistic === undefined) return { metric, spec, scope, statistic: undefined };
    throw new UserError(`${where}: ${base} is a single value and has no statistics`, name, `write ${metric} alone`);
  }
  if (statistic === undefined) {
    const what = isRecoveryMetric(name) ? 'a statistic, or a fraction of recoveries' : 'a statistic';
    throw new UserError(
      `${where}: ${base} is a distribution and needs ${what}`,
      name,
      `write ${withStatistic(name, spec, threshold)}`,
    );
  }
  const found = STATISTICS.find((known) => known === statistic);
  if (found === undefined) {
    const hint = `${didYouMean(statistic, STATISTICS)}valid statistics: ${STATISTICS.join(', ')}`;
    throw new UserError(`${where}: unknown statistic of ${base}`, statistic, hint);
  }
  return { metric, spec, scope, statistic: found };
}

/** Corrects an SLO on a distribution. A fraction of anything but runs is meant to be one of recoveries. */
function withStatistic(name: string, { unit }: MetricSpec, threshold: string): string {
  const isValid = (text: string): boolean => !('what' in parseSloThreshold(text, unit));
  if (!isRecoveryMetric(name)) return `${name}.p99`;
  const ofRecoveries = `${threshold.trim()} in 95% of recoveries`;
  if (isValid(ofRecoveries)) return `${name}: "${ofRecoveries}"; the key ${name}.max limits the slowest`;
  if (isValid(threshold)) return `${name}.p99`;
  const meant = threshold.replace(/\S+\s*$/, 'recoveries');
  return `${name}: "${isValid(meant) ? meant : '< 2s in 95% of recoveries'}"`;
}

export function checkScope(scope: string, spec: MetricSpec, where: string, scopes: SloScopes): void {
  const known = scopesOf(spec, scopes);
  if (known.includes(scope)) return;
  if (stepOf({ scope, spec }) !== undefined || (spec.scopes.includes('group') && groupInScope(scope))) return;
  // Only protocols know their message kinds, so only the channel can be validated here.
  const kind = scope.indexOf('.');
  if (kind > 0 && kind < scope.length - 1 && spec.scopes.includes('kind')) {
    if (scopes.channels.includes(scope.slice(0, kind))) return;
  }
  const forms = [
    ...known,
    ...(spec.scopes.includes('step') ? ['after:STEP'] : []),
    ...(spec.scopes.includes('group') ? ['group:NAME'] : []),
  ];
  const hint = known.length === 0 ? 'remove the scope' : `${didYouMean(scope, known)}valid scopes: ${forms.join(', ')}`;
  throw new UserError(`${where}: unknown scope of ${spec.name}`, scope, hint);
}
