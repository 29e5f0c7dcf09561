import { expect, it } from 'vitest';
import type { FaultEffect } from '../../../impl/protocol.ts';
import { connectivityOf, falsePositiveScaleMs, isMild, severeIntervals } from './mild-faults.ts';
import { loss, Scenario } from './scenario.testkit.ts';

it.each<readonly [FaultEffect[], number, boolean]>([
  [[], 1000, true],
  [[{ lossRate: 0.1 }], 1000, true],
  [[{ lossRate: 0.06 }, { lossRate: 0.06 }], 1000, false],
  [[{ lossRate: 0.01, lossBurst: 10 }], 1000, true],
  [[{ lossRate: 0.01, lossBurst: 11 }, {}], 1000, false],
  [[{ delayMs: 20 }], 1000, true],
  [[{ delayMs: 21 }], 1000, false],
  [[{ delayMs: 250 }], 60_000, true],
  [[{ delayMs: 251 }], 60_000, false],
  [[{ wallErrorMs: 100 }], 1000, true],
  [[{ wallErrorMs: 100 }, { wallErrorMs: 1 }], 1000, false],
  [[{ timerDrift: 0.1 }], 1000, true],
  [[{ timerDrift: 0.11 }], 1000, false],
  [[{ stallMs: 1 }, {}], 1000, false],
  [[{ process: 'pause' }], 1000, false],
  [[{ disturbsSeeds: true }], 1000, false],
  [[{ operatorStep: 'forget' }], 1000, false],
])('%j is mild for a bound of %i ms: %s', (effects, boundMs, expected) => {
  expect(isMild(effects, boundMs)).toBe(expected);
});

it('finds where mild faults add up to a severe one', () => {
  const effect = { fault: 'loss', atMs: 0, untilMs: 0, targets: [], lossRate: 0.06 };
  const all = [
    { from: 3, until: 8, effect },
    { from: 1, until: 5, effect },
    { from: 8, until: 9, effect },
  ];
  expect(severeIntervals(all, 1000)).toEqual([[3, 5]]);
  expect(severeIntervals(all, 1000, 0)).toEqual([[1, 9]]);
});

it.each([
  [{ probeTimeoutMs: 100, tcpTimeoutMs: 200 }, 2500],
  [{ probeTimeoutMs: 1000 }, 10_000],
  [{ probeTimeoutMs: 0, intervalMs: 1 }, 10_000],
])('scales false positives by the shortest timeout of %j', (settings, expected) => {
  const { channels } = new Scenario({ channels: [{ name: 'p', role: 'membership', settings }] }).context();
  expect(channels.map((channel) => falsePositiveScaleMs(channel, 10_000))).toEqual([expected]);
});

it('takes members as connected under mild loss, while both run', () => {
  const run = new Scenario({ channels: [], faults: [loss(1000, 3000, 0.01), loss(5000, 6000, 0.02)] });
  const isConnected = connectivityOf(run.member('n3', 2000, 'crash').finish().replay(), 1000);
  expect(isConnected('n1', 'n2', 1e9, 4e9)).toBe(true);
  expect(isConnected('n1', 'n3', 1e9, 4e9)).toBe(false);
  expect(isConnected('n1', 'n2', 4e9, 5e9)).toBe(false);
  expect(isConnected('n1', 'n2', 6e9, 7e9)).toBe(true);
});
