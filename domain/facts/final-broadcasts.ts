/**
 * The broadcasts that follow the final reads (harness/run/final-broadcaster.ts). Only `coverage` reads them: they are
 * kept apart from all other facts, so that they change no metric and cannot repair what the load lost.
 */
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type { HistoryLine } from '../model/history.ts';
import { BroadcastLog } from './broadcasts.ts';
import { FaultSets, Operations } from './operations.ts';
import type { Timeline } from './timeline.ts';

/** Linux's longest TCP retransmission timeout. */
const MAX_BACKOFF_NS = 120e9;

export class FinalBroadcasts {
  /** By protocol. */
  readonly logs = new Map<string, BroadcastLog>();
  readonly #roster: readonly string[];
  readonly #operations: Operations;

  constructor(roster: readonly string[]) {
    this.#roster = roster;
    this.#operations = new Operations(roster, [], new FaultSets());
  }

  /** Takes the lines from the first final broadcast on. Returns whether this one is due to them. */
  take(line: HistoryLine): boolean {
    if (line.type === 'invoke' && line.f === 'broadcast') {
      this.#operations.invoke(line, 0);
      this.logs
        .getOrInsertComputed(line.channel, () => new BroadcastLog(this.#roster, new Set(), this.#operations))
        .invoke(line);
      return true;
    }
    if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') {
      this.#operations.complete(line);
      return [...this.logs.values()].some((log) => log.complete(line));
    }
    if (line.type !== 'observe') return line.type === 'traffic';
    if (line.kind === 'broadcast') this.logs.get(line.channel)?.accept(line);
    if (line.kind === 'deliver') this.logs.get(line.channel)?.deliver(line);
    return line.kind === 'broadcast' || line.kind === 'deliver';
  }
}

/**
 * Returns how long after a fault a real system may still drop messages, while it restores connections and
 * subscriptions. If it has views, this counts from when they are complete.
 */
export function reconnectMs({
  hasAdapterDeliveries,
  role,
  bounds: { deliveryMs = 0, convergenceMs },
}: CheckedChannel): number {
  if (hasAdapterDeliveries !== true) return 0;
  return role === 'membership' ? deliveryMs : (convergenceMs ?? deliveryMs);
}

/**
 * Returns from when the faults excuse no missed final broadcast, in ns. With exponential backoff, a sender may wait as
 * long for its next attempt as it has been failing.
 */
export function recoveredAt({ faults, healedAt = 0 }: Timeline, channel: CheckedChannel): number {
  if (faults.length === 0) return 0;
  const backoffNs = Math.min(MAX_BACKOFF_NS, healedAt - Math.min(...faults.map(({ from }) => from)));
  return healedAt + Math.max(backoffNs, reconnectMs(channel) * 1e6);
}
