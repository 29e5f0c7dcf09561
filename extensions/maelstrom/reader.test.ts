import { expect, it } from 'vitest';
import type { ResponseHandler } from './clients.ts';
import type { NodeRead } from './node-workload.ts';
import { NodeReader } from './reader.ts';
import { VirtualClock } from './virtual-clock.testkit.ts';

/** Creates a reader whose requests the test responds to manually. */
function createReader(isFaultActive = false) {
  const clock = new VirtualClock();
  const requests: ResponseHandler[] = [];
  const results: NodeRead[] = [];
  const failures: string[] = [];
  const reader = new NodeReader({
    clock,
    sendRead: (_, onResponse) => requests.push(onResponse),
    readOf: ({ value }) => (typeof value === 'number' ? { value } : undefined),
    isFaultActive: () => isFaultActive,
    onRead: (view) => results.push(view),
    failed: (reason) => failures.push(reason),
  });
  reader.start();
  return { clock, requests, results, failures, reader };
}

it('reads ten times a second', () => {
  const { clock, requests, results } = createReader();
  for (let value = 0; value < 10; value++) {
    requests.at(-1)?.({ type: 'read_ok', value });
    clock.advance(100);
  }
  expect(results).toHaveLength(10);
  expect(requests).toHaveLength(11);
});

it('serves a poll from a read that started after the poll', () => {
  const { requests, reader } = createReader();
  const views: NodeRead[] = [];
  reader.poll((view) => views.push(view));
  requests[0]?.({ type: 'read_ok', value: 1 });
  expect(views).toEqual([]);
  requests[1]?.({ type: 'read_ok', value: 2 });
  expect(views).toEqual([{ value: 2 }]);
  reader.poll((view) => views.push(view));
  expect(requests).toHaveLength(3);
});

it('retries a read, accepts a response to any attempt, and gives up after 8 s without a fault', () => {
  const { clock, requests, results, failures } = createReader();
  clock.advance(2500);
  expect(requests).toHaveLength(3);
  requests[0]?.({ type: 'read_ok', value: 1 });
  requests[1]?.({ type: 'read_ok', value: 0 });
  expect(results).toEqual([{ value: 1 }]);
  clock.advance(7900);
  expect(failures).toEqual([]);
  requests.at(-1)?.({ text: 'what?' });
  clock.advance(1000);
  expect(failures).toMatchInlineSnapshot(`
    [
      "it answered read with {"text":"what?"}, for 8 s",
    ]
  `);
  const underFault = createReader(true);
  underFault.clock.advance(60_000);
  expect(underFault.failures).toEqual([]);
});

it('clears isReading on a retry, so that the node can see newer states of a store', () => {
  const { clock, requests, reader } = createReader();
  requests[0]?.({ type: 'error', text: 'key does not exist' });
  expect(reader.isReading).toBe(true);
  clock.advance(1000);
  expect(reader.isReading).toBe(false);
  requests[1]?.({ type: 'read_ok', value: 1 });
  clock.advance(100);
  expect(reader.isReading).toBe(true);
});
