/** The findings of one run or of several, in the order of harm, with each symptom under its cause. */

import { AMOUNT_SPECS } from '../../domain/facts/metrics/declarations/amounts.ts';
import { specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import { type PropertyName, uncheckedName } from '../../domain/model/properties/catalogue.ts';
import {
  byHarm,
  evidenceOf,
  explainingViolation,
  type Harm,
  harmOf,
  harmOfViolation,
  isMemberFailure,
  titleOf,
} from '../../domain/model/results/harm.ts';
import type { PropertyResult, RunVerdict } from '../../domain/model/verdict.ts';
import type { NamedReason, SummarizedRun } from '../../domain/slo/summary.ts';
import { capitalize, plural } from '../../util/format.ts';
import { backlogFindings } from './load.ts';
import type { Finding, PropertyRow, RunRow, SloRow } from './model.ts';
import { amountsText } from './notes.ts';
import { sloDetail, tallyText } from './slos.ts';

/** A first screen shows at most this many. */
export const MAX_FINDINGS = 5;

const NOTHING_MORE = { evidence: [], effects: [], runs: [] } as const;
/** In the order in which they set the exit code. */
const FAILURES = ['invalid', 'missed', 'unknown'] as const;
const STATUSES: readonly Finding['status'][] = [...FAILURES, 'allowed', 'unchecked'];

/** Of equal harm, what fails the command comes first. */
export const inOrder = <Each extends Finding>(findings: readonly Each[]): Each[] =>
  findings.toSorted((a, b) => byHarm(a, b) || STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status));

/**
 * Returns those that the first screen shows, and how many it leaves out. Why the command failed is always among them.
 */
export function firstScreen<Each extends Finding>(findings: readonly Each[], max = MAX_FINDINGS): [Each[], number] {
  const [failure] = FAILURES.flatMap((wanted) => findings.find(({ status }) => status === wanted) ?? []);
  const shown = findings.slice(0, max);
  if (failure !== undefined && !shown.includes(failure)) shown.splice(-1, 1, failure);
  return [shown, findings.length - shown.length];
}

/** A metric that counts failures has their harm. */
export function harmOfMetric(name: string): Harm {
  const amount = AMOUNT_SPECS.get(name);
  return amount === undefined ? 'slo' : amount.isData ? 'data' : 'recovery';
}

/** A witness prefix naming the violated safety clause of a broadcast or decision. Only `shrink --witness` needs it. */
const SAFETY_CLAUSE = /^(Validity|Totality|Consistency|Integrity|No duplication): /;

/** `rows` are those of the run's properties, in the same order. */
export function findingsOfRun(
  { properties, overrun, backlog }: Pick<RunVerdict, 'properties' | 'overrun' | 'backlog'>,
  rows: readonly PropertyRow[],
  slos: readonly SloRow[],
): Finding[] {
  const causes = properties.map((property) => explainingViolation(property, properties));
  const lineOf = ({ name, protocol = MAELSTROM_PROTOCOL, reason }: PropertyRow): string =>
    // A note has the details of the stall.
    `${name}${protocol === MAELSTROM_PROTOCOL ? '' : ` (${protocol})`}: ${reason.replace(`${overrun}; `, 'possibly due to a stall of this machine: ')}`;
  const ofProperties = properties.flatMap((property: PropertyResult, index): Finding | [] => {
    const row = rows[index] as PropertyRow;
    if (!row.isNotable || row.status === 'valid' || causes[index] !== undefined) return [];
    const harm = harmOf(property);
    const evidence = evidenceOf(property.witness).map((line) => line.replace(SAFETY_CLAUSE, ''));
    const effects = rows
      .filter(({ status }, other) => causes[other] === property && (status === 'invalid' || status === 'unknown'))
      .map(lineOf);
    const found = { ...NOTHING_MORE, harm, status: row.status, property: property.name, effects };
    return row.status === 'invalid' || harm === 'data'
      ? { ...found, text: capitalize(titleOf(property)), evidence: [lineOf(row), ...evidence] }
      : { ...found, text: lineOf(row), evidence };
  });
  const broken = properties.flatMap(({ name, verdict }, index) =>
    verdict === 'invalid' ? { name, cause: causes[index]?.name } : [],
  );
  const ofSlos = slos.flatMap((slo) => sloFinding(slo, []));
  return inOrder(withCountsUnderCauses([...ofProperties, ...backlogFindings(backlog), ...ofSlos], () => [broken]));
}

export function findingsOfRuns(
  runs: readonly SummarizedRun[],
  rows: readonly RunRow[],
  slos: readonly SloRow[],
  regressions: readonly Finding[] = [],
): Finding[] {
  const loss = runs.find((run) => run.loss !== undefined)?.loss;
  const measured = [...slos.flatMap((slo) => sloFinding(slo, rows)), ...regressions];
  // The SLOs and regressions on counts of failures say how many there were, but not which.
  const firstLoss = measured.find(({ harm, property }) => harm === 'data' && property === loss?.name);
  const shown = measured.map((each) =>
    each === firstLoss && loss !== undefined
      ? { ...each, evidence: [...each.evidence, ...(loss.evidence ?? [])] }
      : each,
  );
  const violations = propertyFindings(runs, rows, 'invalid');
  const isViolated = runs.some(({ broken = [] }) => broken.some(({ name }) => name === loss?.name));
  const excused = firstLoss !== undefined || isViolated ? [] : excusedLoss(runs, loss);
  const all = [...violations, ...propertyFindings(runs, rows, 'unknown'), ...shown, ...excused];
  return inOrder(
    withCountsUnderCauses(all, (missed) => missed.runs.map(({ number }) => runs[number - 1]?.broken ?? [])),
  );
}

