import { expect, it } from 'vitest';
import { LineSorter } from './line-sorter.ts';

/** Adds a line for each time in ms. Returns the lines' indexes: those emitted before the end, and all. */
function sort(times: readonly number[]): number[][] {
  const emitted: number[] = [];
  const sorter = new LineSorter((line) => void emitted.push(line.type === 'fault' ? Number(line.fault) : -1));
  for (const [index, ms] of times.entries())
    sorter.add({ type: 'fault', time: ms * 1e6, fault: `${index}`, kind: 'loss', event: 'start' });
  const early = [...emitted];
  sorter.end();
  return [early, emitted];
}

it.each([
  ['sorts by time, and ties by arrival', [30, 10, 30, 10], [], [1, 3, 0, 2]],
  ['buffers up to two windows', [0, 600], [], [0, 1]],
  ['then emits what is at least a window old', [302, 301, 0, 601], [2, 1], [2, 1, 0, 3]],
  ['counts the two windows from the last flush', [0, 700, 1000], [0], [0, 1, 2]],
  ['flushes again after them', [0, 700, 1001], [0, 1], [0, 1, 2]],
  ['emits a line that missed the window out of order', [200, 700, 100], [0], [0, 2, 1]],
])('%s', (_, times, early, all) => {
  expect(sort(times)).toEqual([early, all]);
});
