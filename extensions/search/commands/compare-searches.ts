/**
 * `hearsay compare` for two searches: how a change to a protocol's code affected its verdicts and its typical metrics.
 */

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import { exitCodeFor, worstExit } from '../../../domain/model/results/exit-code.ts';
import { areCurrent } from '../../../domain/slo/definitions.ts';
import {
  comparePairs,
  DEFAULT_SEARCH_CHANGE,
  MIN_CHANGED_TRIALS,
  type PairedRow,
  type SearchMetrics,
} from '../../../domain/slo/paired.ts';
import { writeOutputFiles } from '../../../harness/app/execution/files.ts';
import { caveatLines, storedCaveats } from '../../../harness/app/text/caveat-lines.ts';
import { createOutDirectory } from '../../../harness/cli/common/flags.ts';
import { type CliIo, terminalOf } from '../../../harness/cli/common/io.ts';
import { jsonLine } from '../../../harness/cli/common/json-output.ts';
import type { CompareSearchesOptions } from '../../../harness/cli/extension-points.ts';
import { resultFiles } from '../../../harness/gates/multi-run/result-files.ts';
import { FOOTER, table as markdownTable } from '../../../reports/markdown/layout.ts';
import type { Outcome } from '../../../reports/summary/model.ts';
import type { Table } from '../../../reports/table.ts';
import { tableLines } from '../../../reports/terminal/layout.ts';
import { UserError } from '../../../util/errors.ts';
import { formatNumber, percent, plural } from '../../../util/format.ts';
import { markdownText } from '../../../util/markdown.ts';
import { EXPLORE_FILE, explorePathOf, readExploreFile } from '../explore/stored-search.ts';
import { resultText } from '../explore/summary.ts';
import { type ExploreFile, exploreExitCode, haveSamePlans, searchDifference } from '../explore-file.ts';
import { type VerdictChange, verdictChanges } from '../verdict-changes.ts';

export function isSearch(path: string): boolean {
  return basename(explorePathOf(path)) === EXPLORE_FILE && existsSync(explorePathOf(path));
}

/** Compares two searches trial by trial. Rejects with a UserError if they are not comparable. */
export async function compareSearches(
  before: string,
  after: string,
  { change = DEFAULT_SEARCH_CHANGE, out, markdown, json, gate, allowRegression }: CompareSearchesOptions,
  io: CliIo,
): Promise<{ readonly text: string; readonly code: number }> {
  const [a, b] = [await readSearch(before), await readSearch(after)];
  const difference = searchDifference(a, b);
  if (difference !== undefined) {
    const hint = 'run both with the same flags and --seed';
    throw new UserError(`the two searches differ in ${difference}`, undefined, hint);
  }
  const verdicts = verdictChanges(a, b);
  const hasWorseVerdict = verdicts.some(({ change }) => change === 'worse');
  const isSystem = a.space.system !== undefined;
  for (const [{ all, measured }, path] of [
    [a, before],
    [b, after],
  ] as const) {
    if (hasWorseVerdict || (isSystem ? all : measured !== undefined)) continue;
    throw new UserError(
      'the search stored no metrics for its trials',
      path,
      'repeat it with --keep-going and --out DIR',
    );
  }
  const [older, newer] = [metricsOf(a), metricsOf(b)];
  // A search stores no histories, so values of another definition cannot be computed again.
  const notComparable = areCurrent(a, b) ? [] : [...new Set([...older.names, ...newer.names])];
  const trials = haveSamePlans(a, b) ? older.trials : [];
  const caveats = [...storedCaveats([a, b]), ...(isSystem ? [VERDICTS_ONLY] : [])];
  const rows = areCurrent(a, b) ? comparePairs({ trials, names: older.names }, newer, change) : [];
  const decided = ({ tally }: ExploreFile): number => tally.valid + tally.invalid;
  const ownCode = gate && exploreExitCode(b.tally);
  const result = {
    rows,
    verdicts,
    trials: isSystem ? Math.min(decided(a), decided(b)) : maxTrials(rows),
    notComparable,
    ...(ownCode && { gate: `the newer search does not pass: ${resultText(b.tally, ownCode)}` }),
    ...(a.generator !== b.generator && { plansDiffer: true }),
    ...(caveats.length > 0 && { caveats }),
  };
  const hasRegression = hasWorseVerdict || rows.some((row) => row.change === 'worse');
  const compared = exitCodeFor({ failed: hasRegression, unknown: missingEvidenceIn(result) !== undefined });
  const code = worstExit([allowRegression ? undefined : compared, ownCode]);
  const text = json ? jsonLine(result) : markdown ? markdownOf(result) : table(result, io);
  const outDir = createOutDirectory(out);
  if (outDir !== undefined) writeOutputFiles(outDir, resultFiles(outcomeOf(result, b, code), markdownOf(result)));
  return { text, code };
}

