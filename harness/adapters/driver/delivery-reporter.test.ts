import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { MemberClient } from '../../../domain/model/system.ts';
import type { Data, Observation } from '../../../impl/protocol.ts';
import { advanceUntilSettled } from '../../../util/fake-timers.testkit.ts';
import { DeliveryReporter } from './delivery-reporter.ts';
import { PublishedValues } from './published-values.ts';
import { warmUp } from './warm-up.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function reporterOf(published: PublishedValues, methods: Partial<MemberClient>, life = 1, isOrdered = false) {
  const client = { view: async () => ({}), close() {}, ...methods };
  const onAdapterProblem = vi.fn();
  const reporter = new DeliveryReporter({ member: 'n2', life, client, published, isOrdered, onAdapterProblem });
  const seen: Observation[] = [];
  return {
    reporter,
    seen,
    onAdapterProblem,
    start: (now = Date.now) => reporter.start({ now, observe: (_, one) => seen.push(one) }),
  };
}

/** Returns what a process with this list reports over several polls. */
async function reported(published: PublishedValues, list: readonly Data[], life = 1) {
  const { reporter, seen, start } = reporterOf(published, { deliveries: async () => list }, life);
  await reporter.open();
  start();
  await vi.advanceTimersByTimeAsync(200);
  reporter.close();
  return seen;
}

it('bounds a polled delivery by the start of the last poll that lacked it', async () => {
  const published = new PublishedValues('', false);
  const list: Data[] = [];
  const deliveries = () => new Promise<Data[]>((resolve) => setTimeout(resolve, 10, [...list]));
  const { reporter, seen, start } = reporterOf(published, { deliveries });
  start();
  void reporter.open();
  list.push(published.add('n1', 1, 'n1:0').payload);
  await vi.advanceTimersByTimeAsync(200);
  expect(seen).toEqual([{ kind: 'deliver', origin: 'n1', originLife: 1, sequence: 1, value: 'n1:0', withinMs: 45 }]);
});

it('widens that bound by a stall before the delivery gets its timestamp', async () => {
  const published = new PublishedValues('', false);
  const { payload } = published.add('n1', 1, 'n1:0');
  const { reporter, seen, start } = reporterOf(published, { deliveries: async () => [payload] });
  start(() => {
    vi.advanceTimersByTime(60);
    return Date.now();
  });
  await reporter.open();
  expect(seen).toMatchObject([{ withinMs: 60 }]);
});

it('reports a repeat within a process, but not what a restarted one lists again', async () => {
  const published = new PublishedValues('', false);
  const { payload } = published.add('n1', 1, 'n1:0');
  expect(await reported(published, [payload])).toHaveLength(1);
  expect(await reported(published, [payload])).toHaveLength(0);
  expect(await reported(published, [payload, payload], 2)).toHaveLength(2);
});

it('ignores old data, other workloads and other runs, but not garbage', async () => {
  const published = new PublishedValues('r00000002', false);
  await reported(published, ['old']);
  const { payload } = published.add('n1', 1, 'n1:0');
  published.ignore(7);
  expect(await reported(published, ['old', 7, null, 'r00000001n1:0', payload, 'garbage'])).toMatchObject([
    { origin: 'n1', value: 'n1:0' },
    { origin: '?', value: 'garbage' },
  ]);
});

it("ignores the messages of an attached cluster's own clients", async () => {
  const published = new PublishedValues('hearsay-1-', true);
  const { payload } = published.add('n1', 1, 'n1:0');
  expect(await reported(published, ['order 5', `${payload}!`])).toMatchObject([{ value: `${payload}!` }]);
});

it('subscribes until it succeeds, and decodes bytes', async () => {
  const published = new PublishedValues('', false);
  const { payload } = published.add('n1', 1, 'n1:0');
  const onDelivery = vi
    .fn(async (deliver) => deliver(Buffer.from(payload)))
    .mockRejectedValueOnce(new Error('refused'));
  const { reporter, seen, start } = reporterOf(published, { onDelivery });
  await expect(reporter.open()).rejects.toThrow('refused');
  await reporter.open();
  await reporter.open();
  start();
  expect(seen).toEqual([{ kind: 'deliver', origin: 'n1', originLife: 1, sequence: 1, value: 'n1:0' }]);
});

it('blames the adapter for a list that is none', async () => {
  const { reporter, onAdapterProblem } = reporterOf(new PublishedValues('', false), {
    deliveries: async () => ({}) as never,
  });
  await expect(reporter.open()).rejects.toThrow('did not return an array');
  expect(onAdapterProblem).toHaveBeenCalledOnce();
});

it.each([
  ['when values arrive', 2000, 2500],
  ['anyway if none does', Infinity, 15_500],
])('ends the warm-up %s', async (_, connectedMs, expectedMs) => {
  const [startMs, arrived] = [Date.now(), new Set<Data>()];
  const member = {
    publishUnchecked: async (value: string) => void (Date.now() - startMs >= connectedMs && arrived.add(value)),
    hasDelivered: (value: Data) => arrived.has(value),
  };
  await advanceUntilSettled(warmUp(new Map(Object.entries({ n1: member, n2: member })), '', 30_000));
  expect(Date.now() - startMs).toBe(expectedMs);
});

it('fails the warm-up if a member accepts nothing', async () => {
  const member = { publishUnchecked: () => Promise.reject(new Error('no peers')), hasDelivered: () => false };
  const done = advanceUntilSettled(warmUp(new Map([['n1', member]]), '', 3000));
  await expect(done).rejects.toThrow('n1 accepts no broadcast (no peers)');
});

/** Each word is one poll of a process. In the result, a replayed value is in upper case, and `/` marks a rewrite. */
async function reportedOrder(...processes: readonly string[]): Promise<string> {
  const published = new PublishedValues('', false);
  for (const value of 'abcdx') published.add('n1', 1, value);
  const all: Observation[] = [];
  for (const polls of processes.map((words) => words.split(' '))) {
    const { reporter, seen, start } = reporterOf(
      published,
      { deliveries: async () => [...(polls.shift() ?? '')] },
      1,
      true,
    );
    await reporter.open();
    start();
    await vi.advanceTimersByTimeAsync(5000);
    reporter.close();
    all.push(...seen);
  }
  return all
    .map((one) => (one.kind === 'deliver' ? one.value : one.kind === 'redeliver' ? `${one.value}`.toUpperCase() : '/'))
    .join('');
}

it.each([
  ['grows', ['a ab ab abcd'], 'abcd'],
  ['is truncated, and grows again', ['abc a abcd'], 'abcd'],
  ['is compacted', ['abc bcd'], 'abcd'],
  ['has a duplicate', ['ab abac'], 'abac'],
  ['is replayed after a restart', ['ab', 'b bac'], 'abBAc'],
  ['has its end replaced', ['ab ax axc'], 'ab/Axc'],
  ['is reordered', ['abc acb acb'], 'abc/ACB'],
  ['is filled in from the start', ['cd abcd'], 'cd/abCD'],
])('reports the order of a list that %s', async (_, processes, expected) => {
  expect(await reportedOrder(...processes)).toBe(expected);
});

it('stops repeating a list that changes with every poll', async () => {
  expect(await reportedOrder(`${'ab ba '.repeat(20)}cabd`)).toMatch(/^ab(\/BA\/AB){5}\/+c\/d\/$/);
});
