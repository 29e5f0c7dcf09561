import { expect, test } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import { checkSameConditions, conditionsHeading, loadAndFaultsOf, loadTimeOf, runConditionsOf } from './conditions.ts';
import { DEFINITIONS } from './definitions.ts';

const WINDOW = { id: 'f', atMs: 2000, untilMs: 5000 };
const CUTS = [{ from: ['n1', 'n2'], to: ['n3'] }];
const pauseAt = (second: number, seconds = 1): PlannedFault => ({
  id: 'f',
  type: 'pause',
  targets: ['n1'],
  atMs: 1000 * second,
  untilMs: 1000 * (second + seconds),
});
const CHURN: PlannedFault = { ...pauseAt(2), id: 'churn-1', origin: 'churn' };

test.each<[string, string, PlannedFault[]]>([
  ['partition', 'halves for 3 s at 2 s', [{ ...WINDOW, type: 'partition', shape: 'halves', cuts: CUTS }]],
  ['partition', 'chosen on 2 members for 3 s at 2 s', [{ ...WINDOW, type: 'partition', shape: 'chosen', cuts: CUTS }]],
  ['loss', '10 % for 3 s at 2 s', [{ ...WINDOW, type: 'loss', probability: 0.1, links: 'all' }]],
  ['loss', '10 % on 2 members for 3 s at 2 s', [{ ...WINDOW, type: 'loss', probability: 0.1, links: CUTS }]],
  [
    'pause',
    'on one leader for 3 s at 2 s',
    [{ ...WINDOW, type: 'pause', targets: ['n1'], role: 'leader', howMany: 'one' }],
  ],
  ['pause', 'on 1 member for 1 s at 2, 4, 6 s', [2, 4, 6].map((second) => pauseAt(second))],
  ['pause', 'on 1 member for 1 s 4 times from 2 to 8 s', [2, 4, 6, 8].map((second) => pauseAt(second))],
  ['pause', 'on 1 member for 1 s at 6 s + on 1 member for 2 s at 2 s', [pauseAt(2, 2), pauseAt(6)]],
  ['churn', '2 events', [CHURN, CHURN]],
])('describes %s as "%s"', (type, text, faults) => {
  expect(loadAndFaultsOf({ ...testPlan([], faults), workloads: [] })).toEqual({ load: 'none', [type]: text });
});

test('describes the load, the preload and the latencies of links in a fixed order', () => {
  const workloads = Object.entries({ b: 1 / 3, a: 5, unused: 0 }).map(([name, ratePerSecond]) => ({
    name,
    channel: 'p',
    ratePerSecond,
  }));
  const links = [30, 100, 5, 30].map((latencyMs) => ({ from: ['n1'], to: ['n2'], latencyMs, jitterMs: 0 }));
  const network = { latencyMs: 1, jitterMs: 0, links };
  expect(loadAndFaultsOf({ ...testPlan(), workloads, network, preload: { keys: 4, channels: [] } })).toEqual({
    load: 'a 5/s + b 0.333333/s',
    preload: '4 keys (2 kB)',
    RTT: '165 ms',
    'link latency': '5, 30, 100 ms',
  });
});

test('the conditions of a run say whether it has churn', () => {
  expect(runConditionsOf(testPlan(), 'sim')).toStrictEqual({
    ran: '4 members, 10 s, sim',
    conditions: { load: 'broadcast 1/s + register 1/s' },
    definitions: DEFINITIONS,
  });
  expect(runConditionsOf(testPlan([], [pauseAt(1), CHURN]), 'sim').hasChurn).toBe(true);
});

test('a heading has the network before the faults', () => {
  const ran = '5 members, 10 s, sim; partition; loss 10 %';
  expect(conditionsHeading({ ran, conditions: {} })).toBe(ran);
  expect(conditionsHeading({ ran, conditions: { RTT: '80 ms', uplink: '5 Mbit/s' } })).toBe(
    '5 members, 10 s, sim, RTT 80 ms, uplink 5 Mbit/s; partition; loss 10 %',
  );
});

test('reads the length of the load from the conditions', () => {
  expect(['5 members, 2.5 s, sim', 'other'].map((ran) => loadTimeOf({ ran }))).toEqual([2500, undefined]);
});

type Side = Partial<Parameters<typeof checkSameConditions>[0]>;
const BLANK = { ran: '', conditions: {}, definitions: DEFINITIONS };
const check = (before: Side, after: Side) => checkSameConditions({ ...BLANK, ...before }, { ...BLANK, ...after });
const SETUP = '5 members, 10 s, sim';
const churning = (faults: string): Side => ({ ran: `${SETUP}; ${faults}`, hasChurn: true, conditions: {} });

test.each<[string, Side, Side]>([
  ['before: none; after: pause', { ran: SETUP }, { ran: `${SETUP}; pause` }],
  ['before: kill; after: none', { ran: `${SETUP}; kill, restart with state` }, { ran: SETUP }],
  [
    'before: restart with state; after: restart without state',
    { ran: `${SETUP}; kill, restart with state` },
    { ran: `${SETUP}; kill, restart without state` },
  ],
  ['before: leave; after: pause', churning('leave'), { ran: `${SETUP}; pause`, conditions: {} }],
  [
    'a: 1 → 2; b: 3 → none; c: none → 4',
    { ran: SETUP, conditions: { a: '1', b: '3', same: '5' } },
    { ran: SETUP, conditions: { a: '2', c: '4', same: '5' } },
  ],
])('names the difference "%s"', (difference, before, after) => {
  expect(userErrorMessage(() => check(before, after))).toBe(
    `the two sides ran under different conditions (given: ${difference}); run both with the same flags`,
  );
});

test('points to --time if the durations differ', () => {
  expect(() => check({ ran: SETUP }, { ran: '5 members, 20 s, sim' })).toThrow('same flags, including --time');
});

test('ignores the kinds of fault under churn, and the details of another revision', () => {
  const detailed = { ran: SETUP, conditions: { load: 'none' } };
  expect(() => check(churning('leave'), churning('pause'))).not.toThrow();
  expect(() => check({ ran: SETUP, definitions: 1 }, detailed)).not.toThrow();
  expect(() => check(detailed, { ran: SETUP, definitions: 1 })).not.toThrow();
});

test('runs with different message sizes are not comparable, even if the baseline has no details', () => {
  const plan = testPlan([], []);
  const channel = { name: 'p', protocol: 'p', settings: {} };
  const sideOf = (messageBytes?: number) =>
    runConditionsOf({ ...plan, workloads: [], channels: [{ ...channel, messageBytes }] }, 'sim');
  expect(() => check(sideOf(1000), sideOf(1000))).not.toThrow();
  userErrorMessage(() => check(sideOf(1000), sideOf(1001)), '1 kB messages', '1.001 kB messages');
  userErrorMessage(() => check({ ran: sideOf().ran, definitions: 1 }, sideOf(100)), '100 B messages');
});
