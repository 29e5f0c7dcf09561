import type { Computation } from '../../util/computation.ts';

const SLICE_MS = 10;

/** Lets timers and I/O run between slices of the computation. */
export async function computeInSlices<Result>(computation: Computation<Result>): Promise<Result> {
  for (let sinceMs = performance.now(); ;) {
    const next = computation.next();
    if (next.done) return next.value;
    if (performance.now() - sinceMs < SLICE_MS) continue;
    await new Promise((resolve) => setTimeout(resolve));
    sinceMs = performance.now();
  }
}
