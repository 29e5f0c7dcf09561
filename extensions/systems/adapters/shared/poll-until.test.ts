import { expect, it } from 'vitest';
import { pollUntil, waitForEffect } from './poll-until.ts';

it('polls until the condition holds', async () => {
  const results = [false, true];
  await pollUntil('it is not there', 1000, async () => results.shift() ?? true);
  expect(results).toEqual([]);
});

it('times out with the given description, even if the check never settles', async () => {
  await expect(
    pollUntil('no answer came', 20, () => new Promise(() => undefined)),
  ).rejects.toThrowErrorMatchingInlineSnapshot(`[Error: after 0.02 s no answer came]`);
});

it('waits for an accepted command to take effect, and tolerates failed polls', async () => {
  const polls = [() => Promise.reject(new Error('no answer')), async () => false, async () => true];
  await waitForEffect(1000, async () => (await polls.shift()?.()) ?? false);
  expect(polls).toEqual([]);
  await expect(waitForEffect(20, async () => false)).rejects.toThrowErrorMatchingInlineSnapshot(
    `[Error: accepted, but it did not happen within 0.02 s]`,
  );
});
