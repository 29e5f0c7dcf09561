import { expect, test } from 'vitest';
import { split } from '../util/rng.ts';
import type { NemesisContext, RequestedNemesis } from './contract/nemesis.ts';
import { replaceOrRestart } from './replace.ts';
import { rollout } from './rollout.ts';
import { scale } from './scale.ts';

const CONTEXT: NemesisContext = {
  members: ['n1', 'n2', 'n3', 'n4'],
  timeMs: 60_000,
  random: split('rollout'),
  windows: [{ atMs: 5000, untilMs: 45_000 }],
  behaviours: new Map(),
  tolerated: () => ({ all: 0, some: 0 }),
  roles: [],
  operatorSteps: {},
  withoutState: false,
};

const planned = (nemesis: RequestedNemesis, text: string | true, context: Partial<NemesisContext> = {}) =>
  nemesis.plan(nemesis.parse(text), { ...CONTEXT, ...context });

const steps = (...args: Parameters<typeof planned>): string =>
  planned(...args)
    .map(({ type, targets = [] }) => `${type} ${targets.join('+')}`)
    .join(', ');

test.each([
  [true, 'restart n4, restart n3, restart n2, restart n1'],
  ['3', 'restart n4+n3+n2, restart n1'],
  ['n1,n3', 'restart n1, restart n3'],
  ['hold', 'restart n4, restart n3'],
  ['hold,rollback', 'restart n4, restart n3, restart n4, restart n3'],
  ['hold,new-names', 'add n5, remove n4, add n6, remove n3'],
  ['n1,new-names,rollback', 'add n5, remove n1, add n6, remove n5'],
] as const)('--rollout %s plans %s', (text, expected) => {
  expect(steps(rollout, text)).toBe(expected);
});

test('each step of a rollout waits for the one before', () => {
  expect(planned(rollout, 'hold,ungated,min-ready=2s')).toMatchObject([
    { atMs: 5000, untilMs: 6000, graceMs: 30_000 },
    { atMs: 8000, untilMs: 9000, after: 'rollout-1', gate: 'started', minReadyMs: 2000 },
  ]);
});

test('a rollout moves members that have addresses, and a rollback returns to the old version', () => {
  const context = { haveAddresses: true, isUpgrade: true };
  expect(planned(rollout, 'n1,rollback', context)).toMatchObject([
    { newAddress: true, version: 'new' },
    { newAddress: true, version: 'old' },
  ]);
  expect(planned(rollout, 'n1,same-address', context)[0]).not.toHaveProperty('newAddress');
});

test.each([
  ['+2,-3', 'add n5, add n6, remove n6, remove n5, remove n4'],
  ['-2,+2,parallel', 'remove n4+n3, add n5+n6'],
])('--scale %s plans %s', (text, expected) => {
  expect(steps(scale, text)).toBe(expected);
});

test('--scale ungated=2s spaces its steps, without waiting', () => {
  const faults = planned(scale, '+1,-1,ungated=2s');
  expect(faults.map(({ atMs, after }) => [atMs - (faults[0]?.atMs ?? 0), after])).toEqual([
    [0, undefined],
    [2000, undefined],
  ]);
});

test.each([
  [scale, '+1,ungated=soon', /not a duration/],
  [rollout, 'holt', /unknown option or member/],
  [rollout, 'same-address,new-names', /cannot combine/],
  [rollout, 'min-ready=1m', /do not fit into the run/],
  [rollout, '2,3', /several batch sizes/],
  [rollout, 'n1,n1', /n1 twice/],
  [scale, '3', /malformed/],
  [scale, '+1,-5', /would remove every member/],
] as const)('case %#: bad options are refused', (nemesis, text, message) => {
  expect(() => planned(nemesis, text)).toThrow(message);
});

test('--replace restarts members gracefully in place if they have no address to change', () => {
  expect(planned(replaceOrRestart, 'n2')).toMatchObject([{ type: 'restart', targets: ['n2'], graceMs: 30_000 }]);
  expect(steps(replaceOrRestart, 'n2', { haveAddresses: true })).toBe('replace n2');
});
