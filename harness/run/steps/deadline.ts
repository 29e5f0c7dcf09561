/** Waiting, with deadlines that do not advance during stalls of the host. */
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Coroutine } from '../phases/coroutine.ts';
import type { RunState } from '../run-state.ts';

const TICK_MS = 20;

/** What was still missing at the deadline, or undefined if the wait ended in time. */
export type Missing = string | undefined;

export const elapsedMs = (run: RunState, sinceNs: number): number =>
  (run.now() - sinceNs - run.stalls.postponement(sinceNs, run.now())) / NS_PER_MS;

export function* sleep(run: RunState, forMs: number): Coroutine {
  yield (resume) => run.after(forMs, resume);
}

export function* waitFor(
  run: RunState,
  withinMs: number,
  whyPending: () => Missing,
  tickMs = TICK_MS,
): Coroutine<Missing> {
  const since = run.now();
  for (;;) {
    const missing = whyPending();
    if (missing === undefined || elapsedMs(run, since) >= withinMs) return missing;
    yield* sleep(run, tickMs);
  }
}
