/** Reads the results in a benchmark's directory: for each scenario, a row per system and settings. */
import { join } from 'node:path';
import { recheckStoredRun } from '../../../harness/app/execution/stored-run.ts';
import type { CheckContext } from '../../../harness/facts/checker.ts';
import { UserError } from '../../../harness/model/errors.ts';
import { DEFINITIONS, isComparable } from '../../../harness/slo/definitions.ts';
import { type BenchmarkCell, type BenchmarkRun, discardReasonOf, storedRuns } from './cells.ts';
import type { BenchmarkScenario } from './definitions.ts';
import { type Estimate, estimateOf } from './estimates.ts';
import type { MeasureName } from './measures.ts';
import { FIGURES, summarizeForBenchmark } from './run-figures.ts';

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
  const scenarios = [...new Set(cells.map(({ scenario }) => scenario))];
  return scenarios.map((scenario) => ({ scenario, rows: rows.filter(({ cell }) => cell.scenario === scenario) }));
}

export const isCurrent = ({ definitions, figures }: BenchmarkRun): boolean =>
  definitions === DEFINITIONS && FIGURES.probedMembers in figures;

/**
 * Measures a run of another version of hearsay again. If that is impossible, drops the values whose definition has
 * changed.
 */
async function withCurrentValues(
  out: string,
  stored: BenchmarkRun,
  scenario: BenchmarkScenario,
): Promise<BenchmarkRun> {
  if (isCurrent(stored)) return stored;
  const { folder, version, build, where, definitions, figures } = stored;
  const contexts: CheckContext[] = [];
  const options = { partial: false, write: false, slo: null, onChecked: (found: CheckContext) => contexts.push(found) };
  const rechecked = await recheckStoredRun(join(out, folder), options).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
  });
  const [context] = contexts;
  if (rechecked !== undefined && context !== undefined) {
    const run = summarizeForBenchmark(rechecked.verdict, context, scenario);
    return { ...run, folder, version, build, where, definitions: DEFINITIONS };
  }
  const comparable = Object.entries(figures).filter(([name]) => isComparable(name, definitions));
  return { ...stored, figures: Object.fromEntries(comparable) };
}

/** Returns undefined if the row lacks the value, or if the system's file leaves it out. */
export const estimateIn = ({ cell, runs }: BenchmarkRow, name: MeasureName): Estimate | undefined =>
  cell.contender.omits?.[name] === undefined ? estimateOf(name, runs) : undefined;

/** Returns the system's title, with a suffix if it runs in the simulator. */
export const titleOf = ({ contender: { title, protocol } }: BenchmarkCell): string =>
  protocol === undefined ? title : `${title} (simulated)`;

export const maxRunCount = (results: readonly ScenarioResult[]): number =>
  Math.max(0, ...results.flatMap(({ rows }) => rows.map(({ runs }) => runs.length)));
