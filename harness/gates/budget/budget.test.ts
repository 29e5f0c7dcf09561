import { expect, test } from 'vitest';
import type { Priority } from '../../../domain/slo/decision/levels.ts';
import { spend } from './budget.ts';
import type { Track } from './track.ts';

interface Wanted {
  readonly priority: Priority;
  readonly runs: number;
  readonly runMs: number;
  readonly hasFailed?: boolean;
}

/** Resolves to the start times of each track's runs, on a host that carries one at a time. */
async function startsOf(limitMs: number | undefined, ...all: Wanted[]): Promise<number[][]> {
  let [nowMs, freeAtMs] = [0, 0];
  const starts = all.map((): number[] => []);
  const tracks = all.map(({ priority, runs, runMs, hasFailed = false }, index): Track => {
    const started = { before: 0, after: 0 };
    return {
      runs: {
        started,
        finished: started,
        isClosed: false,
        get isBusy() {
          return nowMs < freeAtMs;
        },
        expectedMs: () => runMs,
        hasRoom: () => nowMs >= freeAtMs,
        start() {
          started.after++;
          starts[index]?.push(nowMs);
          freeAtMs = nowMs + runMs;
        },
      },
      wants: () => [{ priority, before: 0, after: runs, ...(runMs <= 10 && { p: 0 }) }],
      hasFailed: () => hasFailed,
      whyFailed: () => undefined,
      missingRuns: () => 0,
    };
  });
  const nextEvent = async (): Promise<void> => {
    nowMs = freeAtMs;
  };
  const deadline = limitMs === undefined ? undefined : () => limitMs;
  await spend(tracks, { clock: { now: () => nowMs, nextEvent }, deadline, cutOff: () => undefined });
  return starts;
}

const LONG = { runs: 2, runMs: 100 };
/** These repeat a finding, and could take all the time. */
const SHORT = { runs: 100, runMs: 10 };

test.each([
  ['measurement', 'reproduction'],
  ['minimum', 'minimum'],
] as const)('long runs for a %s start while they still fit, before short ones for a %s', async (long, short) => {
  const [ofLong, ofShort] = await startsOf(600, { ...LONG, priority: long }, { ...SHORT, priority: short });
  expect(ofLong).toHaveLength(2);
  // Until then, the short ones come first.
  expect(ofLong?.[1]).toBeGreaterThan(300);
  expect(ofShort).toHaveLength(39);
});

test.each([
  ['a finding', 600, 'finding', 'reproduction'],
  ['a measurement, against the repeats of a failure', 600, 'measurement', 'minimum'],
] as const)('long runs for %s keep their place', async (_, limitMs, long, short) => {
  const [ofLong] = await startsOf(limitMs, { ...LONG, priority: long }, { ...SHORT, priority: short });
  // A first run always starts, even if it cannot end in time.
  expect(ofLong).toEqual([590]);
});

test('nothing is urgent without a time limit', async () => {
  const tracks = [
    { ...LONG, priority: 'measurement' },
    { ...SHORT, priority: 'reproduction' },
  ] as const;
  expect((await startsOf(undefined, ...tracks))[0]).toEqual([1000, 1100]);
});

test('a gate that has failed starts no measurement, however urgent', async () => {
  expect(await startsOf(250, { ...LONG, priority: 'measurement', hasFailed: true })).toEqual([[]]);
});

test('without a limit, each scenario runs once, and then the longest runs come first', async () => {
  const all = [20, 100, 50].map((runMs) => ({ priority: 'first', runs: 3, runMs }) as const);
  expect(await startsOf(undefined, ...all)).toEqual([
    [150, 470, 490],
    [0, 170, 270],
    [100, 370, 420],
  ]);
});
