/** Long computations that can let the event loop run in between. */

/** Yields wherever it may be suspended. */
export type Computation<Result> = Generator<void, Result, void>;

const SLICE_MS = 10;

export function computeNow<Result>(computation: Computation<Result>): Result {
  for (;;) {
    const next = computation.next();
    if (next.done) return next.value;
  }
}

export async function computeInSlices<Result>(computation: Computation<Result>): Promise<Result> {
  for (let sinceMs = performance.now(); ; ) {
    const next = computation.next();
    if (next.done) return next.value;
    if (performance.now() - sinceMs < SLICE_MS) continue;
    await new Promise((resolve) => setTimeout(resolve));
    sinceMs = performance.now();
  }
}
