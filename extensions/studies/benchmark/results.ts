/** Reads the results in a benchmark's directory: for each scenario, a row per system and settings. */
import { join } from 'node:path';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { areCurrent, DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { recheckStoredRun } from '../../../harness/app/execution/stored-run.ts';
import { UserError } from '../../../util/errors.ts';
import { type BenchmarkCell, type BenchmarkRun, discardReasonOf, storedRuns } from './cells.ts';
import type { BenchmarkScenario } from './definitions.ts';
import { type Estimate, estimateOf } from './estimates.ts';
import type { MeasureName } from './measures.ts';
import { summarizeForBenchmark } from './run-figures.ts';

export interface BenchmarkRow {
  readonly cell: BenchmarkCell;
  readonly runs: readonly BenchmarkRun[];
  /** Why a run for this row was discarded. */
  readonly discardReason?: string | undefined;
}

export interface ScenarioResult {
  readonly scenario: BenchmarkScenario;
  /** Only the systems and settings that were attempted. */
  readonly rows: readonly BenchmarkRow[];
}

export async function readResults(out: string, cells: readonly BenchmarkCell[]): Promise<ScenarioResult[]> {
  const rows: BenchmarkRow[] = [];
  for (const cell of cells) {
    const runs: BenchmarkRun[] = [];
    for (const run of storedRuns(out, cell)) runs.push(await withCurrentValues(out, run, cell.scenario));
    const discardReason = discardReasonOf(out, cell);
    if (runs.length > 0 || discardReason !== undefined) rows.push({ cell, runs, discardReason });
  }
  const comparable = withOneRevision(rows);
  const scenarios = [...new Set(cells.map(({ scenario }) => scenario))];
  return scenarios.map((scenario) => ({ scenario, rows: comparable.filter(({ cell }) => cell.scenario === scenario) }));
}

/** Rows are ranked against each other, so if their values follow several revisions, only the current ones stay. */
export function withOneRevision(rows: readonly BenchmarkRow[]): readonly BenchmarkRow[] {
  if (new Set(rows.flatMap(({ runs }) => runs.map(({ definitions }) => definitions))).size <= 1) return rows;
  return rows.map((row) => ({
    ...row,
    runs: row.runs.map((run) => (areCurrent(run) ? run : { ...run, figures: {} })),
  }));
}

/** Measures a run of another version of hearsay again, if its history allows that. */
async function withCurrentValues(
  out: string,
  stored: BenchmarkRun,
  scenario: BenchmarkScenario,
): Promise<BenchmarkRun> {
  if (areCurrent(stored)) return stored;
  const { folder, version, build, where } = stored;
  const contexts: CheckContext[] = [];
  const options = { partial: false, write: false, slo: null, onChecked: (found: CheckContext) => contexts.push(found) };
  const rechecked = await recheckStoredRun(join(out, folder), options).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
  });
  const [context] = contexts;
  if (rechecked === undefined || context === undefined) return stored;
  const run = summarizeForBenchmark(rechecked.verdict, context, scenario);
  return { ...run, folder, version, build, where, definitions: DEFINITIONS };
}

/** Returns undefined if the row lacks the value, or if the system's file leaves it out. */
export const estimateIn = ({ cell, runs }: BenchmarkRow, name: MeasureName): Estimate | undefined =>
  cell.contender.omits?.[name] === undefined ? estimateOf(name, runs) : undefined;

/** Returns the system's title, with a suffix if it runs in the simulator. */
export const titleOf = ({ contender: { title, protocol } }: BenchmarkCell): string =>
  protocol === undefined ? title : `${title} (simulated)`;

export const maxRunCount = (results: readonly ScenarioResult[]): number =>
  Math.max(0, ...results.flatMap(({ rows }) => rows.map(({ runs }) => runs.length)));
