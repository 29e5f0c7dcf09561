/** `hearsay explore --against`: a differential search. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { Api } from '../../../domain/model/systems/api.ts';
import { coverageOfBlocks } from '../../../domain/model/systems/code-coverage.ts';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { writeOutputFiles } from '../../../harness/app/execution/files.ts';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import { readPlanOrRun } from '../../../harness/app/options/read-plan-argument.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { UserError } from '../../../util/errors.ts';
import { formatDuration } from '../../../util/format.ts';
import type { CodeChange } from '../../go/services/change/code-change.ts';
import { PairComparer } from '../differential/differences.ts';
import { differentialSearch } from '../differential/differential-search.ts';
import { Guide } from '../differential/directed/guide.ts';
import { FALSE_POSITIVE_RATE } from '../differential/error-rates.ts';
import { exampleOf, type Finding, type Pair, type PlanSource, type Recipe } from '../differential/pair.ts';
import { differentialExitCode } from '../differential/result.ts';
import type { ComparisonTask } from '../explore/differential/builds.ts';
import { changedLinesOf } from '../explore/differential/changed-lines.ts';
import { differentialResultFiles } from '../explore/differential/markdown.ts';
import { reportFiles, reportJson } from '../explore/differential/result-file.ts';
import { differentialSummary, formatPairProgress } from '../explore/differential/summary.ts';
import { SearchPool } from '../explore/pool.ts';
import { SystemTrials } from '../explore/systems/system-trials.ts';
import { withSeed } from '../shrink/regenerate-plan.ts';
import { addTally, emptyTally } from '../tally.ts';
import { type Search, startLine } from './explore-trials.ts';
import { startSession } from './search-session.ts';

const NO_APIS = { old: undefined, common: undefined };

const namesIn = (api: Api | undefined): string[] => Object.keys({ ...api?.actions, ...api?.options });

export interface AgainstFlags {
  readonly minChange: number;
  readonly planFile: string | undefined;
  readonly failsOnFlaky: boolean;
}

/** `search.space` is that of the old build. Returns the exit code. */
export async function exploreAgainst(
  search: Search & ComparisonTask,
  { minChange, planFile, failsOnFlaky }: AgainstFlags,
  io: CliIo,
): Promise<number> {
  const { builds, seed, budgetMs, all, threads, outDir } = search;
  try {
    await using pool = new SearchPool(threads);
    const given = planFile === undefined ? undefined : await readComparedPlan(planFile, search);
    const task = { builds, seed, space: search.space };
    const { identities, covered = [], change } = (await pool.run('compareSources', task)) ?? {};
    const isPointless = change?.guards?.length === 0;
    const { old: declared, common: api } = isPointless ? NO_APIS : await pool.run('discoverApis', task);
    const comparison = { ...task, space: { ...search.space, api } };
    if (!isPointless) io.stderr.write(startLine(search));
    using session = startSession(io);
    const { signal, elapsedMs } = session;
    const tally = emptyTally();
    const blocks = new Uint8Array(covered.reduce((sum, file) => sum + file.blocks.length, 0));
    const reached = new Set<number>();
    let first: Pair | undefined;
    const result = await differentialSearch({
      ...search,
      minChange,
      change,
      plans: planSourceOf(given, change, api, seed),
      elapsedMs,
      signal,
      async run(task) {
        const pair = await pool.run('pair', { ...comparison, ...task });
        if (pair?.schedule === 0) addTally(tally, pair.tally);
        if (pair?.schedule === 0 && pair.trial === 0) first = pair;
        for (const [block, count] of pair?.blocks.entries() ?? []) if (count > 0) blocks[block] = count;
        for (const block of pair?.reached.keys() ?? []) reached.add(block);
        return pair;
      },
      onProgress: (...state) =>
        session.showProgress(() => formatPairProgress(...state, budgetMs && budgetMs - elapsedMs())),
    });
    session.clearProgress();
    if (!isPointless) tally.code = coverageOfBlocks(covered, blocks);
    if (!isPointless) io.stderr.write(`finished in ${formatDuration(elapsedMs())}\n`);
    const hasNews = result.regressions.length + result.unconfirmed.length > 0;
    const resultDir = outDir ?? (hasNews ? createRunDirectory(undefined, seed, new Date()) : undefined);
    const report = {
      hearsay: HEARSAY_VERSION,
      exitCode: differentialExitCode(result, { interrupted: signal.aborted, failsOnFlaky }),
      ...comparison,
      identities,
      all,
      minChange,
      failsOnFlaky,
      falsePositiveRate: FALSE_POSITIVE_RATE,
      elapsedMs: elapsedMs(),
      ...result,
      changedLines: change && changedLinesOf(change, reached),
      onPlan: given && first && worseIn(first, minChange, change),
      leftOut: namesIn(declared).filter((name) => !namesIn(api).includes(name)),
      tally,
      directory: resultDir?.path,
    };
    if (resultDir !== undefined)
      writeOutputFiles(resultDir, { ...reportFiles(report), ...differentialResultFiles(report) });
    (search.json ? io.stderr : io.stdout).write(differentialSummary(report));
    if (search.json) io.stdout.write(reportJson(report));
    return report.exitCode;
  } catch (error) {
    outDir?.discard();
    throw error;
  }
}

async function readComparedPlan(file: string, { space, protocols }: Search): Promise<Plan> {
  const { catalog } = space.system ? (await SystemTrials.load(space.system)).subject.registry : protocols;
  const { plan } = await readPlanOrRun(file, catalog);
  const names = plan.channels.map(({ protocol }) => protocol);
  if (names.some((name) => space.protocols.includes(name))) return plan;
  throw new UserError(`the plan is for ${names.join(', ')}`, file, 'name that with --protocol or --system');
}

/** Without source, the plans are those of a plain search. A given plan runs as it is, and then with other seeds. */
function planSourceOf(
  given: Plan | undefined,
  change: CodeChange | undefined,
  api: Api | undefined,
  seed: string,
): PlanSource {
  if (given === undefined && change !== undefined) return new Guide(change, Object.keys(api?.actions ?? {}), seed);
  let next = 0;
  const recipeOf = (index: number): Recipe =>
    given === undefined
      ? { type: 'sample', index }
      : { type: 'given', plan: index === 0 ? given : withSeed(given, `${given.seed}~${seed}-${index}`) };
  return { next: () => ({ recipe: recipeOf(next++), end: () => undefined }) };
}

/** Returns all that is worse in one pair, whether or not other schedules confirm it. */
function worseIn(pair: Pair, minChange: number, change: CodeChange | undefined): Finding[] {
  const common = { pairs: 1, scope: 'the given plan', example: exampleOf(pair) };
  return [...new PairComparer(minChange, change?.words).compare(pair)].flatMap(([name, difference]) => {
    const { sign, old, new: after, unit, failure, error } = difference;
    return sign > 0 ? [{ name, old, new: after, unit, failure, error, ...common }] : [];
  });
}
