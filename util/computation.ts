/** Long computations that can let the event loop run in between. */

/** Yields wherever it may be suspended. */
export type Computation<Result> = Generator<void, Result, void>;

export function computeNow<Result>(computation: Computation<Result>): Result {
  for (;;) {
    const next = computation.next();
    if (next.done) return next.value;
  }
}
