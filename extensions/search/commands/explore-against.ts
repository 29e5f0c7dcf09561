/** `hearsay explore --against`: a differential search. */
import { writeOutputFiles } from '../../../harness/app/execution/files.ts';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { type Interruption, trapInterrupt } from '../../../harness/host/interrupt.ts';
import type { Api } from '../../../harness/model/api.ts';
import { HEARSAY_VERSION } from '../../../harness/model/version.ts';
import { formatDuration } from '../../../harness/util/format.ts';
import { differentialExitCode, differentialSearch } from '../differential/differential-search.ts';
import { FALSE_POSITIVE_RATE } from '../differential/error-rates.ts';
import type { ComparisonTask } from '../explore/differential/builds.ts';
import { openPairPool } from '../explore/differential/pair-pool.ts';
import { reportFiles, reportJson } from '../explore/differential/result-file.ts';
import { differentialSummary, formatPairProgress } from '../explore/differential/summary.ts';
import { addTally, emptyTally } from '../tally.ts';
import { type Search, startLine } from './explore-trials.ts';
import { createSearchLine } from './search-progress.ts';

const namesIn = (api: Api | undefined): string[] => Object.keys({ ...api?.actions, ...api?.options });

/** `search.space` is that of the old build. Returns the exit code. */
export async function exploreAgainst(search: Search & ComparisonTask, minChange: number, io: CliIo): Promise<number> {
  const { builds, seed, budgetMs, all, threads, outDir } = search;
  const controller = new AbortController();
  let interrupt: Interruption | undefined;
  const progress = createSearchLine(io);
  const pool = openPairPool(threads);
  try {
    const api = await pool.prepare({ builds, seed, space: search.space });
    const comparison = { builds, seed, space: { ...search.space, api } };
    const identities = await pool.identify(comparison);
    io.stderr.write(startLine(search));
    interrupt = trapInterrupt(() => controller.abort());
    const tally = emptyTally();
    const startMs = performance.now();
    const elapsedMs = (): number => Math.round(performance.now() - startMs);
    const result = await differentialSearch({
      ...search,
      minChange,
      elapsedMs,
      signal: controller.signal,
      async run(task) {
        const pair = await pool.run({ ...comparison, ...task });
        if (pair) addTally(tally, pair.schedule === 0 ? pair.tally : { ...emptyTally(), code: pair.tally.code });
        return pair;
      },
      onProgress: (...state) => progress.update(() => formatPairProgress(...state, budgetMs && budgetMs - elapsedMs())),
    });
    progress.clear();
    io.stderr.write(`finished in ${formatDuration(elapsedMs())}\n`);
    const hasNews = result.regressions.length + result.unconfirmed.length > 0;
    const resultDir = outDir ?? (hasNews ? createRunDirectory(undefined, seed, new Date()) : undefined);
    const report = {
      hearsay: HEARSAY_VERSION,
      exitCode: differentialExitCode(result, controller.signal.aborted),
      ...comparison,
      identities,
      all,
      minChange,
      falsePositiveRate: FALSE_POSITIVE_RATE,
      elapsedMs: elapsedMs(),
      ...result,
      leftOut: namesIn(search.space.api).filter((name) => !namesIn(api).includes(name)),
      tally,
      directory: resultDir?.path,
    };
    if (resultDir !== undefined) writeOutputFiles(resultDir, reportFiles(report));
    (search.json ? io.stderr : io.stdout).write(differentialSummary(report));
    if (search.json) io.stdout.write(reportJson(report));
    return report.exitCode;
  } catch (error) {
    outDir?.discard();
    throw error;
  } finally {
    progress.clear();
    interrupt?.end();
    await pool.end();
  }
}
