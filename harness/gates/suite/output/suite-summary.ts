/** What every format says about a suite. */

import { relative } from 'node:path';
import type { Outcome, Result } from '../../../../reports/summary/model.ts';
import { type Detail, fitResult, inBrackets, withWarning, wordOf } from '../../../../reports/summary/result.ts';
import { sloDetail } from '../../../../reports/summary/slos.ts';
import { expectedPhrase } from '../../../model/expectation.ts';
import { configPhrase } from '../../../model/omitted-keys.ts';
import { EXIT } from '../../../model/verdict.ts';
import { plural } from '../../../util/format.ts';
import { harmsOf } from '../../multi-run/harm.ts';
import { outcomeOf, type SeriesSummary } from '../../multi-run/series-summary.ts';
import type { ScenarioError, ScenarioResult, SuiteResult } from '../suite.ts';

export interface ScenarioRow {
  readonly name: string;
  readonly status: 'valid' | 'allowed' | 'invalid' | 'unknown';
  readonly word: Result['word'] | 'error' | 'interrupted';
  readonly outcome: Outcome;
  /** Undefined if it ended with an error. */
  readonly series?: SeriesSummary;
  /** Its own page, relative to the suite's directory. */
  readonly report?: string | undefined;
}

export interface SuiteSummary {
  readonly result: Result;
  /** The subjects, revisions and seed. */
  readonly facts: readonly string[];
  readonly rows: readonly ScenarioRow[];
  /** The counts that stand beside each scenario's result. */
  readonly heads: readonly string[];
  cellsOf(row: ScenarioRow): string[];
}

const countOf = (items: readonly { readonly status: string }[], ...statuses: string[]): number =>
  items.filter(({ status }) => statuses.includes(status)).length;

const COLUMNS: Readonly<Record<string, (series: SeriesSummary, outcome: Outcome) => string | number | undefined>> = {
  'valid runs': ({ model }) => `${model.verdicts.valid} of ${model.runs.length}`,
  'SLOs met': ({ model: { slos } }) =>
    slos.length === 0 ? undefined : `${countOf(slos, 'met')} of ${slos.length - countOf(slos, 'not-due')}`,
  'SLOs not due': ({ model }) => countOf(model.slos, 'not-due') || undefined,
  'properties held': ({ model }) => model.properties?.held,
  'not checked': ({ model }) => model.properties?.unchecked.length,
  regressions: ({ compared }, { changes }) => compared && countOf(changes, 'worse', 'accepted'),
};

export function summarizeSuite(suite: SuiteResult): SuiteSummary {
  const { revision, against, notCompared, seed } = suite;
  const rows = suite.scenarios.map((scenario) => rowOf(scenario, suite));
  const columns = Object.entries(COLUMNS).filter(([, read]) =>
    rows.some(({ series, outcome }) => series && read(series, outcome) !== undefined),
  );
  const facts = [
    ...new Set(rows.map(({ outcome: { subject, backend } }) => backend && `${subject} on ${backend}`)),
    revision && `revision ${revision}`,
    against && `against ${against}`,
    notCompared,
    `seed ${seed}`,
  ];
  return {
    result: resultOf(suite, rows),
    facts: facts.flatMap((fact) => fact || []),
    rows,
    heads: columns.map(([head]) => head),
    cellsOf: ({ series, outcome }) => columns.map(([, read]) => String((series && read(series, outcome)) ?? '-')),
  };
}

function rowOf(scenario: ScenarioResult | ScenarioError, { dir, notCompared }: SuiteResult): ScenarioRow {
  const { name } = scenario;
  if ('error' in scenario) {
    const { exitCode, error: reason } = scenario;
    const outcome = { name, subject: '', result: { exitCode, reason }, changes: [], notCompared, caveats: [] };
    return { name, status: 'unknown', word: exitCode === EXIT.interrupted ? 'interrupted' : 'error', outcome };
  }
  const { series } = scenario;
  const { word, hasWarning } = series.model.result;
  const report = series.runs.report && relative(dir, series.runs.report);
  const status = hasWarning ? 'allowed' : word === 'failed' ? 'invalid' : word;
  return { name, status, word, outcome: outcomeOf(series), series, report };
}

