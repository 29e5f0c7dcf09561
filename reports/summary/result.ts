/** The result line: one word, the reason, and the exit code. */

import { causesFirst } from '../../domain/model/results/harm.ts';
import { configPhrase } from '../../domain/model/systems/omitted-keys.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { names, plural } from '../../util/format.ts';
import type { PropertyCounts, Result, SloRow } from './model.ts';
import { tallyText } from './slos.ts';

/** Output fits this many columns. */
export const MAX_COLUMNS = 100;

/** How much a result line tells: names with values or reasons, several names, one name, or counts alone. */
export type Detail = 'values' | 'names' | 'name' | 'counts';
const DETAILS: readonly Detail[] = ['values', 'names', 'name', 'counts'];
const MAX_NAMES = 4;

/** Returns the most detailed line that fits. The tables above it have everything. */
export function fitResult(
  word: Result['word'],
  exitCode: number,
  reasonAt: (detail: Detail) => string,
  columns = MAX_COLUMNS,
  seed?: string,
): Result {
  // Unquoted, the derived seed 1-2 reads as a range.
  const shownSeed = seed?.replace(/^\d+-\d+$/, '"$&"');
  const end = `${seed === undefined ? '' : `seed ${shownSeed}, `}exit code ${exitCode}`;
  const lines = DETAILS.map((detail) => `${word}: ${reasonAt(detail)}; ${end}`);
  const line = lines.find(({ length }) => length <= columns) ?? lines.at(-1) ?? '';
  return { word, exitCode, reason: reasonAt('values'), line };
}

export function wordOf(exitCode: number): Result['word'] {
  if (exitCode === EXIT.ok) return 'valid';
  return exitCode === EXIT.invalid ? 'invalid' : exitCode === EXIT.slo ? 'failed' : 'unknown';
}

/** Returns ` (a, b)`, or nothing if only counts are wanted. */
export function inBrackets(all: readonly string[], detail: Detail): string {
  const unique = [...new Set(all)];
  if (detail === 'counts') return '';
  return ` (${detail === 'name' && unique.length > 1 ? `${unique[0]}, ...` : names(unique, MAX_NAMES)})`;
}

/**
 * `14 properties hold`, with what that leaves out. If the subject guarantees none of them, they are hearsay's defaults.
 */
function heldText(counts: PropertyCounts, detail: Detail): string {
  const kind = counts.guaranteed === 0 ? 'default ' : '';
  const held = plural(counts.valid, `${kind}property holds`, `${kind}properties hold`);
  const unchecked = counts.unchecked === 0 ? [] : [`${counts.unchecked} not checked`];
  return [held, ...unchecked, ...excusedPhrase(counts.excused, detail)].join(', ');
}

export const excusedPhrase = (count: number, detail: Detail): string[] =>
  count === 0 ? [] : [`${detail === 'counts' ? count : plural(count, 'violation')} excused`];

export const withWarning = (result: Result, isNeeded: boolean): Result =>
  isNeeded && result.word === 'valid' ? { ...result, hasWarning: true } : result;

/**
 * Returns a phrase for each status that SLOs have, worst first. Those that were met are only mentioned if none is
 * missed or unknown.
 */
export function sloPhrases(slos: readonly SloRow[], detail: Detail): string[] {
  const having = (wanted: SloRow['status']) => slos.filter(({ status }) => status === wanted);
  const [missed, unknown, met, notDue] = [having('missed'), having('unknown'), having('met'), having('not-due')];
  const due = plural(slos.length - notDue.length, 'SLO');
  const named = (rows: readonly SloRow[]): string =>
    inBrackets(
      rows.map((row) => (detail === 'values' ? explained(row) : row.name)),
      detail,
    );
  const phrases: string[] = [];
  if (missed.length > 0) phrases.push(`${missed.length} of ${due} missed${named(missed)}`);
  if (unknown.length > 0) {
    const isSecond = missed.length > 0;
    const which = isSecond && detail === 'name' ? '' : named(unknown);
    phrases.push(`${unknown.length}${isSecond ? '' : ` of ${due}`} unknown${which}`);
  }
  const isPassing = phrases.length === 0;
  if (isPassing && met.length > 0)
    phrases.push(`${plural(met.length, 'SLO')} met`, ...(detail === 'counts' ? [] : thinEvidencePhrase(met)));
  if (notDue.length === 0) return phrases;
  if (phrases.length === 0) return [`no SLO was due${named(notDue)}`];
  return [...phrases, `${notDue.length} not due${isPassing ? named(notDue) : ''}`];
}

/** Names the first SLO that was met on too little evidence. */
export const thinEvidencePhrase = (slos: readonly SloRow[]): string[] =>
  slos.flatMap(({ status, tooFew }) => (status === 'met' && tooFew ? `but ${tooFew}` : [])).slice(0, 1);

function explained({ status, name, measured, threshold, reason, overRuns }: SloRow): string {
  if (status !== 'missed') return reason === undefined ? name : `${name}: ${reason}`;
  if (overRuns?.tally === undefined) return `${name} ${measured ?? 'not measured'}, threshold ${threshold}`;
  return `${name} ${threshold} in ${tallyText(overRuns.tally)}`;
}

export function runResult(
  run: Pick<RunVerdict, 'verdict' | 'exitCode' | 'seed' | 'properties' | 'caveats' | 'backlog'>,
  counts: PropertyCounts,
  slos: readonly SloRow[],
  columns?: number,
): Result {
  const { verdict, exitCode, seed } = run;
  const expected = run.properties.flatMap((property) => property.expected ?? []).length;
  const isInterrupted = exitCode === EXIT.interrupted;
  const counted = (wanted: 'invalid' | 'unknown', verb: string, detail: Detail): string => {
    const all = causesFirst(run.properties).flatMap((each) => (each.verdict === wanted ? each.name : []));
    return `${all.length} of ${plural(counts.applicable, 'property', 'properties')} ${verb}${inBrackets(all, detail)}`;
  };
  const reasonAt = (detail: Detail): string => {
    if (verdict === 'invalid') return counted('invalid', 'violated', detail);
    if (verdict === 'unknown') {
      const verb = counts.unknown === 1 ? 'lacks evidence' : 'lack evidence';
      const gap = counts.unknown === 0 ? 'no property of the subject was checked' : counted('unknown', verb, detail);
      return [...(exitCode === EXIT.slo ? sloPhrases(slos, detail).slice(0, 1) : []), gap].join(', ');
    }
    if (isInterrupted) return heldText(counts, detail);
    const held = [heldText(counts, detail), ...(expected === 0 ? [] : [plural(expected, 'expected failure')])];
    return [...(exitCode === EXIT.ok ? held : []), ...sloPhrases(slos, detail)].join(', ');
  };
  const caveats = `${run.backlog === undefined ? '' : '; saturated'}${configPhrase(run.caveats)}`;
  const result = fitResult(
    isInterrupted ? verdict : wordOf(exitCode),
    exitCode,
    (detail) => `${reasonAt(detail)}${caveats}${isInterrupted ? '; interrupted' : ''}`,
    columns,
    seed,
  );
  return withWarning(result, expected + counts.open + counts.excused > 0 || caveats !== '');
}