type Violations = readonly Pick<NamedReason, 'name' | 'cause'>[];

/**
 * Moves each missed SLO on a count of failures under the violation that explains it in all the runs that `violationsOf`
 * returns for it. That is the violation of its own property, or the cause of that; unless it counts data, also a member
 * that crashed or hung.
 */
function withCountsUnderCauses(
  findings: readonly Finding[],
  violationsOf: (missed: Finding) => readonly Violations[],
): Finding[] {
  const causes = findings.map((finding) => {
    const { status, property, harm } = finding;
    if (status !== 'missed' || property === undefined) return undefined;
    const [name, ...others] = violationsOf(finding).map((all) => {
      const own = all.find((each) => each.name === property);
      return own?.cause ?? own?.name ?? all.find((each) => harm !== 'data' && isMemberFailure(each))?.name;
    });
    if (name === undefined || others.some((other) => other !== name)) return undefined;
    return findings.find((cause) => cause.status === 'invalid' && cause.property === name);
  });
  return findings.flatMap((finding, index) => {
    if (causes[index] !== undefined) return [];
    const effects = findings
      .filter((_, other) => causes[other] === finding)
      .map(({ text }) => text.replace(/^./, (first) => first.toLowerCase()));
    return { ...finding, effects: [...finding.effects, ...effects] };
  });
}

/** An interrupted run is expected to lack evidence. */
export const countsAs = (run: Pick<SummarizedRun, 'verdict' | 'isInterrupted'>, verdict: string): boolean =>
  run.verdict === verdict && !(run.isInterrupted && verdict === 'unknown');

/** Groups the runs with this verdict by property, most frequent first. */
function propertyFindings(runs: readonly SummarizedRun[], rows: readonly RunRow[], status: 'invalid' | 'unknown') {
  const groups = new Map<
    PropertyName,
    { readonly row: RunRow; readonly found: NamedReason; readonly all: NamedReason[] }[]
  >();
  for (const [index, row] of rows.entries()) {
    if (!countsAs(runs[index] ?? row, status)) continue;
    const all = reasonsOf(runs[index]);
    for (const found of all)
      if (found.cause === undefined) groups.getOrInsertComputed(found.name, () => []).push({ row, found, all });
  }
  return [...groups]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([name, group]): Finding => {
      const { found, all } = group[0] as (typeof group)[number];
      const count = `in ${group.length} of ${plural(rows.length, 'run')}`;
      const named = { name, details: { isData: found.isData ?? false } };
      const title = titleOf(named);
      return {
        status,
        property: name,
        ...(status === 'invalid'
          ? { harm: harmOfViolation(named), text: `${capitalize(title)} ${count} (${name})`, brief: [title, title] }
          : { harm: 'evidence', text: `${name} lacks evidence ${count}` }),
        evidence: found.evidence ?? [],
        effects: all
          .filter(({ cause }) => cause === name)
          .map((effect) =>
            effect.reason.startsWith(effect.name) ? effect.reason : `${effect.name}: ${effect.reason}`,
          ),
        runs: group.map(({ row, found }) => ({ ...row, detail: found.reason })),
      };
    });
}

/** A run that is not invalid has at most one reason. */
export const reasonsOf = (run: SummarizedRun | undefined): NamedReason[] => [
  ...(run?.broken ?? [run?.why ?? { name: uncheckedName('a property'), reason: '' }]),
];

/** Lost data is a finding even if no claim rules it out, or the loss is expected. */
function excusedLoss(runs: readonly SummarizedRun[], first: NamedReason | undefined): Finding[] {
  if (first === undefined) return [];
  const count = `${runs.filter(({ loss }) => loss !== undefined).length} of ${plural(runs.length, 'run')}`;
  const text = `${capitalize(titleOf(first))} in ${count} (${first.name}), which is excused or expected`;
  const amounts = amountsText(runs);
  const evidence = [...(amounts === undefined ? [] : [`${capitalize(amounts)}.`]), ...(first.evidence ?? [])];
  return [{ ...NOTHING_MORE, harm: 'data', status: 'allowed', property: first.name, text, evidence }];
}

function sloFinding(slo: SloRow, rows: readonly RunRow[]): Finding[] {
  const { status, name, title, threshold, overRuns } = slo;
  if (status !== 'missed' && status !== 'unknown') return [];
  const found = {
    ...NOTHING_MORE,
    status,
    metric: name,
    property: AMOUNT_SPECS.get(name)?.property,
    harm: status === 'missed' ? harmOfMetric(name) : ('evidence' as const),
    brief:
      status === 'missed' ? ([specOfName(name)?.title ?? name, `${name} ${threshold} was missed`] as const) : undefined,
  };
  const label = `${capitalize(title)}: ${name}`;
  if (overRuns?.tally === undefined) return [{ ...found, text: `${label} ${sloDetail(slo)}` }];
  const { tally, required, each } = overRuns;
  const text = `${label} ${threshold} was met in ${tallyText(tally)}; required: ${required}`;
  if (tally.ofRecoveries)
    return [{ ...found, text, evidence: [`the slowest took ${slo.measured}`, ...(slo.reason?.split('; ') ?? [])] }];
  const runs = rows.flatMap((row, index) =>
    each[index]?.status === status ? [{ ...row, detail: each[index].measured ?? 'not measured' }] : [],
  );
  // In every run, the reason is the same.
  const isAll = status === 'unknown' && runs.length === rows.length;
  return [isAll ? { ...found, text: `${label} ${sloDetail(slo)}` } : { ...found, text, runs, slo }];
}
