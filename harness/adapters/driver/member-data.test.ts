/** Polls and read-back on fake stores, in virtual time. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Data, Outcome } from '../../../impl/protocol.ts';
import { createDataChecks, MemberData } from './member-data.ts';

beforeEach(() => void vi.useFakeTimers({ now: 1 }));
afterEach(() => void vi.useRealTimers());

const RATE = 300;
const now = (): number => Date.now() * 1e6;
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const FOREIGN: Outcome = { type: 'fail', error: 'not my key' };

interface Flaws {
  readonly hasKeyPerMember?: boolean;
  readonly holdsAllData?: boolean;
  readonly hasSteps?: true;
  readonly isRepeated?: true;
  readonly lagMs?: number;
  readonly ackMs?: number;
  readonly isCompared?: boolean;
  readonly healAtMs?: number;
  readonly read?: (member: number) => Outcome | Promise<Outcome> | undefined;
}

/** Three members of a last-write-wins store. */
function createStore({
  lagMs = 0,
  ackMs = 0,
  isCompared = true,
  healAtMs = 0,
  read,
  hasSteps,
  isRepeated,
  hasKeyPerMember,
  holdsAllData = false,
}: Flaws) {
  const checks = createDataChecks(
    { isCompared, readsPerSecond: RATE, healAtMs, hasSteps, isRepeated },
    now,
    hasKeyPerMember,
  );
  const written = { keys: new Set<string>(), hasNumbers: false, firstNumber: 0 };
  const tables = [0, 1, 2].map(() => new Map<string, { value: Data; stamp: number }>());
  const arrivals = new Map<string, readonly [low: number, high: number]>();
  const counts = { reads: 0, stamps: 0, operations: 0, rounds: 0 };
  const members = tables.map((own, index) => {
    const operate = async (f: string, argument: Data): Promise<Outcome> => {
      const { key, value = null } = (f === 'add' ? { key: `#${argument}`, value: argument } : argument) as {
        key: string;
        value?: Data;
      };
      if (f === 'read') {
        counts.reads++;
        return read?.(index) ?? { type: 'ok', value: { value: own.get(key)?.value ?? null } };
      }
      const stamp = ++counts.stamps;
      own.set(key, { value, stamp });
      for (const table of tables)
        setTimeout(() => (table.get(key)?.stamp ?? 0) < stamp && table.set(key, { value, stamp }), lagMs);
      if (ackMs > 0) await new Promise((resolve) => setTimeout(resolve, ackMs));
      return { type: 'ok' };
    };
    const numbers = async () =>
      [...own.values()].map(({ value }) => value).filter((value) => typeof value === 'number');
    return new MemberData({
      member: `n${index}`,
      client: { numbers, ...(holdsAllData && { holdsAllData }) },
      written,
      keyPrefix: 'run-',
      checks,
      now,
      operate,
      observe(line) {
        if (line.kind === 'read-back')
          arrivals.set(`${line.operation} ${index}`, [(line.after ?? 0) / 1e6, line.found ? Date.now() : Infinity]);
      },
    });
  });
  for (const member of members) member.start();
  const poll = (isFull = false) => {
    const round = ++counts.rounds;
    return Promise.all(members.map((member) => member.poll(round, isFull)));
  };
  return {
    checks,
    members,
    counts,
    arrivals,
    poll,
    send: (member: number, f: string, argument: Data) =>
      void members[member]?.operate(counts.operations++, f, argument),
    isEqual: async () => new Set((await poll()).map((data) => JSON.stringify(data?.compared))).size === 1,
    /** Expects bounds that contain the true time, and are at most about a quarter of it apart. */
    expectArrival(operation: number, member: number, atMs: number) {
      const [low = Number.NaN, high = Number.NaN] = arrivals.get(`${operation} ${member}`) ?? [];
      expect(low).toBeLessThanOrEqual(1 + atMs);
      expect(high).toBeGreaterThanOrEqual(1 + atMs);
      expect(high - low).toBeLessThanOrEqual(5 + atMs / 4);
    },
  };
}