function resultOf({ exitCode, seed, notCompared }: SuiteResult, rows: readonly ScenarioRow[]): Result {
  const red = rows.filter(({ word }) => word !== 'valid').map(({ name }) => name);
  const expectations = rows.flatMap(({ series }) => series?.model.expectations ?? []);
  const gone = expectations.filter(({ occurred, checked }) => occurred === 0 && checked > 0).length;
  const met = countOf(
    rows.flatMap(({ series }) => series?.model.slos ?? []),
    'met',
  );
  const accepted = countOf(
    rows.flatMap(({ outcome }) => outcome.changes),
    'accepted',
  );
  const all = plural(rows.length, 'scenario');
  const harms = rows
    .flatMap(({ series, word, outcome: { result } }) => {
      if (word === 'error')
        return { rank: 1, title: result.reason.replace(/[:;(].*/s, '').trim(), text: result.reason };
      return series === undefined || word === 'valid' ? [] : harmsOf(series);
    })
    .sort((a, b) => a.rank - b.rank);
  const harmAt = (detail: Detail): string => {
    const titles = [...new Set(harms.map(({ title }) => title))].slice(0, detail === 'names' ? 2 : 1);
    return harms[0] === undefined ? '' : `${detail === 'values' ? harms[0].text : titles.join(', ')}; `;
  };
  const reasonAt = (detail: Detail): string =>
    [
      red.length === 0
        ? `${all} passed`
        : `${harmAt(detail)}${red.length} of ${all} did not pass${inBrackets(red, detail)}`,
      red.length === 0 && met > 0 && `${plural(met, 'SLO')} met`,
      notCompared !== undefined && (detail === 'counts' ? 'not compared' : notCompared),
      accepted > 0 && `${plural(accepted, 'regression')} accepted`,
      ...expectedPhrase(expectations),
      gone > 0 && detail !== 'counts' && `${plural(gone, 'expected failure')} did not occur`,
    ]
      .filter(Boolean)
      .join(', ') + configPhrase(rows.flatMap(({ outcome }) => outcome.caveats));
  return withWarning(fitResult(wordOf(exitCode), exitCode, reasonAt, undefined, seed), countOf(rows, 'allowed') > 0);
}

/** The notes of all scenarios, expected failures first. A note that several share stands once. */
export function notesOf({ rows }: SuiteSummary) {
  const all = rows.flatMap(({ name, series }) => series?.model.notes.map((note) => ({ ...note, name })) ?? []);
  return [...new Map(all.map(({ text, kind }) => [text, kind]))]
    .map(([text, kind]) => {
      const names = all.filter((note) => note.text === text).map(({ name }) => name);
      return {
        kind,
        text: `in ${names.length === rows.length && rows.length > 1 ? 'all scenarios' : names.join(', ')}: ${text}`,
      };
    })
    .sort((a, b) => Number(b.kind === 'expected') - Number(a.kind === 'expected'));
}

/** Why a scenario did not pass, and the regressions that were accepted. */
export function findingsOf({ series, outcome, word }: ScenarioRow): { text: string; witness?: string | undefined }[] {
  const found = [
    ...(word === 'valid' ? [] : (series?.model.failures ?? [])).map(({ text, slo, runs: [first] }) => ({
      text,
      witness: slo
        ? `worst run: ${sloDetail(slo)}`
        : first?.detail && `run ${first.number}, seed ${first.seed}: ${first.detail}`,
    })),
    ...outcome.changes
      .filter(({ status }) => status === 'worse' || status === 'accepted')
      .map(({ status, detail }) => ({ text: `${status === 'worse' ? '' : 'accepted '}regression: ${detail}` })),
  ];
  return found.length > 0 || word === 'valid' ? found : [{ text: outcome.result.reason }];
}
