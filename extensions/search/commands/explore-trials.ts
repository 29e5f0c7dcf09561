/** `hearsay explore` in the simulator, for one build. */

import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { TRIAL_METRIC_NAMES } from '../../../domain/slo/paired.ts';
import type { OutputDirectory } from '../../../harness/app/execution/files.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { declaredCaveats } from '../../../harness/app/text/caveat-lines.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import { SearchPool } from '../explore/pool.ts';
import { searchedBuilds } from '../explore/searched-builds.ts';
import { exploreText, storeSearch } from '../explore/stored-search.ts';
import { formatTrialProgress, searchSummary } from '../explore/summary.ts';
import { type ShrunkFailure, shrinkFailures } from '../explore/systems/shrunk-failures.ts';
import { type ExploreOptions, explore, shardSize } from '../explore.ts';
import { type ExploreFile, exploreExitCode, exploreFile } from '../explore-file.ts';
import type { FailureGroup } from '../tally.ts';
import { startSession } from './search-session.ts';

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
  const limits = { total: seeds && shardSize(seeds, shard), budgetMs };
  let isStored = false;
  try {
    await using pool = new SearchPool(threads, protocols.sources);
    using session = startSession(io);
    const { signal, elapsedMs } = session;
    const exploration = await explore({
      ...search,
      elapsedMs,
      signal,
      measures: collectsMetrics,
      run: (task) => pool.run('batch', task),
      onProgress: (sum) => session.showProgress(() => formatTrialProgress(sum, limits, elapsedMs(), space, protocols)),
    });
    session.clearProgress();
    const { tally } = exploration;
    const caveats = space.system === undefined ? declaredCaveats(space.protocols, protocols) : [];
    const file = exploreFile({
      hearsay: HEARSAY_VERSION,
      seed,
      all,
      space,
      builds,
      shards: [shard],
      elapsedMs: elapsedMs(),
      ...(caveats.length > 0 && { caveats }),
      ...exploration,
      ...(collectsMetrics ? { measured: TRIAL_METRIC_NAMES, definitions: DEFINITIONS } : {}),
    });
    io.stderr.write(`finished in ${formatDuration(file.elapsedMs)}\n`);
    const stored = storeSearch(file, outDir);
    isStored = true;
    const { system, expect } = space;
    let shrunk: ReadonlyMap<FailureGroup, ShrunkFailure> | undefined;
    if (system !== undefined && stored !== undefined && tally.groups.length > 0 && !signal.aborted) {
      io.stderr.write(`shrinking ${plural(tally.groups.length, 'failure')}; Ctrl-C skips this\n`);
      const { directory } = stored;
      shrunk = await shrinkFailures(tally.groups, { pool, system, expect, threads, directory, signal });
    }
    const exitCode = signal.aborted ? EXIT.interrupted : exploreExitCode(tally);
    const summary = searchSummary(file, (group) => stored?.planPaths.get(group), protocols, exitCode, shrunk);
    printSearch(file, summary, search.json, io);
    return exitCode;
  } catch (error) {
    if (!isStored) outDir?.discard();
    throw error;
  }
}

export function printSearch(file: ExploreFile, summary: string, json: boolean, io: CliIo): void {
  (json ? io.stderr : io.stdout).write(summary);
  if (json) io.stdout.write(exploreText(file));
}
