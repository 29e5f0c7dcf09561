import { expect, it, vi } from 'vitest';
import { sharedAttempt } from './shared-attempt.ts';

it('shares a success, and leaves a failure to the caller whose work it was', async () => {
  const attempts = new Map<string, Promise<number>>();
  const work = vi.fn(async () => 1);
  const failing = sharedAttempt(attempts, 'a', () => Promise.reject(new Error('missing')));
  const waiting = [sharedAttempt(attempts, 'a', work), sharedAttempt(attempts, 'a', work)];
  await expect(failing).rejects.toThrow('missing');
  expect([...(await Promise.all(waiting)), await sharedAttempt(attempts, 'a', work)]).toEqual([1, 1, 1]);
  expect(work).toHaveBeenCalledOnce();
});
