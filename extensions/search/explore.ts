/** Runs many trials in batches, which start in order. The caller supplies the threads and the clock. */
import type { BatchTask } from './batch.ts';
import type { TrialSpace } from './generate/trial-space.ts';
import { searchLoop } from './search-loop.ts';
import { addTally, emptyTally, firstFailureOnly, type SearchTally, trialCount } from './tally.ts';

/** Part `index` (1-based) of a search that is split into `of` equal parts. */
export interface Shard {
  readonly index: number;
  readonly of: number;
}

export interface ExploreOptions {
  readonly space: TrialSpace;
  readonly seed: string;
  /**
   * Number of trials over all shards. Trials are numbered from 0. If undefined, the search runs until `budgetMs` is
   * over.
   */
  readonly seeds: number | undefined;
  /** No batch starts after this time, except the first. */
  readonly budgetMs?: number | undefined;
  /** Returns the time since the search began. */
  elapsedMs(): number;
  readonly shard: Shard;
  /** Collect all failures. If false, the earliest failure ends the search. */
  readonly all: boolean;
  /** Record each trial's metrics. */
  readonly measures?: boolean | undefined;
  /** Number of concurrent batches. */
  readonly threads: number;
  run(task: BatchTask): Promise<SearchTally>;
  onProgress(tally: SearchTally): void;
  readonly signal: AbortSignal;
}

/** The fields of explore.json that depend on how the search went. */
export interface Exploration {
  readonly seeds: number;
  readonly budgetMs?: number | undefined;
  readonly tally: SearchTally;
  /** All trials of the shard ran: neither an interrupt nor a failure stopped the search. */
  readonly complete: boolean;
}

/**
 * Small enough for frequent progress updates and a prompt stop, large enough to amortize the cost of starting a batch.
 */
const TRIALS_PER_BATCH = 10;
/**
 * The remaining trials are split into at least this many batches per thread, to avoid stragglers: one trial can take
 * 100 times as long as another, and at the end all threads would wait for a batch with several slow ones.
 */
const BATCHES_PER_THREAD = 4;

export const shardSize = (seeds: number, { index, of }: Shard): number => Math.floor((seeds - index) / of) + 1;

/** A batch should take at most this long, unless it is a single trial. */
const BATCH_MS = 500;

export async function explore(options: ExploreOptions): Promise<Exploration> {
  const { space, seed, seeds, shard, all, threads, measures, signal, budgetMs, elapsedMs } = options;
  const total = seeds === undefined ? Infinity : shardSize(seeds, shard);
  const tally = emptyTally();
  let started = 0;
  let done = 0;
  /** The sum of the durations of the finished batches. */
  let busyMs = 0;
  const isOutOfTime = (): boolean => budgetMs !== undefined && started > 0 && elapsedMs() >= budgetMs;
  const isOver = (): boolean => (!all && tally.invalid > 0) || started >= total || isOutOfTime();
  const nextTrials = (): number[] => {
    const byTime = done === 0 ? 1 : Math.max(1, Math.floor((BATCH_MS * done) / busyMs));
    const length = Math.min(TRIALS_PER_BATCH, byTime, Math.ceil((total - started) / (BATCHES_PER_THREAD * threads)));
    return Array.from({ length }, () => shard.index - 1 + shard.of * started++);
  };
  const runBatch = async (): Promise<void> => {
    const [trials, startMs] = [nextTrials(), elapsedMs()];
    const found = await options.run({ space, seed, trials, first: !all, measures });
    if (signal.aborted) return;
    addTally(tally, found);
    done += trials.length;
    busyMs += elapsedMs() - startMs;
    options.onProgress(tally);
  };
  await searchLoop(threads, () => (isOver() ? undefined : runBatch()), signal);
  // Batches start in order and running ones always finish, so the tally includes the earliest failure.
  if (!all && !signal.aborted) firstFailureOnly(tally);
  const isDone = seeds === undefined ? !signal.aborted : done === total;
  return {
    tally,
    complete: isDone && (all || tally.invalid === 0),
    ...(seeds === undefined ? { seeds: trialCount(tally), budgetMs } : { seeds }),
  };
}
