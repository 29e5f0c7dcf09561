/**
 * Lets a run be written as a sequence, although clusters use callbacks. A generator takes the place of an async
 * function: it resumes synchronously, so the simulator stays one loop and its histories are deterministic.
 */

/** Starts something, and calls `resume` when it is over. Only the first call counts. */
type Step = (resume: () => void) => void;

export type Coroutine<Result = void> = Generator<Step, Result, void>;

/** Runs the coroutine step by step. It is abandoned if `isCancelled` after a step. */
export function runCoroutine(coroutine: Coroutine, isCancelled: () => boolean): void {
  if (isCancelled()) return;
  const next = coroutine.next();
  if (next.done) return;
  let isOver = false;
  next.value(() => {
    if (isOver) return;
    isOver = true;
    runCoroutine(coroutine, isCancelled);
  });
}
