import { describe, expect, it } from 'vitest';
import { testPlan } from '../../domain/facts/metrics/metrics.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { fakeClock, MS } from './fakes.testkit.ts';
import { FaultSchedule } from './fault-schedule.ts';
import { RoleHolders } from './role-holders.ts';

/** The heal is planned at 10 s. `changes` has an entry for each applied change and the heal, with its time in ms. */
function scenario(faults: readonly PlannedFault[], extendMs?: number) {
  const base = testPlan([], faults);
  const plan = { ...base, closing: { ...base.closing, ...(extendMs !== undefined && { extendMs }) } };
  const clock = fakeClock();
  const state = { isOpen: true, isReady: true, isTerminating: false, isUndecided: true };
  const [changes, lines]: [string[], string[]] = [[], []];
  const active = new Map<string, PlannedFault>();
  const schedule = new FaultSchedule({
    plan,
    active,
    record: (line) => void (line.type === 'fault' && lines.push(`${line.time / MS} ${line.event} ${line.fault}`)),
    members: {
      hasPassed: () => state.isReady,
      mayDeploy: () => true,
      isTerminating: () => state.isTerminating,
    },
    roleHolders: new RoleHolders(plan),
    isOpen: () => state.isOpen,
    isUndecided: () => state.isUndecided,
    apply: (expiring, starting) => {
      const ids = [...expiring.map(({ id }) => `-${id}`), ...starting.map(({ id }) => `+${id}`)];
      changes.push([clock.now() / MS, ...ids].join(' '));
    },
  });
  schedule.begin(clock, () => undefined);
  const heal = (): void => {
    state.isOpen = false;
    changes.push(`${clock.now() / MS} heal`);
  };
  clock.at(10_000 * MS, () => schedule.finish(heal));
  /** Changes the state at a time, and tells the schedule. */
  const set = (ms: number, change: Partial<typeof state>): void => {
    clock.runUntil(ms);
    Object.assign(state, change);
    schedule.exited();
  };
  const run = (): string[] => {
    clock.runUntil(20_000);
    return changes;
  };
  return { set, run, lines, active };
}

const kill = (id: string, atMs: number, untilMs: number) =>
  ({ id, atMs, untilMs, type: 'kill', restart: 'with-state', targets: ['n1'] }) as const;

it('applies the ends and starts of one time together, and leaves the rest to the heal', () => {
  const { run, lines, active } = scenario([kill('b', 2000, 10_000), kill('a', 1000, 2000), kill('empty', 500, 500)]);
  expect(run()).toEqual(['1000 +a', '2000 -a +b', '10000 heal']);
  expect(lines).toEqual(['1000 start a', '2000 end a', '2000 start b']);
  expect([...active.keys()]).toEqual(['b']);
});

it('does nothing once the load is over', () => {
  const { set, run } = scenario([kill('a', 1000, 2000)]);
  set(1500, { isOpen: false });
  expect(run()).toEqual(['1000 +a']);
});

it('ends a graceful stop only when its process has exited', () => {
  const { set, run } = scenario([{ ...kill('a', 1000, 2000), type: 'restart', graceMs: 5000 }, kill('b', 1000, 2000)]);
  set(1500, { isTerminating: true });
  set(2500, {});
  set(3000, { isTerminating: false });
  set(3500, {});
  expect(run()).toEqual(['1000 +a +b', '2000 -b', '3000 -a', '10000 heal']);
});

describe('an undecided crash', () => {
  it.each([
    [1900, 2000],
    [2300, 2500],
    [9000, 3000],
  ])('that is decided at %i ms ends at %i ms', (decidedMs, endMs) => {
    const { set, run } = scenario([{ ...kill('a', 1000, 2000), extendMs: 1000 }]);
    set(decidedMs, { isUndecided: false });
    expect(run()).toEqual(['1000 +a', `${endMs} -a`, '10000 heal']);
  });

  it('delays the heal, but not the end of other faults', () => {
    const { run } = scenario([{ ...kill('a', 1000, 10_000), extendMs: 500 }, kill('b', 1000, 10_000)], 500);
    expect(run()).toEqual(['1000 +a +b', '10000 -b', '10500 -a', '10500 heal']);
  });
});

describe('a chained fault', () => {
  const steps = (minReadyMs = 0) => [kill('a', 1000, 2000), { ...kill('b', 3000, 4000), after: 'a', minReadyMs }];

  it.each([
    [2500, 0, undefined, ['3000 +b', '4000 -b', '10000 heal']],
    [5000, 500, undefined, ['5500 +b', '6500 -b', '10000 heal']],
    [9001, 0, undefined, ['10000 heal']],
    [9600, 0, 2000, ['9600 +b', '10600 -b', '10750 heal']],
    [11_000, 0, 2000, ['11000 +b', '12000 -b', '12000 heal']],
    [11_001, 0, 2000, ['12000 heal']],
  ])('ready at %i ms, with minReadyMs %i and extendMs %s', (readyMs, minReadyMs, extendMs, expected) => {
    const { set, run } = scenario(steps(minReadyMs), extendMs);
    set(1500, { isReady: false });
    set(readyMs, { isReady: true });
    expect(run()).toEqual(['1000 +a', '2000 -a', ...expected]);
  });

  it('waits for minReadyMs again if readiness was lost', () => {
    const { set, run } = scenario(steps(2000));
    set(3000, { isReady: false });
    set(3500, { isReady: true });
    expect(run().slice(2)).toEqual(['5500 +b', '6500 -b', '10000 heal']);
  });
});

it('a graceful stop of several members lasts until the last has exited', () => {
  const fault: PlannedFault = { ...kill('a', 1000, 2000), type: 'restart', graceMs: 5000, targets: ['n1', 'n2'] };
  const plan = testPlan([], [fault]);
  const clock = fakeClock();
  const active = new Map<string, PlannedFault>();
  const members = {
    hasPassed: () => true,
    mayDeploy: () => true,
    isTerminating: (name: string) => name === 'n2',
  };
  const nothing = (): void => undefined;
  const ports = { record: nothing, apply: nothing, isOpen: () => true, isUndecided: () => false };
  new FaultSchedule({ plan, active, members, roleHolders: new RoleHolders(plan), ...ports }).begin(clock, nothing);
  clock.runUntil(3000);
  expect([...active.keys()]).toEqual(['a']);
});

it.each([
  [2500, ['1000 +a', '2000 -a']],
  [3500, ['1000 +a', '2000 -a', '3000 +b']],
])('a chained fault neither starts nor ends once the load is over at %i ms', (ms, expected) => {
  const { set, run } = scenario([kill('a', 1000, 2000), { ...kill('b', 3000, 4000), after: 'a' }]);
  set(ms, { isOpen: false });
  expect(run()).toEqual(expected);
});

it('an extended crash does not end on schedule once the load is over', () => {
  const { set, run } = scenario([{ ...kill('a', 1000, 2000), extendMs: 1000 }]);
  set(2100, { isOpen: false, isUndecided: false });
  expect(run()).toEqual(['1000 +a']);
});
