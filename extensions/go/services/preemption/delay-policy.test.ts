import { expect, it } from 'vitest';
import type { PreemptFault } from '../../../../nemesis/preempt.ts';
import { split } from '../../../../util/rng.ts';
import { type CallSite, CallSites, type SiteCode, siteCodeOf } from './call-sites.ts';
import { DelayPolicy } from './delay-policy.ts';

const WINDOW = { id: 'preempt-1', type: 'preempt', targets: ['n1'], atMs: 0, untilMs: 1e6 } as const;
const LOCK = { name: 'sync.(*Mutex).Lock', file: 'sync/mutex.go', line: 1 };

const siteIn = (name: string, file = 'server/main.go', line = 1): CallSite =>
  new CallSites().of(siteCodeOf('lock', [LOCK, { name, file, line }]) as SiteCode);

/** Returns the delays of 200 s in which new sites keep appearing. */
function delaysOf(fields: Pick<PreemptFault, 'fraction' | 'stallMs' | 'seed'>, line = 1) {
  const policy = new DelayPolicy({ ...WINDOW, ...fields }, 'n1/1');
  const random = split('points');
  const sites = Array.from({ length: 200 }, (_, index) => siteIn(`main.f${index}`, undefined, line));
  return Array.from({ length: 20_000 }).flatMap((_, step) => {
    const [index, nowMs] = [random.int(step / 100), 10 * step];
    const delayMs = policy.delayMs({ site: sites[index] as CallSite, nowMs, holdsLock: false, isReachable: true });
    return delayMs === undefined ? [] : { index, nowMs, delayMs };
  });
}

it.each([1, 2, 3])('stalls a process for at most stallMs at once, and a third of the time (seed %i)', (seed) => {
  let [fromMs, untilMs, longestMs, totalMs] = [0, 0, 0, 0];
  for (const { nowMs, delayMs } of delaysOf({ fraction: 1, stallMs: 1000, seed })) {
    if (nowMs > untilMs) [fromMs, untilMs] = [nowMs, nowMs];
    totalMs += Math.max(0, nowMs + delayMs - untilMs);
    untilMs = Math.max(untilMs, nowMs + delayMs);
    longestMs = Math.max(longestMs, untilMs - fromMs);
  }
  expect(longestMs).toBeGreaterThan(500);
  expect(longestMs).toBeLessThanOrEqual(1000);
  expect(totalMs).toBeLessThanOrEqual(1000 + 200_000 / 3);
});

it('only yields without a stall', () => {
  expect(new Set(delaysOf({ fraction: 1, stallMs: 0, seed: 1 }).map(({ delayMs }) => delayMs))).toEqual(new Set([0]));
});

it('decides alike after lines have moved, and uses a subset of the sites for a smaller fraction', () => {
  const fields = { fraction: 0.5, stallMs: 0, seed: 1 };
  expect(delaysOf(fields, 99)).toEqual(delaysOf(fields));
  const sitesOf = (fraction: number) => [...new Set(delaysOf({ ...fields, fraction }).map(({ index }) => index))];
  expect(sitesOf(0.5)).toEqual(expect.arrayContaining(sitesOf(0.25)));
  expect(sitesOf(0.25).length).toBeLessThan(sitesOf(0.5).length);
});

it.each([
  ['server/main.go', true],
  ['example.com/server/zz_hearsay_glue.go', false],
  ['hearsay.example/hearsay@v0.0.0/hearsay.go', false],
  ['net/http/server.go', false],
])('a lock in %s is preemptible: %s', (file, isPreemptible) => {
  expect(siteIn('f', file)).toMatchObject({ isPreemptible });
});
