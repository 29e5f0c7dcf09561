/** Ranks findings by harm, and relates symptoms to their causes. Every format lists them in this order. */

import { formatNumber, formatTimestamp, listed } from '../../../util/format.ts';
import type { ProcessLine } from '../history.ts';
import { definitionOf } from '../properties/catalogue.ts';
import type { PropertyResult, Witness } from '../verdict.ts';
import { sequenceRows } from './sequence-excerpt.ts';
import { describeViolation } from './verdict-display.ts';

/** Lost or wrong data; members that do not recover; missed SLOs and regressions; missing evidence; the rest. */
export const HARMS = ['data', 'recovery', 'slo', 'evidence', 'note'] as const;
export type Harm = (typeof HARMS)[number];

export const byHarm = (a: { readonly harm: Harm }, b: { readonly harm: Harm }): number =>
  HARMS.indexOf(a.harm) - HARMS.indexOf(b.harm);

type Named = Pick<PropertyResult, 'name'> & Partial<Pick<PropertyResult, 'details'>>;

export const harmOfViolation = ({ name, details }: Named): Harm =>
  definitionOf(name).harm !== undefined || details?.isData === true ? 'data' : 'recovery';

export function harmOf(result: PropertyResult): Harm {
  const { name, verdict, violations, expected = [], isOpen } = result;
  if (verdict === 'invalid') return harmOfViolation(result);
  if (verdict === 'unknown' || isOpen) return 'evidence';
  const { harm = 'anomaly' } = definitionOf(name);
  return harm !== 'anomaly' && violations + expected.length > 0 ? 'data' : 'note';
}

/** Describes a violation in plain words. */
export const titleOf = ({ name, details }: Named): string =>
  details?.isData === true ? 'data did not converge in time' : describeViolation(name);

export const isMemberFailure = ({ name }: Named): boolean => definitionOf(name).checks === 'processes';

/** Returns the violation from which a violation or a lack of evidence follows, if any. That has no cause itself. */
export function explainingViolation(
  result: PropertyResult,
  all: readonly PropertyResult[],
): PropertyResult | undefined {
  const { name, verdict, reason, witness } = result;
  const isReported = verdict === 'invalid' || verdict === 'unknown' || isExcused(result);
  if (!isReported) return undefined;
  const violated = all.filter((other) => other !== result && other.verdict === 'invalid');
  const { followsFrom = [] } = definitionOf(name);
  const fork = violated.find(
    (cause) =>
      cause.name === 'total-order' &&
      cause.channel === result.channel &&
      (hasForm(cause, 'forked') || hasForm(cause, 'skipped')),
  );
  const hasWrongDelivery = ['duplicate', 'altered', 'unwritten'].some((form) => hasForm(result, form));
  if (fork !== undefined && followsFrom.includes('fork') && !hasWrongDelivery) return fork;
  if (harmOf(result) === 'data') {
    const isUnreplicated = (cause: PropertyResult): boolean =>
      cause.name === 'lost-writes' && cause.channel === result.channel && hasForm(cause, 'unreplicated');
    return name === 'convergence' ? violated.find(isUnreplicated) : undefined;
  }
  const words = new Set(`${reason} ${witness?.summary}`.split(/[^\w-]+/));
  const failure = violated.find(
    (cause) =>
      isMemberFailure(cause) &&
      (verdict === 'unknown' ||
        followsFrom.includes('any-failed-member') ||
        (followsFrom.includes('named-failed-member') && membersOf(cause).some((member) => words.has(member)))),
  );
  // A checkpoint that fails can end the run before its final reads.
  const hasStopped = all.some((other) => other.name === 'steps' && other.verdict === 'unknown');
  const checkpoint = verdict === 'unknown' && hasStopped && violated.find((cause) => cause.name === 'checkpoints');
  if (checkpoint) return failure ?? checkpoint;
  if (failure !== undefined || !followsFrom.includes('split')) return failure;
  const split = violated.find(
    (cause) =>
      cause.name === 'convergence' &&
      cause.channel === result.channel &&
      harmOf(cause) === 'recovery' &&
      hasForm(cause, 'missing-'),
  );
  return split && (explainingViolation(split, all) ?? split);
}

/** Sorts by harm, with each symptom after the causes of that harm. */
export function causesFirst(all: readonly PropertyResult[]): PropertyResult[] {
  return all
    .map((result) => ({ result, cause: explainingViolation(result, all) }))
    .map(({ result, cause }) => ({ result, harm: harmOf(cause ?? result), isSymptom: Number(cause !== undefined) }))
    .sort((a, b) => byHarm(a, b) || a.isSymptom - b.isSymptom)
    .map(({ result }) => result);
}

const hasForm = ({ forms = [] }: PropertyResult, prefix: string): boolean =>
  forms.some(({ form }) => form.startsWith(prefix));

const isExcused = ({ violations, judgedShare = 1, isOpen }: PropertyResult): boolean =>
  violations > 0 || judgedShare < 1 || isOpen === true;

const linesOf = (witness: Witness | undefined) => (witness?.lines ?? []) as readonly Partial<ProcessLine>[];

const membersOf = ({ witness, forms = [] }: PropertyResult): string[] =>
  [witness, ...forms.map((form) => form.witness)].flatMap(linesOf).flatMap((line) => line?.member ?? []);

export const describePorts = (ports: readonly number[]): string =>
  ports.length === 0
    ? 'accepts no TCP connections from other hosts'
    : `listens on TCP ${ports.length === 1 ? 'port' : 'ports'} ${listed(ports.map(String))}`;

/** Returns a witness as text: its summary and sequences, the adapter's errors, and the process's ports and log. */
export function evidenceOf(witness: Witness | undefined): string[] {
  const diagnostics = linesOf(witness).flatMap((line) => {
    if (line?.type !== 'process') return [];
    const { member } = line;
    if (line.event === 'error') {
      const { call, count = 0, since = 0, error = '' } = line;
      const times =
        count === 1 ? `at ${formatTimestamp(since)}` : `${formatNumber(count)} times from ${formatTimestamp(since)}`;
      const isOfCode = /^(Type|Syntax)Error: /.test(error);
      return [
        `The adapter's ${call}() failed at ${member} ${times}: ${error}`,
        ...(isOfCode ? ["That error arose in the adapter's own code, which did not handle this response."] : []),
      ];
    }
    if (line.event !== 'state') return [];
    const { log = [], ports } = line;
    return [
      ...(ports === undefined ? [] : [`${member} ${describePorts(ports)}.`]),
      log.length === 0 ? `${member} has logged nothing since it started.` : `The log of ${member} ends with:`,
      ...log.map((text) => `| ${text}`),
    ];
  });
  return witness === undefined
    ? []
    : [witness.summary, ...sequenceRows(witness).map((row) => `| ${row}`), ...diagnostics];
}
