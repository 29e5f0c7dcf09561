/** The loop of every search. A search supplies only the choice of what to run next. */
import { aborted } from 'node:util';

/**
 * Keeps up to `lanes` jobs under way. Whenever a lane is free, `startNext` starts a job there, or returns undefined to
 * close that lane. Resolves when all lanes are closed. If `signal` aborts, it resolves without waiting for the jobs, so
 * a search whose jobs must clean up passes none.
 */
export async function searchLoop(
  lanes: number,
  startNext: () => Promise<void> | undefined,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const runLane = async (): Promise<void> => {
    while (!signal.aborted) {
      const job = startNext();
      if (job === undefined) return;
      await job;
    }
  };
  await Promise.race([Promise.all(Array.from({ length: lanes }, runLane)), aborted(signal, signal)]);
}
