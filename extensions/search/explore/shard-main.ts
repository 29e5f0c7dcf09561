/**
 * Runs one shard of a search in a pod of an Indexed Job, which assigns the shard index. Takes the search as a JSON
 * argument and prints the content of explore.json. Entry point of dist/part.js.
 */

import { protocolFilesIn } from '../../../harness/clusters/common/protocols-variable.ts';
import { sendConsoleToStderr } from '../../../harness/subjects/protocols/console-to-stderr.ts';
import { withCustomProtocols } from '../../../harness/subjects/protocols/custom-protocols.ts';
import { protocols as builtin } from '../../../impl/registry.ts';
import { SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { runBatch } from '../batch.ts';
import { type ExploreOptions, explore } from '../explore.ts';
import { exploreFile } from '../explore-file.ts';

export interface ShardedSearch extends Pick<ExploreOptions, 'space' | 'seed' | 'seeds' | 'budgetMs' | 'all'> {
  readonly hearsay: string;
  /** The number of shards. */
  readonly of: number;
}

const { of, hearsay, ...search }: ShardedSearch = JSON.parse(process.argv[2] ?? '');
const shard = { index: Number(process.env.JOB_COMPLETION_INDEX) + 1, of };
sendConsoleToStderr();
const protocols = await withCustomProtocols(builtin, protocolFilesIn(process.env));
const catalog = { protocols: [...protocols.values()], workloads: [...workloads.values()] };
const startMs = performance.now();
const elapsedMs = (): number => Math.round(performance.now() - startMs);
const exploration = await explore({
  ...search,
  shard,
  threads: 1,
  elapsedMs,
  onProgress: () => undefined,
  signal: new AbortController().signal,
  run: async (task) => runBatch(task, { catalog, nemeses: SEARCHED_NEMESES, deps: { protocols, checkers } }),
});
const { space, seed, all } = search;
const file = exploreFile({ hearsay, space, seed, all, shards: [shard], elapsedMs: elapsedMs(), ...exploration });
process.stdout.write(`${JSON.stringify(file)}\n`);
