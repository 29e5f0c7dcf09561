/** `hearsay merge`: combines the results of `hearsay explore --shard` or `hearsay benchmark` from several machines. */

import type { Command } from '@commander-js/extra-typings';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { createOutDirectory } from '../../../harness/cli/common/flags.ts';
import { addCommand, type CommandHelp } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { printSearch } from '../../search/commands/explore-trials.ts';
import { isJob, readJob } from '../../search/explore/search-job.ts';
import { explorePathOf, readExploreFile, storeSearch } from '../../search/explore/stored-search.ts';
import { searchSummary } from '../../search/explore/summary.ts';
import { exploreExitCode, mergeExploreFiles } from '../../search/explore-file.ts';
import { isBenchmark, mergeBenchmarks } from '../benchmark/merge-benchmarks.ts';
import { showBenchmark } from '../benchmark/show-benchmark.ts';

const HELP: CommandHelp = {
  description: 'Combine the shards of a search, or the parts of a benchmark, from several machines.',
  examples: [
    ['explore --runs 100000 --keep-going --seed x --shard 1/2 --out part1', 'on one machine'],
    ['explore --runs 100000 --keep-going --seed x --shard 2/2 --out part2', 'on another'],
    ['merge part1 part2 --out merged'],
  ],
  notes: { 'Exit codes': 'as for explore' },
};

const OPTIONS = {
  ...reworded({ out: 'output directory (default: runs/TIME-SEED; a search needs one only if it failed)' }),
  ...shared('json'),
};

export function addMergeCommand(program: Command, io: CliIo, finish: Finish, protocols: ProtocolSet): void {
  addCommand(program, 'merge', HELP, OPTIONS)
    .argument('<parts...>', 'directories, explore.json files, or the Job of explore --job: job/NAME')
    .action(async (paths, options) => {
      if (paths.every(isBenchmark)) {
        const merged = createRunDirectory(options.out, 'benchmark', new Date());
        try {
          io.stderr.write(`merged ${plural(await mergeBenchmarks(paths, merged.path), 'run')}\n`);
          io.stdout.write(await showBenchmark(merged.path));
        } catch (error) {
          // A partial merge would look complete.
          merged.discard();
          throw error;
        }
        return finish(EXIT.ok);
      }
      const files = [];
      for (const path of paths.map(explorePathOf)) {
        if (isJob(path)) files.push(...(await readJob(path)));
        else files.push({ path, file: await readExploreFile(path) });
      }
      const combined = mergeExploreFiles(files);
      const outDir = createOutDirectory(options.out);
      try {
        const stored = storeSearch(combined, outDir);
        const summary = searchSummary(combined, (group) => stored?.planPaths.get(group), protocols);
        printSearch(combined, summary, options.json === true, io);
      } catch (error) {
        outDir?.discard();
        throw error;
      }
      finish(exploreExitCode(combined.tally));
    });
}