describe('read-back in a run with steps', () => {
  const partition = (to: string[]) =>
    ({ id: 'p', type: 'partition', shape: 'one', atMs: 0, untilMs: 1, cuts: [{ from: ['n0'], to }] }) as const;

  it('skips the early reads once it knows how long writes take', async () => {
    const store = createStore({ lagMs: 150, hasSteps: true });
    const reads: number[] = [];
    for (let index = 0; index < 5; index++) {
      store.counts.reads = 0;
      store.send(0, 'write', { key: 'k', value: index });
      await pass(1000);
      reads.push(store.counts.reads);
    }
    expect(reads[4]).toBeLessThan((reads[0] ?? 0) / 2);
    const [low = 0, high = 0] = store.arrivals.get('4 2') ?? [];
    expect([low <= 4151, high >= 4151, high - low <= 75]).toEqual([true, true, true]);
  });

  it('times every fifth write if checks are repeated', async () => {
    const store = createStore({ lagMs: 150, hasSteps: true, isRepeated: true });
    for (let index = 0; index < 11; index++) {
      store.send(0, 'write', { key: `k${index}`, value: index });
      await pass(1000);
    }
    expect([...store.arrivals.keys()].filter((key) => key.endsWith(' 2'))).toEqual(['0 2', '5 2', '10 2']);
  });

  it('seldom reads across a partition, and times the arrival after the heal', async () => {
    const store = createStore({ lagMs: 1500, hasSteps: true });
    store.checks.readBack?.setFaults([partition(['n1', 'n2'])]);
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(1300);
    expect(store.counts.reads).toBeLessThan(10);
    store.checks.readBack?.setFaults([]);
    await pass(1000);
    const [low = 0, high = Infinity] = store.arrivals.get('0 2') ?? [];
    expect(high - low).toBeLessThanOrEqual(105);
  });

  it('reads as usual where a third member can relay the write', async () => {
    const store = createStore({ lagMs: 100, hasSteps: true });
    store.checks.readBack?.setFaults([partition(['n2'])]);
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(1000);
    store.expectArrival(0, 2, 100);
  });
});

