// @module-tag slow
import { describe, expect, it } from 'vitest';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { mutantProtocol } from '../../harness/test/e2e/mutant-protocol.testkit.ts';
import { protocols } from '../../impl/registry.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { type BatchTask, runBatch } from './batch.ts';
import { explore, type Shard } from './explore.ts';
import { type ExploreFile, exploreExitCode, exploreFile, mergeExploreFiles, parseExploreFile } from './explore-file.ts';
import { generateTrial } from './generate/generate-trial.ts';
import type { TrialSpace } from './generate/trial-space.ts';
import { withSwaps } from './swaps.testkit.ts';
import { emptyTally, type SearchTally } from './tally.ts';

const SPACE: TrialSpace = { protocols: ['swim'], nodes: [4, 6], timeMs: [10_000, 12_000], settings: 'drawn' };
const SEEDS = 30;

/** A seeded bug that only some seeds expose. */
const SWAPPED = withSwaps(protocols, { swim: await mutantProtocol('swimNeverRefutes') });

function runInProcess(task: BatchTask, known = SWAPPED): Promise<SearchTally> {
  const deps = { ...ANALYZER_DEPENDENCIES, protocols: known };
  return Promise.resolve(runBatch(task, { catalog: PLAN_CATALOG, nemeses: NEMESES, deps }));
}

interface SearchOverrides {
  readonly shard?: Shard;
  readonly all?: boolean;
  readonly run?: (task: BatchTask) => Promise<SearchTally>;
  readonly signal?: AbortSignal;
}

function search({ shard = { index: 1, of: 1 }, all = true, run = runInProcess, signal }: SearchOverrides = {}) {
  return explore({
    space: SPACE,
    seed: 'explore',
    seeds: SEEDS,
    shard,
    all,
    threads: 3,
    elapsedMs: () => 0,
    run,
    onProgress: () => undefined,
    signal: signal ?? new AbortController().signal,
  });
}

/** Returns a batch runner that completes the pending batches in reverse order. */
function reversed(): (task: BatchTask) => Promise<SearchTally> {
  const waiting: (() => void)[] = [];
  return async (task) => {
    await new Promise<void>((resolve) => {
      waiting.push(resolve);
      setImmediate(() => {
        for (const go of waiting.splice(0).reverse()) go();
      });
    });
    return runInProcess(task);
  };
}

function fileOf(tally: SearchTally, shard: Shard, complete = true): ExploreFile {
  const facts = { hearsay: '0', seed: 'explore', seeds: SEEDS, all: true, space: SPACE, elapsedMs: 1 };
  return exploreFile({ ...facts, shards: [shard], complete, tally });
}

describe('explore', () => {
  it('gives the same tally whatever order the batches finish in', async () => {
    const { tally, complete } = await search();
    expect(complete).toBe(true);
    expect(tally.invalid).toBeGreaterThan(0);
    expect(tally.tried + tally.idle + tally.impossible).toBe(SEEDS);
    expect((await search({ run: reversed() })).tally).toEqual(tally);
  });

  it('dispatches every trial once, in order, in batches that get smaller towards the end', async () => {
    const batches: (readonly number[])[] = [];
    await search({
      run: (task) => {
        batches.push(task.trials);
        return Promise.resolve(emptyTally());
      },
    });
    expect(batches.flat()).toEqual(Array.from({ length: SEEDS }, (_, trial) => trial));
    expect(batches.length).toBeGreaterThanOrEqual(3 * 4);
    // The first batch of each thread is a single trial, since their duration is unknown.
    const sizes = batches.slice(3).map((batch) => batch.length);
    expect(sizes).toEqual([...sizes].sort((a, b) => b - a));
    expect(sizes.at(-1)).toBe(1);
  });

  it('stops at the earliest failing trial, whichever thread finishes first', async () => {
    const every = await search();
    const first = every.tally.groups[0];
    expect(new Set(every.tally.groups.flatMap(({ trials }) => trials)).size).toBe(every.tally.invalid);
    for (const run of [runInProcess, reversed()]) {
      const { tally, complete } = await search({ all: false, run });
      expect(complete).toBe(false);
      expect(new Set(tally.groups.map((group) => group.trial))).toEqual(new Set([first?.trial]));
    }
  });

  it('merges shards, in any order, into the result of the full search', async () => {
    const unsharded = await search();
    const files: { path: string; file: ExploreFile }[] = [];
    for (const index of [3, 1, 2]) {
      const { tally } = await search({ shard: { index, of: 3 } });
      files.push({ path: `${index}`, file: fileOf(tally, { index, of: 3 }) });
    }
    const sum = mergeExploreFiles(files);
    const sorted = (counts: Readonly<Record<string, number>>) => Object.entries(counts).sort();
    expect({ ...sum.tally, coverage: null }).toEqual({ ...unsharded.tally, coverage: null });
    for (const part of ['kinds', 'overlaps', 'sometimes'] as const) {
      expect(sorted(sum.tally.coverage[part])).toEqual(sorted(unsharded.tally.coverage[part]));
    }
    expect(sum.complete).toBe(true);
    expect(mergeExploreFiles(files.slice(1)).complete).toBe(false);
  });

  it('returns the partial tally when interrupted', async () => {
    const controller = new AbortController();
    let batches = 0;
    const run = (task: BatchTask): Promise<SearchTally> => {
      if (++batches === 3) setImmediate(() => controller.abort());
      return batches < 3 ? runInProcess(task) : new Promise(() => undefined);
    };
    const { tally, complete } = await search({ run, signal: controller.signal });
    expect(complete).toBe(false);
    // Two batches completed; the third never did.
    const done = tally.tried + tally.idle + tally.impossible;
    expect(done).toBeGreaterThan(0);
    expect(done).toBeLessThan(SEEDS);
  });

  it('passes the correct protocol, and covers fault kinds, overlaps and sometimes conditions', async () => {
    const { tally } = await search({ run: (task) => runInProcess(task, protocols) });
    expect(tally.groups).toEqual([]);
    expect(exploreExitCode(tally)).toBe(0);
    expect(Object.keys(tally.coverage.kinds).length).toBeGreaterThan(10);
    expect(Object.keys(tally.coverage.overlaps).length).toBeGreaterThan(20);
    expect(Object.keys(tally.coverage.sometimes)).toContain('swim: suspicion-refuted');
  });
});

