import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { StartError } from '../../../util/errors.ts';
import { advanceUntilSettled } from '../../../util/fake-timers.testkit.ts';
import { Host } from './host.ts';
import { type Attempt, runSchedule, type Schedule } from './schedule.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setTimeout', 'clearTimeout', 'setImmediate'] }));
afterEach(() => void vi.useRealTimers());

type Result = Attempt & { readonly name: string };
type Options = Partial<Schedule<string, Result>> & {
  runs?: number;
  parallel?: number;
  tookMs?(attempt: number): number;
};
type Outcome = (attempt: number, atOnce: number) => Partial<Attempt> | undefined;

const QUIET = { isOverloaded: false, isConclusive: false };
const OVERLOADED = { isOverloaded: true };

/** Each run takes 1 s of virtual time. `starts` lists them with their second: `a1@0`. */
async function schedule(
  { runs = 2, parallel = 1, tookMs = () => 1000, ...options }: Options,
  outcome: Outcome = () => ({}),
) {
  const [starts, rounds, startMs] = [[] as string[], [] as string[], performance.now()];
  let [running, peak] = [0, 0];
  const ended = runSchedule<string, Result>({
    arms: ['a'],
    rounds: Array.from({ length: runs }, (_, index) => index + 1),
    signal: new AbortController().signal,
    concurrencyOf: () => parallel,
    host: new Host(),
    hasRoom: () => true,
    reuse: () => undefined,
    async run(arm, round) {
      const attempt = starts.push(`${arm}${round}@${Math.round((performance.now() - startMs) / 1000)}`);
      peak = Math.max(peak, ++running);
      await new Promise((resolve) => setTimeout(resolve, tookMs(attempt) / 2));
      const atOnce = running;
      await new Promise((resolve) => setTimeout(resolve, tookMs(attempt) / 2));
      running--;
      const result = outcome(attempt, atOnce);
      return result && { ...QUIET, ...result, name: `${arm}${round}${result.isOverloaded ? '!' : ''}` };
    },
    onRound: (results) => void rounds.push(...results.map(({ name }) => name)),
    log: () => undefined,
    ...options,
    deadlineMs: startMs + (options.deadlineMs ?? Number.POSITIVE_INFINITY),
  }).catch((error: Error) => error.message);
  const runningAtEnd = ended.then(() => running);
  expect(await advanceUntilSettled(runningAtEnd)).toBe(0);
  return { starts: starts.join(' '), reported: rounds.join(' '), ended: await ended, peak };
}

const arms = ['a', 'b'];

it('alternates the arms if only one cluster fits', async () => {
  expect(await schedule({ arms })).toMatchObject({
    starts: 'a1@0 b1@1 b2@2 a2@3',
    reported: 'a1 b1 a2 b2',
    ended: 'all',
  });
});

it('overlaps rounds, and starts the two runs of a pair together', async () => {
  expect((await schedule({ arms, runs: 3, parallel: 5 })).starts).toBe('a1@0 b1@0 b2@0 a2@0 a3@1 b3@1');
});

it('runs one pair at a time on a host without room', async () => {
  expect((await schedule({ arms, parallel: 8, hasRoom: () => false })).starts).toBe('a1@0 b1@0 b2@1 a2@1');
});

it('runs nothing beside an arm that needs the host for itself', async () => {
  const options = { arms: ['a', 'b', 'c', 'd'], runs: 1, concurrencyOf: (arm: string) => (arm === 'c' ? 1 : 9) };
  expect((await schedule(options)).starts).toBe('a1@0 b1@0 c1@1 d1@2');
});

it('replaces every run that its own concurrency overloaded', async () => {
  const { reported, peak } = await schedule({ arms, runs: 20, parallel: 16 }, (_, atOnce) =>
    atOnce > 3 ? OVERLOADED : {},
  );
  expect([peak, reported.split(' ').length, reported.includes('!')]).toEqual([16, 40, false]);
});

it('stops retrying on a host that stays overloaded, until a run counts', async () => {
  expect(await schedule({ runs: 4 }, (attempt) => (attempt === 6 || attempt === 8 ? {} : OVERLOADED))).toMatchObject({
    starts: 'a1@0 a1@1 a1@2 a1@3 a2@4 a3@5 a4@6 a4@7',
    reported: 'a1! a2! a3 a4',
  });
});

it('keeps an overloaded run whose result is conclusive', async () => {
  expect((await schedule({ runs: 1 }, () => ({ ...OVERLOADED, isConclusive: true }))).starts).toBe('a1@0');
});

it('keeps a pair side by side, but staggered, if its overloaded runs count', async () => {
  const options = { arms, runs: 3, parallel: 2, staggerMs: 1000, tookMs: () => 10_000 };
  const { starts } = await schedule(options, () => ({ ...OVERLOADED, isConclusive: true }));
  expect(starts).toBe('a1@0 b1@0 b2@10 a2@11 a3@21 b3@22');
});