function outcomeOf(result: ComparedSearches, { space }: ExploreFile, exitCode: number): Outcome {
  const { rows, verdicts, caveats = [] } = result;
  const status =
    (['worse', 'unclear', 'better'] as const).find((change) => textsOf(verdicts, change).length > 0) ?? 'same';
  return {
    name: 'comparison of searches',
    subject: space.protocols.join(', '),
    result: { exitCode, reason: conclusion(result).replace('\n', '; ') },
    changes: [
      { name: 'verdicts', status, detail: verdicts.map(({ text }) => text).join('; ') || 'no verdict changed' },
      ...rows.map((row) => ({
        name: row.figure.name,
        status: row.change,
        detail: `${row.figure.doc}, ${ratioText(row)}`,
      })),
    ],
    caveats,
  };
}

const VERDICTS_ONLY = 'a search of a system has no metrics, so only its verdicts are compared';

interface ComparedSearches {
  /** The trials that both sides have a result for. */
  readonly trials: number;
  readonly verdicts: readonly VerdictChange[];
  readonly rows: readonly PairedRow[];
  /** The metrics that a side measured by another definition. */
  readonly notComparable: readonly string[];
  /** The sides come from versions of hearsay that generate different plans. */
  readonly plansDiffer?: boolean;
  readonly caveats?: readonly string[];
  /** With `--gate`: why the newer search fails by itself. */
  readonly gate?: string;
}

async function readSearch(path: string): Promise<ExploreFile> {
  if (isSearch(path)) return readExploreFile(explorePathOf(path));
  const hint = 'pass two directories from hearsay explore --out, or two from hearsay nemesis --runs';
  throw new UserError('one side is a search, and the other is not', path, hint);
}

const metricsOf = ({ tally, measured = [] }: ExploreFile): SearchMetrics => ({
  names: measured,
  trials: tally.figures,
});

const CHANGE_LABELS = { worse: 'regression', better: 'improvement', same: 'unchanged' } as const;

const tableOf = ({ rows }: ComparedSearches): Table => ({
  title: 'metric',
  columns: ['after / before', 'trials', 'higher', 'lower', { text: '' }],
  rows: rows.map((row) => ({
    title: row.figure.doc,
    cells: [ratioText(row), String(row.trials), percent(row.higher), percent(row.lower), CHANGE_LABELS[row.change]],
  })),
});

/**
 * Formats `1.3 times` or `1.9 times, never in 12 trials`. `lost` counts the trials in which the measured event no
 * longer occurs.
 */
function ratioText({ ratio, trials, lost }: PairedRow): string {
  if (lost === trials) return 'never';
  return `${formatNumber(ratio)} times${lost === 0 ? '' : `, never in ${plural(lost, 'trial')}`}`;
}

const maxTrials = (rows: readonly PairedRow[]): number => Math.max(0, ...rows.map(({ trials }) => trials));

const textsOf = (verdicts: readonly VerdictChange[], change: VerdictChange['change']): string[] =>
  verdicts.filter((each) => each.change === change).map(({ text }) => text);

const notesOf = ({ caveats = [], verdicts }: ComparedSearches): string[] => [...caveats, ...textsOf(verdicts, 'same')];

/** Returns the evidence that is missing to conclude "no regression", or undefined if there is enough. */
function missingEvidenceIn({ trials, verdicts, notComparable, plansDiffer }: ComparedSearches): string | undefined {
  if (plansDiffer) return 'not comparable: another version of hearsay generated other plans: repeat the older search';
  if (notComparable.length > 0) {
    return `not comparable: ${notComparable.join(', ')}; another version of hearsay defined them differently: repeat that search`;
  }
  const unclear = textsOf(verdicts, 'unclear');
  if (unclear.length > 0) return `undecided: ${unclear.join('; ')}`;
  if (trials === 0) return 'nothing to compare: no trial measured a metric on both sides';
  const isEnough = trials >= MIN_CHANGED_TRIALS;
  const missing = missingEvidence('noRegression', { before: trials, after: trials, isEnough });
  return missing && `${missing}: repeat both searches with more --runs`;
}

function conclusion(result: ComparedSearches): string {
  const { rows, notComparable } = result;
  const listRows = (change: PairedRow['change']): string =>
    [
      ...textsOf(result.verdicts, change),
      ...rows.filter((row) => row.change === change).map((row) => `${row.figure.doc} (${ratioText(row)})`),
    ].join('; ');
  const [regressions, improvements] = [listRows('worse'), listRows('better')];
  const missing = missingEvidenceIn(result);
  const caveat = notComparable.length === 0 ? '' : `; ${missing}`;
  const compared = regressions === '' ? (missing ?? 'no regression') : `regressions: ${regressions}${caveat}`;
  const first = result.gate === undefined ? compared : `${compared}; ${result.gate}`;
  return improvements === '' ? first : `${first}\nimprovements: ${improvements}`;
}

function table(result: ComparedSearches, io: CliIo): string {
  const heading = `${plural(result.trials, 'trial')} of the same plans on both sides`;
  return [
    heading,
    ...(result.rows.length === 0 ? [] : tableLines(tableOf(result), terminalOf(io, io.stdout))),
    ...caveatLines(notesOf(result)),
    conclusion(result),
    '',
  ].join('\n');
}

function markdownOf(result: ComparedSearches): string {
  const notes = notesOf(result)
    .map((text) => `\nnote: ${markdownText(text)}\n`)
    .join('');
  return `**${conclusion(result).replace('\n', '. ')}**\n\n${markdownTable(tableOf(result))}\n${notes}\n${FOOTER}\n`;
}
