/** The rumors that a member is still spreading, and the selection of those to send in a round. */
import { groupsThatFit } from '../primitives/datagram-groups.ts';
import { DATAGRAM_BYTES, type Rumor, rumorBytes } from './messages.ts';

export interface HotRumor {
  readonly id: string;
  readonly rumor: Rumor;
  readonly bytes: number;
  counter: number;
  /** Local rounds since the rumor became hot. */
  rounds: number;
  /** Number of rounds and pull responses that included the rumor. */
  sendCount: number;
  /** Members (`name/life`) that sent this rumor here, and so do not need it. Tracked only in push-pull mode. */
  readonly senders: Set<string>;
  /** How many members pulled the rumor in this round, and how many of those needed it. */
  pulled: number;
  needed: number;
}

/** Keyed by id. Among rumors with equal send counts, the least recently sent comes first. */
export type HotRumors = Map<string, HotRumor>;

interface RumorInfo {
  readonly id: string;
  readonly bytes: number;
}

/** Cached by identity, because all simulated members share one rumor object. */
const infoCache = new WeakMap<Rumor, RumorInfo>();

function infoOf(rumor: Rumor): RumorInfo {
  return infoCache.getOrInsertComputed(rumor, () => {
    const [origin, life, sequence] = rumor;
    return { id: `${origin}/${life}/${sequence}`, bytes: rumorBytes(rumor) };
  });
}

/** Returns the rumor if it is still hot. */
export function findHot(rumors: HotRumors, rumor: Rumor): HotRumor | undefined {
  return rumors.size === 0 ? undefined : rumors.get(infoOf(rumor).id);
}

export function markHot(rumors: HotRumors, rumor: Rumor): void {
  const { id, bytes } = infoOf(rumor);
  rumors.set(id, { id, rumor, bytes, counter: 0, rounds: 0, sendCount: 0, senders: new Set(), pulled: 0, needed: 0 });
}

/**
 * Packs hot rumors into at most `maxDatagrams` batches; `waiting` says whether some did not fit. In that case the least
 * sent go first, then the least recently sent, so that well-known rumors never delay a new one. Omits rumors received
 * from `to` (`name/life`).
 */
export function nextBatches(
  rumors: HotRumors,
  to: string | undefined,
  maxDatagrams: number,
): { readonly batches: readonly (readonly HotRumor[])[]; readonly waiting: boolean } {
  const eligible: HotRumor[] = [];
  for (const hot of rumors.values()) if (to === undefined || !hot.senders.has(to)) eligible.push(hot);
  const all = packBatches(eligible);
  const waiting = all.length > maxDatagrams;
  if (waiting) eligible.sort((a, b) => a.sendCount - b.sendCount);
  const batches = waiting ? packBatches(eligible, maxDatagrams) : all;
  for (const batch of batches) {
    for (const hot of batch) {
      hot.sendCount++;
      if (!waiting) continue;
      rumors.delete(hot.id);
      rumors.set(hot.id, hot);
    }
  }
  return { batches, waiting };
}

function packBatches(rumors: readonly HotRumor[], maxDatagrams?: number): HotRumor[][] {
  return groupsThatFit(rumors, (hot) => hot.bytes, DATAGRAM_BYTES, maxDatagrams);
}
