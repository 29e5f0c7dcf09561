import { vi } from 'vitest';

/**
 * Runs fake timers until the promise settles. Test files share a process, so `vi.runAllTimersAsync` may also pick up an
 * earlier file's periodic timer, and then never runs out of timers.
 */
export async function advanceUntilSettled<T>(promise: Promise<T>): Promise<T> {
  let isSettled = false;
  void Promise.allSettled([promise]).then(() => {
    isSettled = true;
  });
  while (!isSettled) await vi.advanceTimersToNextTimerAsync();
  return promise;
}
