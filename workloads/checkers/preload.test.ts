import { expect, it } from 'vitest';
import { createPreloadChecker } from './preload.ts';
import { loss, Scenario } from './scenario.testkit.ts';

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
