import { expect, it, onTestFinished, vi } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { ReadRepairTest } from './read-repair.ts';

const PAUSE: PlannedFault = { id: 'p', type: 'pause', targets: ['n2'], atMs: 0, untilMs: 1 };

/** `arrivalOf` returns when the second member gets a key that was first read at that time. */
async function isFound(arrivalOf: (readAtMs: number, key: string) => number): Promise<boolean> {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const [test, arrivals] = [new ReadRepairTest(() => Date.now() * 1e6), new Map<string, number>()];
  const writer = { readKey: async () => 'new', writeKey: async () => undefined };
  const readKey = async (key: string) => {
    arrivals.set(key, arrivals.get(key) ?? arrivalOf(Date.now(), key));
    return Date.now() >= (arrivals.get(key) ?? 0) ? 'new' : null;
  };
  test.replicas.add(writer).add({ ...writer, readKey });
  test.setFaults([PAUSE]);
  test.acknowledged(writer);
  test.setFaults([]);
  const onFound = vi.fn();
  await Promise.all([test.test(onFound), vi.runAllTimersAsync()]);
  return onFound.mock.calls.length > 0;
}

it.each<[string, (readAtMs: number) => number, boolean]>([
  ['a read repairs at once', (ms) => ms + 5, true],
  ['a read repairs after 200 ms', (ms) => ms + 200, true],
  ['all keys have arrived', () => 0, false],
  ['all keys arrive just after the first read', () => 30, false],
  ['no key arrives', () => Infinity, false],
])('tells whether reads repair the data if %s', async (_, arrivalOf, expected) => {
  expect(await isFound(arrivalOf)).toBe(expected);
});

it('does not mistake gossip that is still under way for it', async () => {
  const random = split('gossip', 'arrivals');
  let found = 0;
  for (const meanMs of [50, 200, 500, 1000, 3000])
    for (let trial = 0; trial < 100; trial++) found += Number(await isFound(() => -meanMs * Math.log(random.next())));
  expect(found).toBeLessThanOrEqual(1);
});
