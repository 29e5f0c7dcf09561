/**
 * A built-in claim exempts only what occurred: the correct protocol passes, and a seeded bug fails, under faults that
 * merely might exempt it.
 */
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import { type FaultFlags, planOf, runOnSim, type SimScenario } from './scenario.testkit.ts';

/** `subject` is a protocol, and optionally one setting: `akka downing=off`. */
function planFor(subject: string, flags: FaultFlags, ...more: PlannedFault[]): Plan {
  const [protocol = '', key, text = ''] = subject.split(/[ =]/);
  const overrides = key === undefined ? [] : [{ protocol, key, text }];
  const options = { protocols: [protocol], nodes: 5, timeMs: 12_000, overrides };
  const { faults } = planOf('exemptions', flags, options);
  return planOf('exemptions', {}, { ...options, plannedFaults: [...faults, ...more] });
}

const resultOf = (plan: Plan, property: string, scenario?: SimScenario) =>
  runOnSim(plan, scenario).properties.find(({ name }) => name === property);

const MAJORITY = 'akka downing=keep-majority';
const TOMBSTONES = 'anti-entropy tombstoneTtlMs=3600000';
const PAUSE: PlannedFault = { id: 'pause', type: 'pause', targets: ['n4'], atMs: 5000, untilMs: 6800 };
const CRASH: PlannedFault = {
  id: 'crash',
  type: 'kill',
  targets: ['n5'],
  restart: 'never',
  atMs: 4000,
  untilMs: 12_000,
};
const WIPE: PlannedFault = { ...CRASH, targets: ['n1'], restart: 'without-state', atMs: 1000, untilMs: 1200 };
const FAST_TIMERS = { partition: true, 'timer-drift': '2' } as const;

it.each<[bug: string, property: string, ...Parameters<typeof planFor>]>([
  ['akkaNeverReachable', 'reinstatement', 'akka', {}, CRASH, PAUSE],
  ['akkaNeverMerges', 'convergence', MAJORITY, { partition: 'one' }],
  ['antiEntropyTakesOlder', 'version-order', TOMBSTONES, { partition: true }],
  ['swimNeverRefutes', 'refutation', 'swim', FAST_TIMERS],
  ['swimNeverRefutes', 'convergence', 'swim', { discovery: 'founder' }, WIPE, PAUSE],
  ['brachaDeliversTwice', 'broadcast-safety', 'bracha', {}, { ...WIPE, targets: ['n1', 'n2'], atMs: 1 }],
  ['swimNeverRefutes', 'convergence', 'swim', { partition: true, byzantine: '1:replay' }],
  ['consulNeverRefutes', 'convergence', 'consul', FAST_TIMERS],
  ['cassandraNeverReinstates', 'reinstatement', 'cassandra', FAST_TIMERS],
])('%s violates %s of %s under %j', async (bug, property, ...args) => {
  const plan = planFor(...args);
  const mutant = await mutantProtocol(bug);
  expect(resultOf(plan, property)).toMatchObject({ verdict: 'valid' });
  expect(resultOf(plan, property, { swap: { [mutant.name]: mutant } })).toMatchObject({ verdict: 'invalid' });
});

it('exempts anti-entropy once a clock error can have expired a tombstone', () => {
  expect(resultOf(planFor(TOMBSTONES, { 'clock-skew': '2h' }), 'version-order')?.beyondClaims).toContain('tombstones');
  expect(resultOf(planFor(TOMBSTONES, { 'clock-skew': '1m' }), 'version-order')?.verdict).toBe('valid');
});

describe('akka', () => {
  const checkedUnder = (flags: FaultFlags): string[] =>
    runOnSim(planFor(MAJORITY, flags)).properties.flatMap(({ name, channel, verdict }) =>
      channel && verdict === 'valid' ? name : [],
    );

  it('makes equal claims under equal effects', () => {
    expect(checkedUnder({ delay: '1ms' })).toEqual(checkedUnder({}));
    expect(checkedUnder({ mtu: '20' })).toEqual(checkedUnder({ loss: '100%' }));
  });

  it('must converge after it has downed a minority', () => {
    expect(checkedUnder({ partition: 'one' })).toContain('convergence');
  });

  it('does not guarantee detection without downing', () => {
    expect(resultOf(planFor('akka', {}, CRASH), 'detection')?.reason).toMatch(/^not guaranteed/);
  });
});
