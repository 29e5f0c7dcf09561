/** Combines the results of tests that each ran some of a file's scenarios, as the jobs of a CI matrix do. */

import { cpSync, existsSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import * as z from 'zod';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { UNKNOWN_RUNS } from '../../../domain/slo/slo-file.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { isDirectory, readText } from '../../app/execution/files.ts';
import { createRunDirectory } from '../../app/execution/run-directory.ts';
import { SUITE_RESULT_FILE } from '../../app/execution/suite-directory.ts';
import { sha256 } from '../../app/subjects/identity/digest.ts';
import { commitOf, repositoryOf } from '../../revisions/git.ts';
import { FILES } from '../../run/store/store.ts';
import { gateDirectories } from '../multi-run/output-files.ts';
import { readSummary, storedSeries } from '../multi-run/read-summary.ts';
import { summarizeSeries } from '../multi-run/series-summary.ts';
import { readSuiteText } from './file/find-file.ts';
import { exitCodeOfScenarios, hasDueSlo, type SuiteOptions } from './run-suite.ts';
import type { Outcome, Suite, SuiteInputs, SuiteResult } from './suite.ts';
import { exitCodeOfUpgrade, UPGRADE_RESULT } from './upgrade/result.ts';

type Flags = Pick<SuiteOptions, 'runs' | 'maxRuns' | 'seed' | 'allowRegression' | 'failOnFlaky' | 'timeLimit'> &
  Pick<SuiteResult, 'against'>;

export async function inputsOf({ path }: Suite, { against, ...flags }: Flags): Promise<SuiteInputs> {
  const repository = await repositoryOf(dirname(path), path);
  return {
    commit: await commitOf('HEAD', repository),
    file: sha256(readSuiteText(path).text).slice(0, 12),
    version: HEARSAY_VERSION,
    '--against': against && ((await commitOf(against, repository)) ?? against),
    '--allow-regression': flags.allowRegression,
    '--fail-on-flaky': flags.failOnFlaky,
    '--time-limit': flags.timeLimit,
    '--runs': flags.runs,
    '--max-runs': flags.maxRuns,
    '--seed': flags.seed,
  };
}

const optionalText = z.string().optional();
const PART = z.object({
  seed: optionalText,
  revision: optionalText,
  against: optionalText,
  notCompared: optionalText,
  untestedChanges: z.array(z.string()).optional(),
  missedChanges: z.array(z.string()).optional(),
  changedFiles: z.array(z.string()).optional(),
  inputs: z.record(z.string(), z.unknown()),
  scenarios: z.array(
    z.object({
      name: z.string(),
      exitCode: z.int(),
      reason: z.string(),
      report: optionalText,
      upgrade: UPGRADE_RESULT.optional(),
    }),
  ),
});
type Part = z.infer<typeof PART> & { readonly dir: string };

/** `from` is the output of one test, or has several as its subdirectories. */
function readParts(from: string): Part[] {
  if (!isDirectory(from))
    throw new UserError('--combine needs a directory', from, 'name the one that has the --out of each test');
  return ['.', ...readdirSync(from)].flatMap((name) => {
    const path = join(from, name, SUITE_RESULT_FILE);
    if (!existsSync(path)) return [];
    const text = readText(path, 'the result of a test');
    try {
      return { ...PART.parse(JSON.parse(text)), dir: dirname(path) };
    } catch {
      throw new UserError('the result of a test is corrupt, or of an earlier version', path, 'run that test again');
    }
  });
}

function differenceOf(part: Part, inputs: SuiteInputs): string | undefined {
  const key = Object.keys(inputs).find((each) => part.inputs[each] !== inputs[each]);
  return key && `another ${key} (${part.inputs[key] ?? 'none'}, expected ${inputs[key] ?? 'none'})`;
}

const unknown = (name: string, error: string): Outcome => ({ name, error, exitCode: exitCodeFor({ unknown: true }) });

/** Copies a scenario's results to `out`, and evaluates their summaries again. */
function collect(name: string, parts: readonly Part[], inputs: SuiteInputs, out: string): Outcome {
  const [stored, second] = parts.flatMap((part) =>
    part.scenarios.flatMap((each) => (each.name === name ? { ...each, part } : [])),
  );
  if (stored === undefined) return unknown(name, 'no result; see the log of the job that should have run it');
  const { part, exitCode, reason, report, upgrade } = stored;
  if (second !== undefined) return unknown(name, `two results: ${part.dir} and ${second.part.dir}; remove one`);
  const difference = differenceOf(part, inputs);
  if (difference !== undefined) return unknown(name, `result of ${difference}; run the scenario again`);
  const [source, copy] = [join(part.dir, name), join(out, name)];
  if (isDirectory(source)) cpSync(source, copy, { recursive: true, verbatimSymlinks: true });
  if (upgrade !== undefined) return { name, upgrade, exitCode: exitCodeOfUpgrade(upgrade) };
  if (report === undefined && exitCode !== EXIT.ok) return { name, error: reason, exitCode };
  // The old build did not start.
  const isAlone = report === join(gateDirectories(name).after, FILES.report);
  const dir = part.against === undefined ? copy : gateDirectories(copy)[isAlone ? 'after' : 'comparison'];
  try {
    const series = summarizeSeries({ ...storedSeries(dir, readSummary(dir)), report: join(dir, FILES.report) });
    const isWhole = part.against === undefined || isAlone || series.compared !== undefined;
    if (isWhole && series.model.result.exitCode === exitCode) return { name, series };
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
  }
  return unknown(name, `incomplete result: ${join(part.dir, relative(out, dir))}; run the scenario again`);
}

/** A test of some scenarios assumes that a shared SLO is due in another. Only all results together can refute that. */
function withIdleSlos({ scenarios }: Suite, outcomes: readonly Outcome[]): readonly Outcome[] {
  if (
    exitCodeOfScenarios(outcomes) !== EXIT.ok ||
    outcomes.some((each) => 'series' in each && hasDueSlo(each.series.runs.summary))
  )
    return outcomes;
  return outcomes.map((outcome, index) =>
    'series' in outcome && scenarios[index]?.sharedSlos.some(({ spec }) => spec !== UNKNOWN_RUNS)
      ? unknown(outcome.name, 'no SLO is due in any scenario; add a scenario that measures one, or remove them')
      : outcome,
  );
}

/** A scenario passes only if `from` has exactly one result for it, which has these inputs. */
export function combineSuite(
  suite: Suite,
  from: string,
  { inputs, out, isSelection }: Pick<SuiteOptions, 'out' | 'isSelection'> & { readonly inputs: SuiteInputs },
): SuiteResult {
  const parts = readParts(from);
  const { path: dir } = createRunDirectory(out, 'combined', new Date());
  const collected = suite.scenarios.map(({ name }) => collect(name, parts, inputs, dir));
  const scenarios = isSelection ? collected : withIdleSlos(suite, collected);
  const current = parts.filter((part) => differenceOf(part, inputs) === undefined);
  const all = (key: 'seed' | 'revision' | 'against' | 'notCompared'): string[] =>
    [...new Set(current.flatMap((part) => part[key] ?? []))].sort();
  // Each part has compared the builds of all the file's subjects.
  const missedChanges = current.find((part) => part.missedChanges)?.missedChanges;
  return {
    dir,
    seed: all('seed').length === 1 ? all('seed')[0] : undefined,
    // The suffix "-dirty" stays if any part has it, and "the same build" only if all do.
    revision: all('revision').at(-1),
    against: all('against')[0],
    notCompared: all('notCompared')[0],
    untestedChanges: current.every((part) => part.untestedChanges) ? current[0]?.untestedChanges : undefined,
    missedChanges,
    changedFiles: current[0]?.changedFiles,
    scenarios,
    exitCode: exitCodeOfScenarios(scenarios, missedChanges),
  };
}
