import { expect, test } from 'vitest';
import { gateStatus } from './gate-status.ts';
import type { Track, TrackRuns, Want } from './track.ts';

/** Wants four runs of each build. */
function trackOf(finished: number, runMs: number, whyFailed?: string): Track {
  const counts = { before: finished, after: finished };
  const runs = { started: counts, finished: counts, isBusy: finished < 4, expectedMs: () => runMs } as TrackRuns;
  return {
    runs,
    wants: () => [{ priority: 'first', before: 4, after: 4 }],
    hasFailed: () => whyFailed !== undefined,
    whyFailed: () => whyFailed,
    missingRuns: () => 0,
  };
}

const named = (...entries: [string, Track][]) => new Map(entries.map(([name, track]) => [track, name]));

test('without a time limit, the estimate weighs the remaining runs by their lengths', () => {
  const leftMs = (short: number, long: number) =>
    gateStatus(named(['a', trackOf(short, 1000)], ['b', trackOf(long, 3000)]), new Map(), 60_000, undefined).leftMs;
  expect([leftMs(0, 0), leftMs(4, 0), leftMs(0, 4), leftMs(4, 4)]).toEqual([undefined, 180_000, 20_000, 0]);
});

test('a scenario has run once each of its tracks has, and the most valuable runs come first', () => {
  const [spare, finding, waiting] = [trackOf(1, 1), trackOf(1, 1), trackOf(0, 1)];
  const tracks = named(['a', spare], ['b', finding], ['upgrade', trackOf(4, 1, 'n1 crashed')], ['upgrade', waiting]);
  const want = (priority: Want['priority'], question?: string): Want => ({ priority, before: 4, after: 4, question });
  const served = new Map([
    [spare, want('spare', 'CPU')],
    [finding, want('finding', 'convergence')],
    [waiting, want('first')],
  ]);
  expect(gateStatus(tracks, served, 60_000, 100_000)).toEqual({
    ...{ elapsedMs: 60_000, leftMs: 40_000, hasTimeLimit: true, scenarios: 3, covered: 2 },
    running: [
      { scenario: 'upgrade', question: undefined },
      { scenario: 'b', question: 'convergence' },
      { scenario: 'a', question: 'CPU' },
    ],
    failures: [{ scenario: 'upgrade', reason: 'n1 crashed' }],
  });
});
