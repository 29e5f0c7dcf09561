import { join } from 'node:path';
import { type OutputDirectory, writeOutputFiles } from '../../../harness/app/execution/files.ts';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { declaredCaveats } from '../../../harness/app/text/caveat-lines.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { trapInterrupt } from '../../../harness/host/interrupt.ts';
import { withMaskedSettings } from '../../../harness/model/plans/masked-settings.ts';
import { EXIT } from '../../../harness/model/verdict.ts';
import { HEARSAY_VERSION } from '../../../harness/model/version.ts';
import { DEFINITIONS } from '../../../harness/slo/definitions.ts';
import { TRIAL_METRIC_NAMES } from '../../../harness/slo/paired.ts';
import { formatDuration, plural } from '../../../harness/util/format.ts';
import { codeCoverageFiles } from '../explore/code-coverage.ts';
import { openSearchPool, openSystemPool, type SearchPool } from '../explore/pool.ts';
import { searchedBuilds } from '../explore/searched-builds.ts';
import { formatTrialProgress, searchSummary } from '../explore/summary.ts';
import type { ShrunkFailure } from '../explore/systems/shrunk-failures.ts';
import { failureName, shrinkFailures } from '../explore/systems/shrunk-failures.ts';
import { type ExploreOptions, explore, shardSize } from '../explore.ts';
import { type ExploreFile, exploreExitCode, exploreFile } from '../explore-file.ts';
import type { FailureGroup } from '../tally.ts';
import { createSearchLine } from './search-progress.ts';

/** The search's result file in the `--out` directory. */
export const EXPLORE_FILE = 'explore.json';

export interface Search
  extends Pick<ExploreOptions, 'space' | 'seed' | 'seeds' | 'budgetMs' | 'shard' | 'all' | 'threads'> {
  readonly protocols: ProtocolSet;
  readonly json: boolean;
  readonly outDir: OutputDirectory | undefined;
}

export function startLine({ space, seed, seeds, budgetMs, threads }: Search): string {
  const count = seeds === undefined ? 'trials' : plural(seeds, 'trial');
  const time = budgetMs === undefined ? '' : ` for ${seeds === undefined ? '' : 'at most '}${formatDuration(budgetMs)}`;
  return `seed ${seed}: ${count} of ${space.protocols.join(', ')}${time} on ${plural(threads, 'thread')}\n`;
}

/** Returns the exit code. */
export async function exploreAndShow(search: Search, io: CliIo): Promise<number> {
  const { protocols, space, seed, seeds, budgetMs, shard, all, threads, outDir } = search;
  io.stderr.write(startLine(search));
  // Collecting metrics takes 20% longer, and only `compare` reads them. A system's trials would wait out every bound.
  const collectsMetrics = all && outDir !== undefined && space.system === undefined;
  const builds = await searchedBuilds(space, protocols);
  const controller = new AbortController();
  const interrupt = trapInterrupt(() => controller.abort());
  const progress = createSearchLine(io);
  const startMs = performance.now();
  const spentMs = (): number => performance.now() - startMs;
  const limits = { total: seeds && shardSize(seeds, shard), budgetMs };
  let pool: SearchPool | undefined;
  let isStored = false;
  try {
    const systemPool = space.system && openSystemPool(threads, space.system);
    const opened = systemPool ?? openSearchPool(threads, protocols.sources);
    pool = opened;
    const exploration = await explore({
      ...search,
      elapsedMs: spentMs,
      measures: collectsMetrics,
      run: (task) => opened.run(task),
      onProgress: (sum) => progress.update(() => formatTrialProgress(sum, limits, spentMs(), space, protocols)),
      signal: controller.signal,
    });
    progress.clear();
    const { tally } = exploration;
    const elapsedMs = Math.round(spentMs());
    const caveats = space.system === undefined ? declaredCaveats(space.protocols, protocols) : [];
    const file = exploreFile({
      hearsay: HEARSAY_VERSION,
      seed,
      all,
      space,
      builds,
      shards: [shard],
      elapsedMs,
      ...(caveats.length > 0 && { caveats }),
      ...exploration,
      ...(collectsMetrics ? { measured: TRIAL_METRIC_NAMES, definitions: DEFINITIONS } : {}),
    });
    // Save failures even without --out.
    const resultDir = outDir ?? (tally.groups.length > 0 ? createRunDirectory(undefined, seed, new Date()) : undefined);
    io.stderr.write(`finished in ${formatDuration(elapsedMs)}\n`);
    const paths = storeExploration(file, resultDir);
    isStored = true;
    let shrunk: ReadonlyMap<FailureGroup, ShrunkFailure> | undefined;
    if (systemPool && resultDir !== undefined && tally.groups.length > 0 && !controller.signal.aborted) {
      io.stderr.write(`shrinking ${plural(tally.groups.length, 'failure')}; Ctrl-C skips this\n`);
      shrunk = await shrinkFailures(tally.groups, {
        pool: systemPool,
        expect: space.expect,
        threads,
        directory: resultDir.path,
        signal: controller.signal,
      });
    }
    const exitCode = controller.signal.aborted ? EXIT.interrupted : exploreExitCode(tally);
    print(
      file,
      searchSummary(file, (group) => paths.get(group), protocols, exitCode, shrunk),
      search.json,
      io,
    );
    return exitCode;
  } catch (error) {
    if (!isStored) outDir?.discard();
    throw error;
  } finally {
    progress.clear();
    interrupt.end();
    await pool?.end();
  }
}

/** Prints the summary, and stores the result if there is an output directory. */
export function showExploration(
  file: ExploreFile,
  outDir: OutputDirectory | undefined,
  json: boolean,
  io: CliIo,
  protocols: ProtocolSet,
): void {
  const paths = storeExploration(file, outDir);
  print(
    file,
    searchSummary(file, (group) => paths.get(group), protocols),
    json,
    io,
  );
}

/** Writes explore.json and one plan per kind of failure, and returns the paths of the plans. */
function storeExploration(file: ExploreFile, outDir: OutputDirectory | undefined): ReadonlyMap<FailureGroup, string> {
  const paths = new Map<FailureGroup, string>();
  if (outDir !== undefined) {
    const plans = file.tally.groups.map((group, index) => {
      const name = `${failureName(group, index)}.plan.json`;
      paths.set(group, join(outDir.path, name));
      return [name, `${JSON.stringify(group.plan, withMaskedSettings, 1)}\n`];
    });
    writeOutputFiles(outDir, {
      ...Object.fromEntries(plans),
      ...codeCoverageFiles(file.tally.code),
      [EXPLORE_FILE]: `${JSON.stringify(file, withMaskedSettings)}\n`,
    });
  }
  return paths;
}

function print(file: ExploreFile, summary: string, json: boolean, io: CliIo): void {
  (json ? io.stderr : io.stdout).write(summary);
  if (json) io.stdout.write(`${JSON.stringify(file, withMaskedSettings)}\n`);
}