it('starts no round or retry that would exceed the time budget', async () => {
  const options = { runs: 9, deadlineMs: 2500 };
  expect(await schedule(options)).toMatchObject({ starts: 'a1@0 a2@1', reported: 'a1 a2', ended: 'budget' });
  expect(await schedule(options, () => OVERLOADED)).toMatchObject({
    starts: 'a1@0 a1@1',
    reported: 'a1!',
    ended: 'budget',
  });
});

it('stops on abort, and reports no incomplete round', async () => {
  const control = new AbortController();
  const outcome = (attempt: number) => {
    if (attempt === 3) control.abort();
    return {};
  };
  expect(await schedule({ runs: 9, arms, signal: control.signal }, outcome)).toMatchObject({
    starts: 'a1@0 b1@1 b2@2',
    reported: 'a1 b1',
    ended: 'interrupted',
  });
  expect((await schedule({ runs: 9 }, (attempt) => (attempt === 2 ? undefined : {}))).ended).toBe('interrupted');
});

const throwing =
  (error: Error, ...attempts: number[]): Outcome =>
  (attempt) => {
    if (attempts.includes(attempt)) throw error;
    return {};
  };

it('starts no run after an error, and waits for those under way', async () => {
  const options = { arms, parallel: 2, tookMs: (attempt: number) => 1000 * attempt };
  expect(await schedule(options, throwing(new Error('no a'), 1))).toMatchObject({ starts: 'a1@0 b1@0', ended: 'no a' });
});

it('goes on after errors that are passed to onError, unless no run has succeeded', async () => {
  const [error, onError] = [new Error('failed'), vi.fn()];
  expect((await schedule({ arms, onError }, throwing(error, 2))).reported).toBe('a1 a2 b2');
  expect(onError.mock.calls).toEqual([[error, 'b']]);
  expect((await schedule({ arms, onError }, throwing(error, 1, 2))).ended).toBe('failed');
});

it('takes a failed start for overload, except in the first runs', async () => {
  const error = new StartError('n1 did not start');
  expect(await schedule({}, throwing(error, 2))).toMatchObject({ starts: 'a1@0 a2@1 a2@2', ended: 'all' });
  expect(await schedule({}, throwing(error, 1))).toMatchObject({ starts: 'a1@0', ended: error.message });
  expect((await schedule({}, throwing(error, 2, 3, 4, 5))).ended).toBe(error.message);
});

it('reports each run once and in order, executes none that is reused, and keeps the limit', async () => {
  const attempts = fc.array(fc.record({ ms: fc.integer({ min: 1, max: 900 }), isOverloaded: fc.boolean() }), {
    minLength: 12,
  });
  const all = [1, 2, 3, 4, 5].flatMap((run) => arms.map((arm) => `${arm}${run}`));
  const property = fc.property(
    attempts,
    fc.integer({ min: 1, max: 7 }),
    fc.subarray(all),
    async (drawn, parallel, stored) => {
      const reuse = (arm: string, run: number) =>
        stored.includes(arm + run) ? { ...QUIET, name: arm + run } : undefined;
      const options = { arms, runs: 5, parallel, reuse, tookMs: (attempt: number) => drawn[attempt]?.ms ?? 100 };
      const { starts, reported, peak, ended } = await schedule(options, (attempt) => drawn[attempt] ?? {});
      expect([reported.replaceAll('!', ''), ended]).toEqual([all.join(' '), 'all']);
      expect(all.filter((name) => !starts.includes(name))).toEqual(stored);
      expect(peak).toBeLessThanOrEqual(parallel);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 60 });
});

it('warns of a busy host once, with what was slow and the time that is left', async () => {
  const [host, logged] = [new Host(), [] as string[]];
  const options = { host, runs: 10, tookMs: () => 60_000, log: (line: string) => void logged.push(line) };
  const slow = { ...OVERLOADED, overload: 'n2 waited for a CPU' };
  const { reported } = await schedule(options, (attempt) => (attempt === 4 || attempt === 7 ? slow : {}));
  expect(reported).not.toContain('!');
  await schedule(options, (attempt) => (attempt === 1 ? slow : {}));
  expect(logged).toEqual([expect.stringMatching(/^n2 waited for a CPU.* 7 runs .* 7 min, 1 at a time/)]);
});

it('estimates the time that is left over all schedules of the host, but not for reused runs', async () => {
  const [host, logged] = [new Host(), [] as string[]];
  host.remaining.set({}, 5);
  const reuse = (_: string, round: number) => (round <= 2 ? { ...QUIET, name: 'reused' } : undefined);
  const options = { host, reuse, runs: 5, tookMs: () => 30_000, log: (line: string) => void logged.push(line) };
  await schedule(options, (attempt) => (attempt === 1 ? OVERLOADED : {}));
  expect(logged).toEqual([expect.stringMatching(/ 8 runs .* 4 min/)]);
});