describe('read-back', () => {
  it.each([12, 36, 200, 600, 3000])('bounds a lag of %i ms, of keys and of a set, and then stops', async (lagMs) => {
    const store = createStore({ lagMs });
    store.send(0, 'write', { key: 'k', value: 'a' });
    store.send(0, 'add', 7);
    await pass(4000);
    for (const operation of [0, 1]) store.expectArrival(operation, 2, lagMs);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('reads all old writes again as soon as one of them has arrived', async () => {
    const healAt = Date.now() + 20_000;
    const store = createStore({ read: (member) => (member === 2 && Date.now() < healAt ? FOREIGN : undefined) });
    store.send(0, 'write', { key: 'old', value: 'a' });
    await pass(18_900);
    store.send(0, 'write', { key: 'recent', value: 'b' });
    await pass(2100);
    expect(store.arrivals.get('0 2')?.[1]).toBeLessThanOrEqual((store.arrivals.get('1 2')?.[1] ?? 0) + 10);
  });

  it('times a write that spreads before it is acknowledged', async () => {
    const store = createStore({ lagMs: 200, ackMs: 1000 });
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(2000);
    store.expectArrival(0, 1, 200);
  });

  it('does not take an empty key for a delete that has yet to arrive', async () => {
    const store = createStore({ lagMs: 3000 });
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(2000);
    store.send(0, 'delete', { key: 'k' });
    await pass(4000);
    store.expectArrival(0, 1, 3000);
    store.expectArrival(1, 1, 5000);
  });

  it('counts the winner of concurrent writes for both, and the loser only for itself', async () => {
    const store = createStore({ lagMs: 500 });
    store.send(0, 'write', { key: 'k', value: 'loser' });
    store.send(1, 'write', { key: 'k', value: 'winner' });
    await pass(2000);
    store.expectArrival(0, 2, 500);
    store.expectArrival(1, 0, 500);
  });

  it('never finds a garbled value, and reports nothing of a member that refuses the key', async () => {
    const garbage: Outcome = { type: 'ok', value: { value: 'garbage' } };
    const store = createStore({ read: (member) => [undefined, garbage, FOREIGN][member] });
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(2000);
    expect([store.arrivals.get('0 1'), store.arrivals.get('0 2')]).toEqual([[0, Infinity], undefined]);
  });

  it.each<[string, Flaws, number]>([
    ['in rate', { lagMs: 1e6 }, 5.1 * RATE],
    ['in flight', { read: () => new Promise(() => undefined) }, 3 * 4],
  ])('is bounded %s', async (_, flaws, maxReads) => {
    const store = createStore(flaws);
    for (let i = 0; i < 500; i++) {
      store.send(0, 'write', { key: `k${i}`, value: `v${i}` });
      await pass(10);
    }
    expect(store.counts.reads).toBeLessThanOrEqual(maxReads);
    expect(store.counts.reads).toBeGreaterThan(maxReads / 2);
  });
});

describe('polls', () => {
  it.each<[string, Flaws, boolean]>([
    ['differ until a write has arrived', {}, false],
    ['compare the replicas of a sharded store', { read: (member) => (member === 1 ? FOREIGN : undefined) }, false],
    ['ignore members that refuse a foreign key', { read: (member) => (member > 0 ? FOREIGN : undefined) }, true],
    ['ignore the data if the adapter opts out', { isCompared: false }, true],
    ['read no data during the load', { healAtMs: 5000 }, true],
  ])('%s', async (_, flaws, isEqualAtFirst) => {
    const store = createStore({ lagMs: 1000, ...flaws });
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(10);
    for (let round = 0; round < 3; round++) expect(await store.isEqual()).toBe(isEqualAtFirst);
    await pass(1000);
    expect(await store.isEqual()).toBe(true);
  });

  it('read keys and a set together, in whatever order a member lists it', async () => {
    const store = createStore({ lagMs: 100 });
    store.send(0, 'write', { key: 'k', value: 'a' });
    await pass(200);
    store.send(0, 'add', 1);
    store.send(1, 'add', 2);
    expect(await store.isEqual()).toBe(false);
    await pass(200);
    expect(await store.poll(true)).toEqual(
      Array(3).fill({ compared: {}, full: { values: { k: 'a' }, numbers: [1, 2] } }),
    );
  });
});

describe('polls of a member that holds all data', () => {
  /** It has 100 keys, each read takes a second, and the heal is at 5 s. */
  function createMember(isSaturated: boolean, viewEveryMs?: number) {
    const operate = vi.fn(
      () => new Promise<Outcome>((resolve) => setTimeout(resolve, 1000, { type: 'ok', value: { value: 'a' } })),
    );
    const data = new MemberData({
      member: 'n1',
      client: { holdsAllData: true },
      written: { keys: new Set(Array.from({ length: 100 }, (_, i) => `k${i}`)), hasNumbers: false, firstNumber: 0 },
      keyPrefix: '',
      checks: createDataChecks({ isCompared: true, healAtMs: 5000 }, now),
      viewEveryMs,
      watchSaturation: () => () => isSaturated,
      operate,
      observe: () => undefined,
      now,
    });
    return { data, operate };
  }

  it('read only after the heal, if the plan spaces them out', async () => {
    const { data, operate } = createMember(false, 500);
    expect(data.poll(1, false)).toBeUndefined();
    await pass(5000);
    void data.poll(2, false);
    await pass(5000);
    expect(operate).toHaveBeenCalledTimes(100);
  });

  it.each([
    ['a slow member', false, 32],
    ['a saturated driver', true, 8],
  ])('read every key with %s', async (_, isSaturated, inFlight) => {
    const { data, operate } = createMember(isSaturated);
    const polled = data.poll(1, false);
    await pass(900);
    expect([operate.mock.calls.length, data.isBehind]).toEqual([inFlight, isSaturated]);
    await pass(5000);
    expect(data.isBehind).toBe(false);
    await pass(8000);
    expect(Object.keys((await polled)?.compared.values ?? {})).toHaveLength(100);
  });
});

it.each([
  { hasKeyPerMember: true, isGone: true, value: null, isEqual: true },
  { hasKeyPerMember: true, isGone: true, value: 'older', isEqual: false },
  { hasKeyPerMember: true, isGone: false, value: null, isEqual: false },
  { hasKeyPerMember: false, isGone: true, value: null, isEqual: false },
])("lets only a member's own key go with it: %j", async ({ hasKeyPerMember, isGone, value, isEqual }) => {
  for (const holdsAllData of [false, true]) {
    const store = createStore({
      holdsAllData,
      hasKeyPerMember,
      read: (member) => (member === 2 ? { type: 'ok', value: { value } } : undefined),
    });
    store.send(0, 'write', { key: 'n0', value: 'a' });
    await pass(100);
    if (isGone) store.members[0]?.stop();
    expect(await store.isEqual()).toBe(isEqual);
  }
});
