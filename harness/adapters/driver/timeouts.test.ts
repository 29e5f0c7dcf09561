import { readFile } from 'node:fs';
import { expect, test } from 'vitest';
import { setStallAwareTimeout } from './timeouts.ts';

const blocked = new Int32Array(new SharedArrayBuffer(4));

test('a response that arrived during a stall is handled before the timeout fires', async () => {
  const order: string[] = [];
  const timedOut = new Promise<void>((resolve) => {
    setStallAwareTimeout(200, () => {
      order.push('deadline');
      resolve();
    });
  });
  readFile(import.meta.filename, () => order.push('answer'));
  // Blocks the thread, to simulate CPU starvation.
  Atomics.wait(blocked, 0, 0, 250);
  await timedOut;
  expect(order).toEqual(['answer', 'deadline']);
});

test('a cancelled timeout does not fire', async () => {
  let hasFired = false;
  setStallAwareTimeout(100, () => {
    hasFired = true;
  })();
  await new Promise((resolve) => setTimeout(resolve, 150));
  expect(hasFired).toBe(false);
});
