/** `hearsay explore --against`: a differential search. */
import { writeOutputFiles } from '../../app/execution/files.ts';
import { createRunDirectory } from '../../app/execution/run-directory.ts';
import type { ComparisonTask } from '../../experiments/explore/differential/builds.ts';
import { openPairPool } from '../../experiments/explore/differential/pair-pool.ts';
import { reportFiles, reportJson } from '../../experiments/explore/differential/result-file.ts';
import { differentialSummary, formatPairProgress } from '../../experiments/explore/differential/summary.ts';
import { type Interruption, trapInterrupt } from '../../host/interrupt.ts';
import type { Api } from '../../model/api.ts';
import { HEARSAY_VERSION } from '../../model/version.ts';
import { differentialExitCode, differentialSearch } from '../../search/differential/differential-search.ts';
import { FALSE_POSITIVE_RATE } from '../../search/differential/error-rates.ts';
import { addTally, emptyTally } from '../../search/tally.ts';
import { formatDuration } from '../../util/format.ts';
import type { CliIo } from '../common/io.ts';
import { createSearchLine } from '../common/search-progress.ts';
import { type Search, startLine } from './explore-trials.ts';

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
