/**
 * When an adapter blocked the driver, which then neither sent requests nor observed members. That is no stall of the
 * host: members ran on, and another run would block again. Times are in ns.
 */
import type { Blocking, TrafficLine } from '../../model/history.ts';
import { describeLag } from '../../model/results/lag.ts';
import { StallIndex } from './stall-index.ts';

/** A shorter lag hardly changes what is observed. */
const MIN_LAG_MS = 100;
export const LONG_LAG_MS = 500;
/** A host that is paused during a callback also looks like blocking, but it stalls the controller for as long. */
const STALLED_FRACTION = 0.8;

export class BlockingLog {
  readonly #all: Blocking[] = [];
  readonly #lags = new StallIndex();

  add({ blocked }: TrafficLine): void {
    // Each member's line repeats the blocking of the driver.
    if (blocked === undefined || blocked.since <= (this.#all.at(-1)?.since ?? -1)) return;
    this.#all.push(blocked);
    const { since: from, until, lagMs: lostMs } = blocked;
    if (lostMs >= MIN_LAG_MS) this.#lags.add({ who: describeBlocking(blocked), from, until, lostMs });
  }

  /** Returns those that the host's stalls do not account for, in time order. */
  besides(stalls: Pick<StallIndex, 'lost'>): Blocking[] {
    return this.#all.filter(({ since, until, ms }) => stalls.lost(since, until) < STALLED_FRACTION * ms * 1e6);
  }

  /** Returns for how much of the interval the driver observed nothing, at most. */
  lost(from: number, until: number): number {
    return this.#lags.lost(from, until);
  }

  /** Names the longest blocking in the interval, if there is one of at least `minMs`. */
  explain(from: number, until: number, minMs = 0): string | undefined {
    const lags = this.#lags.during(from, until).filter(({ lostMs }) => lostMs >= minMs);
    return lags.sort((a, b) => b.lostMs - a.lostMs)[0]?.who;
  }

  /** Whether an explanation came from `explain`. */
  gave(explanation: string): boolean {
    return this.#lags.all.some(({ who }) => who === explanation);
  }

  caveats(stalls: Pick<StallIndex, 'lost'>): string[] {
    return [...new Set(this.besides(stalls).flatMap((one) => (one.lagMs < LONG_LAG_MS ? [] : describeBlocking(one))))];
  }
}

function describeBlocking({ call }: Blocking): string {
  const { cause, advice } = describeLag({ by: 'adapter', call });
  return `${cause}, which delayed requests and observations; ${advice}`;
}
