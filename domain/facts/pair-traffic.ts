/** Who sent how much to whom, by member and by region. Memory is a few numbers for each pair that had traffic. */

import { NS_PER_SECOND } from '../../util/time-units.ts';
import type { PairCount, TrafficLine } from '../model/history.ts';

interface PairTotal {
  packets: number;
  bytes: number;
  wireBytes: number;
}

/** By sender, then by receiver. A pair without traffic has no entry. */
type PairTotals = Map<string, Map<string, PairTotal>>;

/** Returns the interval that a line's `sentTo` covers, in ns. */
export function pairIntervalOf({ since, time, sentTo }: TrafficLine): readonly [since: number, until: number] {
  return sentTo?.interval ?? [since, time];
}

export class PairTraffic {
  /** The total duration of the counts, in member-seconds. It is 0 if the run did not count by pair. */
  seconds = 0;
  /** By sender: the duration of its counts, which turns its totals into rates. */
  readonly secondsOf = new Map<string, number>();
  /** Empty if the run counted only by region. */
  readonly members: PairTotals = new Map();
  /** Empty without regions. */
  readonly regions: PairTotals = new Map();
  readonly total = emptyTotal();
  readonly crossRegion = emptyTotal();
  readonly regionOf: ReadonlyMap<string, string>;

  /** `regionOf` has the region of each member, and is empty without regions. */
  constructor(regionOf: ReadonlyMap<string, string> = new Map()) {
    this.regionOf = regionOf;
  }

  add(line: TrafficLine): void {
    const { member, sentTo } = line;
    if (sentTo === undefined) return;
    const [since, until] = pairIntervalOf(line);
    const seconds = (until - since) / NS_PER_SECOND;
    this.seconds += seconds;
    this.secondsOf.set(member, (this.secondsOf.get(member) ?? 0) + seconds);
    const from = this.regionOf.get(member);
    for (const [peer, count] of Object.entries(sentTo.members ?? {})) {
      addCount(totalOf(this.members, member, peer), count);
      this.#addByRegion(from, this.regionOf.get(peer), count);
    }
    for (const [to, count] of Object.entries(sentTo.regions ?? {})) this.#addByRegion(from, to, count);
  }

  #addByRegion(from: string | undefined, to: string | undefined, count: PairCount): void {
    addCount(this.total, count);
    if (from === undefined || to === undefined) return;
    addCount(totalOf(this.regions, from, to), count);
    if (from !== to) addCount(this.crossRegion, count);
  }
}

function emptyTotal(): PairTotal {
  return { packets: 0, bytes: 0, wireBytes: 0 };
}

function totalOf(totals: PairTotals, from: string, to: string): PairTotal {
  const row = totals.getOrInsertComputed(from, () => new Map());
  return row.getOrInsertComputed(to, emptyTotal);
}

function addCount(total: PairTotal, [packets, bytes, wireBytes]: PairCount): void {
  total.packets += packets;
  total.bytes += bytes;
  total.wireBytes += wireBytes;
}
