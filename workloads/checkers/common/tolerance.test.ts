import { expect, it } from 'vitest';
import { claim, type TestChannel } from '../../../domain/facts/history.testkit.ts';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { createConvergenceChecker } from '../convergence/convergence.ts';
import { outcomeOf, Scenario } from './scenario.testkit.ts';
import { whyToleranceExceeded } from './tolerance.ts';

const CHANNELS: readonly TestChannel[] = [
  {
    name: 'swim',
    role: 'membership',
    tolerates: [{ behaviours: ['lie'], byzantineMembers: () => 1, properties: ['convergence'], statement: 'one liar' }],
  },
  { name: 'map', role: 'map' },
  { name: 'raft', role: 'consensus' },
];
const attack = (behaviour: string, ...targets: string[]): PlannedFault => ({
  id: 'b',
  type: 'byzantine',
  channel: 'swim',
  behaviour,
  targets,
  atMs: 0,
  untilMs: 9000,
});

/** Returns the reason for each protocol. */
function reasons(fault: PlannedFault, property = 'convergence', effects?: EffectCounts, schedulingMs = 0) {
  const context = new Scenario({ channels: CHANNELS, faults: [fault], conditions: { schedulingMs } }).context();
  return context.channels.map((channel) =>
    whyToleranceExceeded({ ...context, facts: { effects } }, channel, uncheckedName(property)),
  );
}

it('tolerates up to f members with a declared behaviour', () => {
  expect(reasons(attack('lie', 'n1'))).toEqual([undefined, undefined, undefined]);
  expect(reasons(attack('lie', 'n1', 'n2'))[0]).toMatch(
    /^2 Byzantine members .*lie\); the claim tolerates at most f = 1$/,
  );
  expect(reasons(attack('mute', 'n1'))[0]).toContain('no member with the behaviour mute');
});

it('passes an excess on to protocols that sample their peers, except for their safety', () => {
  expect(reasons(attack('mute', 'n1')).slice(1)).toEqual([expect.stringMatching(/^map samples its peers/), undefined]);
  expect(reasons(attack('mute', 'n1'), 'version-order')[1]).toBeUndefined();
});

it('ignores a behaviour that is known to have affected nothing', () => {
  const why = (effects: EffectCounts, schedulingMs = 0) =>
    reasons(attack('mute', 'n1'), 'convergence', effects, schedulingMs)[0];
  expect([why({ b: [9, 0] }), why({})]).toEqual([undefined, undefined]);
  expect(why({ b: [9, 2] })).toContain('affected 2 messages');
  expect(why({}, 50)).toBeDefined();
});

it('applies the lowest tolerance of several behaviours, and adds up their effects', () => {
  const tolerates = [1, 2].map((f) => ({
    behaviours: [`b${f}`],
    byzantineMembers: () => f,
    properties: ['convergence'] as const,
    statement: 'tolerated',
  }));
  const faults = [attack('b1', 'n1'), { ...attack('b2', 'n2'), id: 'c' }];
  const context = new Scenario({ channels: [{ name: 'swim', role: 'membership', tolerates }], faults }).context();
  const effects: EffectCounts = { b: [9, 2], c: [9, 3] };
  expect(
    context.channels.map((channel) => whyToleranceExceeded({ ...context, facts: { effects } }, channel, 'convergence')),
  ).toEqual(['2 Byzantine members on swim (n1, n2: b1, b2) affected 5 messages; the claim tolerates at most f = 1']);
});

it.each([
  [[6000, 6000], 'late'],
  [[0, 6000], 'late'],
  [[0, 2000], 'not-applicable'],
  [[0, 0], 'not-applicable'],
])('with one liar too many, from %j ms on, a view that is wrong from 1 s on is %s', (starts, outcome) => {
  const channel = { ...CHANNELS[0], converges: true, claims: [claim('convergence')], bounds: { convergenceMs: 3000 } };
  const faults = starts.map((atMs, index) => ({ ...attack('lie', `n${index + 3}`), id: `b${index}`, atMs }));
  const members = ['n1', 'n2', 'n3', 'n4'];
  const run = new Scenario({ members, channels: [channel as TestChannel], faults });
  run.meet().mark(1000, 'n1', 'n2', 'dead').finish();
  expect(outcomeOf(run.check(createConvergenceChecker)[0])).toBe(outcome);
});
