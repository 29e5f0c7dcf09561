import { expect, it } from 'vitest';
import { loss, Scenario } from '../common/scenario.testkit.ts';
import { createPreloadChecker } from './preload.ts';

function cluster(isSystem = false): Scenario {
  const channels = [{ name: 'p', protocol: 'p', settings: {}, ...(isSystem && { system: true as const }) }];
  return new Scenario(
    { channels: [], faults: [loss(2000, 3000)] },
    { channels, preload: { keys: 10, channels: ['p'] } },
  );
}

it.each([
  [10, 2000, false, undefined, 'valid'],
  [10, 2001, false, undefined, 'unknown'],
  [10, 2001, true, undefined, 'valid'],
  [9, 1000, false, undefined, 'unknown'],
  [10, 1000, false, 'full', 'unknown'],
])(
  'with a fault at 2 s, %i of 10 keys at %i ms, real system %s, refused %s: %s',
  (stored, atMs, isSystem, refused, verdict) => {
    const run = cluster(isSystem).observe(atMs, 'n1', 'p', { kind: 'preload', stored, refused });
    expect(run.check(createPreloadChecker)).toMatchObject([{ verdict, judged: stored, violations: 0 }]);
  },
);

it('is unknown without a report, and has no result unless it is planned', () => {
  expect(cluster().check(createPreloadChecker)).toMatchObject([{ verdict: 'unknown', judged: 0 }]);
  expect(new Scenario({ channels: [] }).check(createPreloadChecker)).toEqual([]);
});

it.each([
  [10, 1500, 'p, q stored 10 keys (5 kB) before the faults'],
  [4, 1500, 'q stored 4 of 10 keys (5 kB): full'],
  [10, 2500, 'q was filled only at 2.500 s, after the first fault began; increase --time'],
])('checks each protocol: beside a real system, %i keys at %i ms', (stored, atMs, reason) => {
  const channels = [
    { name: 'p', protocol: 'p', settings: {}, system: true as const },
    { name: 'q', protocol: 'q', settings: {} },
  ];
  const run = new Scenario(
    { channels: [], faults: [loss(2000, 3000), loss(5000, 6000)] },
    { channels, preload: { keys: 10, channels: ['p', 'q'] } },
  )
    .observe(4000, 'n1', 'p', { kind: 'preload', stored: 10 })
    .observe(atMs, 'n1', 'q', { kind: 'preload', stored, refused: stored < 10 ? 'full' : undefined });
  expect(run.check(createPreloadChecker)).toMatchObject([{ reason, judged: stored }]);
});
