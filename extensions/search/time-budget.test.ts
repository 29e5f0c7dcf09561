import { expect, it } from 'vitest';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { type ExploreOptions, explore } from './explore.ts';
import { exploreFile, mergeExploreFiles, parseExploreFile } from './explore-file.ts';
import { emptyTally } from './tally.ts';

const SEARCH = {
  space: { protocols: ['swim'], nodes: [4, 4], timeMs: [1000, 1000], settings: 'quick' },
  seed: 'x',
  all: true,
} as const;

/** Searches on one thread with a fake clock, on which each trial takes `trialMs`. */
async function search(trialMs: number, options: Partial<ExploreOptions> = {}) {
  const { shard = { index: 1, of: 1 } } = options;
  const batches: (readonly number[])[] = [];
  const elapsedMs = (): number => batches.flat().length * trialMs;
  const exploration = await explore({
    ...SEARCH,
    seeds: undefined,
    budgetMs: 10_000,
    shard,
    threads: 1,
    elapsedMs,
    async run({ trials }) {
      batches.push(trials);
      return { ...emptyTally(), tried: trials.length, valid: trials.length };
    },
    onProgress: () => undefined,
    signal: new AbortController().signal,
    ...options,
  });
  const file = exploreFile({ hearsay: '0', ...SEARCH, shards: [shard], elapsedMs: elapsedMs(), ...exploration });
  return { batches, path: `shard ${shard.index}`, file: await parseExploreFile(JSON.stringify(file), 'the file') };
}

it('runs slow trials one by one until the time is over, and stores how many ran', async () => {
  const { batches, file } = await search(3000);
  expect(batches).toEqual([[0], [1], [2], [3]]);
  expect(file).toMatchObject({ seeds: 4, budgetMs: 10_000, complete: true });
});

it('batches fast trials', async () => {
  expect((await search(10)).batches.slice(0, 3).map(({ length }) => length)).toEqual([1, 10, 10]);
});

it('is incomplete if the time is over before a given number of trials, or after an interrupt', async () => {
  const { file } = await search(3000, { seeds: 9 });
  expect(file).toMatchObject({ seeds: 9, complete: false, tally: { tried: 4 } });
  expect(file.budgetMs).toBeUndefined();
  expect((await search(3000, { seeds: 4 })).file.complete).toBe(true);
  expect((await search(3000, { signal: AbortSignal.abort() })).file).toMatchObject({ seeds: 0, complete: false });
});

it('merges shards that ran different numbers of trials, but not with a search of a fixed number', async () => {
  const slow = await search(5000, { shard: { index: 1, of: 2 } });
  const fast = await search(3000, { shard: { index: 2, of: 2 } });
  expect([slow.batches.flat(), fast.batches.flat()]).toEqual([
    [0, 2],
    [1, 3, 5, 7],
  ]);
  expect(mergeExploreFiles([slow, fast])).toMatchObject({ seeds: 6, complete: true, tally: { tried: 6 } });
  const fixed = await search(3000, { shard: { index: 2, of: 2 }, seeds: 2 });
  expect(userErrorMessage(() => mergeExploreFiles([slow, fixed]))).toContain('differ in --for');
});
