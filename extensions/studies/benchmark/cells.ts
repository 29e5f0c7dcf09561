/**
 * A benchmark cell is one combination of system, settings and scenario. Each stores its runs in a directory, so a
 * benchmark can be resumed.
 */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { SummarizedRun, Summary } from '../../../domain/slo/summary.ts';
import type { ClusterName } from '../../../harness/app/cluster-registry.ts';
import { readText } from '../../../harness/app/execution/files.ts';
import type { Subject } from '../../../harness/app/subjects/subject.ts';
import { storedSummary } from '../../../harness/gates/multi-run/stored-runs.ts';
import { removeFile } from '../../../harness/host/directories.ts';
import { MARKERS, writeAtomically } from '../../../harness/run/store/store.ts';
import { type BenchmarkScenario, type Contender, type ContenderSettings, LEADER } from './definitions.ts';

/** Which settings a system runs with. `curve-1` has the first of its `curve`. Also the name of a directory. */
export type Column = 'default' | 'tuned' | `curve-${number}`;

export interface BenchmarkCell {
  readonly contender: Contender;
  readonly column: Column;
  readonly scenario: BenchmarkScenario;
}

/** How a benchmarked system runs on this machine: the system under test and its backend. */
export interface ContenderSetup {
  readonly subject: Subject;
  readonly cluster: ClusterName;
}

/** Returns every combination, apart from those whose faults need a role that the system lacks. */
export function cellsOf(contenders: readonly Contender[], scenarios: readonly BenchmarkScenario[]): BenchmarkCell[] {
  return scenarios.flatMap((scenario) =>
    contenders
      .filter((contender) => hasRolesFor(contender, scenario))
      .flatMap((contender) => columnsOf(contender, scenario).map((column) => ({ contender, column, scenario }))),
  );
}

export function columnsOf({ tuned, curve = [] }: Contender, scenario: BenchmarkScenario): Column[] {
  if (scenario.curve === true) return ['default', ...curve.map((_, index) => `curve-${index + 1}` as const)];
  return tuned === undefined ? ['default'] : ['default', 'tuned'];
}

/** Returns the settings that a column changes. */
export function settingsOf({ tuned, curve }: Contender, column: Column): ContenderSettings {
  if (column === 'default') return {};
  return (column === 'tuned' ? tuned : curve?.[Number(column.slice('curve-'.length)) - 1]) ?? {};
}

/** Returns the system's own name for a scenario's role. */
export const systemRoleOf = ({ roles = {} }: Contender, role: string): string | undefined =>
  Object.entries(roles).find(([name]) => name === role)?.[1];

const hasRolesFor = (contender: Contender, { faults }: BenchmarkScenario): boolean =>
  contender.roles?.[LEADER] !== undefined || faults.every(({ role }) => role !== LEADER);

export const cellDirectory = ({ contender, column, scenario }: BenchmarkCell): string =>
  join(contender.name, column, scenario.name);
export const runDirectory = (cell: BenchmarkCell, run: number): string => join(cellDirectory(cell), `run-${run}`);

export interface BenchmarkRun extends SummarizedRun {
  /** Relative to the benchmark's directory. */
  readonly folder: string;
  /** The version that the system reports. */
  readonly version: string | undefined;
  /** Undefined if the run did not identify it. */
  readonly build?: Summary['build'];
  /** The machine and date of the run. */
  readonly where: string;
  /** The revision of the definitions that the values follow. */
  readonly definitions: number;
}

/** File in a cell's directory that records why its last run was discarded. */
const DISCARD_REASON_FILE = 'why-missing.txt';

/** Returns a run finished by an earlier invocation, or undefined if there is none. */
function storedRun(out: string, cell: BenchmarkCell, run: number): BenchmarkRun | undefined {
  const dir = runDirectory(cell, run);
  const summary = storedSummary(join(out, dir));
  if (summary === undefined) return undefined;
  const { runs, subject, build, definitions } = summary;
  const machine = readText(join(out, dir, MARKERS.machine), "the run's machine").trim();
  return runs[0] && { ...runs[0], folder: dir, version: subject.version, build, where: machine, definitions };
}

/** Records why a run of the cell was discarded. An undefined `reason` clears the record. */
export function recordDiscardReason(out: string, cell: BenchmarkCell, reason: string | undefined): void {
  const dir = join(out, cellDirectory(cell));
  mkdirSync(dir, { recursive: true });
  if (reason === undefined) removeFile(join(dir, DISCARD_REASON_FILE));
  else writeAtomically(join(dir, DISCARD_REASON_FILE), `${reason}\n`);
}

export function discardReasonOf(out: string, cell: BenchmarkCell): string | undefined {
  const file = join(out, cellDirectory(cell), DISCARD_REASON_FILE);
  return existsSync(file) ? readText(file, 'the reason for a discarded run').trim() : undefined;
}

/** Returns the numbers of the cell's run directories, including unfinished runs. */
function runNumbers(out: string, cell: BenchmarkCell): number[] {
  const dir = join(out, cellDirectory(cell));
  const names = existsSync(dir) ? readdirSync(dir) : [];
  return names.flatMap((name) => Number(/^run-(\d+)$/.exec(name)?.[1] ?? 0) || []).sort((a, b) => a - b);
}

export function storedRuns(out: string, cell: BenchmarkCell): BenchmarkRun[] {
  return runNumbers(out, cell).flatMap((run) => storedRun(out, cell, run) ?? []);
}
