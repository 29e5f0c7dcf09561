/** Decides which operations on unversioned keys a claim's exemptions cover. All times are in ns. */

import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { ResolvedClaim } from '../common/claims.ts';
import { recoveryMs } from '../common/exempt-intervals.ts';
import { Exemptions } from '../common/exemptions.ts';

/**
 * Extends each exemption by the channel's recovery bound, unless it names its writes or ended with an observed
 * recovery. Results then cite all that was not checked.
 */
export function withRecovery(claimed: ResolvedClaim, channel: CheckedChannel): ResolvedClaim {
  const extended = claimed.exemptions.list.map((one) => {
    // The final reads say nothing about the time before a loss of state.
    if (one.cause === 'state-loss') return claimed.property === 'lost-writes' ? { ...one, fromMs: 0 } : one;
    return one.writes !== undefined || one.untilMs === undefined
      ? one
      : { ...one, untilMs: one.untilMs + recoveryMs(channel) };
  });
  return { ...claimed, exemptions: new Exemptions(extended) };
}

/** Writes from `since` to `until` may be lost, from `from` on. */
interface LossWindow {
  readonly since: number;
  readonly from: number;
  readonly until: number;
}

export class DataExemptions {
  /** Those for all keys are under undefined. */
  readonly #byKey = new Map<string | undefined, LossWindow[]>();

  constructor({ list }: Exemptions) {
    for (const { fromMs, untilMs = Infinity, writes } of list) {
      this.#byKey
        .getOrInsertComputed(writes?.key, () => [])
        .push({
          since: Math.round((writes?.sinceMs ?? -Infinity) * NS_PER_MS),
          from: Math.round(fromMs * NS_PER_MS),
          until: Math.round(untilMs * NS_PER_MS),
        });
    }
  }

  coversRead(key: string, start: number, end: number): boolean {
    return this.#some(key, ({ from, until }) => start < until && from < end);
  }

  /** Whether a write may have been lost by `time`. */
  coversWrite(key: string, start: number, end: number, time: number): boolean {
    return this.#some(key, ({ since, from, until }) => start < until && since <= end && from < time);
  }

  #some(key: string, covers: (window: LossWindow) => boolean): boolean {
    return [undefined, key].some((name) => this.#byKey.get(name)?.some(covers));
  }
}