describe('explore.json', () => {
  const file = async (shard: Shard) => fileOf((await search({ shard })).tally, shard);

  it('round-trips through JSON', async () => {
    const written = await file({ index: 1, of: 3 });
    expect(await parseExploreFile(JSON.stringify(written), 'a')).toEqual(written);
  });

  it('rejects a duplicate shard, a different search and an invalid file', async () => {
    const one = await file({ index: 1, of: 3 });
    const merge =
      (...files: ExploreFile[]) =>
      () =>
        mergeExploreFiles(files.map((each, i) => ({ path: `f${i}`, file: each })));
    expect(userErrorMessage(merge(one, one), 'f0', 'f1')).toMatchInlineSnapshot(
      `"f1 contains the same shard as f0 (given: shard 1/3); pass each shard once"`,
    );
    const other = await file({ index: 2, of: 3 });
    expect(merge(one, other)).not.toThrow();
    expect(userErrorMessage(merge(one, { ...other, seed: 'x' }), '--seed')).toMatchInlineSnapshot(
      `"f1 and f0 differ in --seed; merge shards of one search only"`,
    );
    expect(userErrorMessage(merge(one, { ...other, shards: [{ index: 2, of: 4 }] }))).toMatchInlineSnapshot(
      `"f1 and f0 differ in the number of shards; merge shards of one search only"`,
    );
    expect(userErrorMessage(merge(one, { ...other, space: { ...SPACE, nodes: [4, 7] } }))).toMatchInlineSnapshot(
      `"f1 and f0 differ in the search space (protocols, members, time, settings, rate); merge shards of one search only"`,
    );
    await expect(parseExploreFile('{', 'x')).rejects.toThrowErrorMatchingInlineSnapshot(
      `[UserError: x is truncated or not JSON; pass an explore.json written by hearsay explore]`,
    );
    await expect(parseExploreFile('{}', 'x')).rejects.toThrowErrorMatchingInlineSnapshot(
      `[UserError: x is not a search result; pass an explore.json written by hearsay explore]`,
    );
    const damaged = { ...one, tally: { ...one.tally, tried: -1 } };
    const parsed = parseExploreFile(JSON.stringify(damaged), 'x');
    await expect(parsed).rejects.toThrow('tally.tried');
    await expect(parsed).rejects.toThrowErrorMatchingInlineSnapshot(
      `[UserError: x is invalid at tally.tried (given: Too small: expected number to be >=0); pass an explore.json written by hearsay explore]`,
    );
  });
});

describe('generated plans', () => {
  it('are equal for the same seed and differ between seeds', () => {
    const generate = (seed: string) => JSON.stringify(generateTrial(SPACE, seed, PLAN_CATALOG, NEMESES));
    expect(generate('a')).toBe(generate('a'));
    expect(new Set(['a', 'b', 'c', 'd'].map(generate)).size).toBe(4);
  });

  it('vary settings and load, stay within the space, and sometimes heal only a core', () => {
    const plans = Array.from({ length: 60 }, (_, i) => generateTrial(SPACE, `${i}`, PLAN_CATALOG, NEMESES)).filter(
      (plan) => plan !== undefined,
    );
    const settings = new Set(plans.map((plan) => JSON.stringify(plan.channels[0]?.settings)));
    expect(settings.size).toBeGreaterThan(10);
    for (const plan of plans) {
      expect(plan.members.length).toBeGreaterThanOrEqual(4);
      expect(plan.members.length).toBeLessThanOrEqual(6);
      expect(plan.closing.healAtMs).toBeGreaterThanOrEqual(10_000);
      expect(plan.closing.healAtMs).toBeLessThanOrEqual(12_000);
    }
    const cores = plans.flatMap((plan) => (plan.closing.core === undefined ? [] : [plan.closing.core]));
    expect(cores.length).toBeGreaterThan(5);
    expect(cores.length).toBeLessThan(plans.length / 2);
    for (const core of cores) expect(core.length).toBeGreaterThanOrEqual(2);
    expect(plans.filter((plan) => plan.faults.some((fault) => fault.id.startsWith('storm-'))).length).toBeGreaterThan(
      5,
    );
  });
});
