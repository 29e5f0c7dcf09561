/**
 * Estimates a remote clock's offset with Cristian's algorithm (Probabilistic clock synchronization, Distributed
 * Computing 3, 1989). The remote clock is read at some point during a round trip, so the shortest of many round trips
 * is the most accurate: half its duration bounds the error, however asymmetric the delays are.
 */

export interface HostClockReading {
  /** From process.hrtime.bigint(). */
  readonly monotonicNs: bigint;
  /** From Date.now(). */
  readonly wallMs: number;
}

export interface MeasuredClockOffset {
  /** How far the remote clock is ahead of the local one. */
  readonly monotonicNs: bigint;
  readonly wallMs: number;
  /** Half the shortest round trip, which bounds the error of `monotonicNs` in either direction. */
  readonly uncertaintyMs: number;
}

const ROUNDS = 40;

/** Returns the offset measured in the shortest of `rounds` round trips. Rejects if `readRemote` rejects. */
export async function compareClocks(
  readRemote: () => Promise<HostClockReading>,
  readLocal: () => HostClockReading,
  rounds = ROUNDS,
): Promise<MeasuredClockOffset> {
  let best: MeasuredClockOffset | undefined;
  for (let round = 0; round < rounds || best === undefined; round++) {
    const before = readLocal();
    const reading = await readRemote();
    const after = readLocal();
    const roundTripNs = after.monotonicNs - before.monotonicNs;
    const uncertaintyMs = Number(roundTripNs) / 2e6;
    if (best !== undefined && uncertaintyMs >= best.uncertaintyMs) continue;
    best = {
      monotonicNs: reading.monotonicNs - (before.monotonicNs + roundTripNs / 2n),
      wallMs: reading.wallMs - (before.wallMs + after.wallMs) / 2,
      uncertaintyMs,
    };
  }
  return best;
}

/** One clock always measures within the uncertainty. Taking it for the same one then errs by at most a round trip. */
export const isOtherClock = ({ monotonicNs, uncertaintyMs }: MeasuredClockOffset): boolean =>
  Math.abs(Number(monotonicNs)) / 1e6 > uncertaintyMs;
