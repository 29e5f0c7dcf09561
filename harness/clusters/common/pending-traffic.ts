/** Divides the readings of a member's counters among its traffic lines. Times are in ns, by `process.hrtime`. */
import type { MessageCount } from '../../../domain/model/history.ts';
import { addTraffic, type MemberTraffic, NO_TRAFFIC } from './member-traffic.ts';

/** A reading that is this close to the end of a line counts as made then, so that its counts stay undivided. */
export const ON_TIME_NS = 80_000_000n;

interface Counted {
  readonly fromNs: bigint;
  readonly untilNs: bigint;
  readonly traffic: MemberTraffic;
}

export class PendingTraffic {
  /** Undefined before the first reading. */
  readAtNs: bigint | undefined;
  #counted: Counted[] = [];

  /** Adds the traffic since the previous reading. */
  add(traffic: MemberTraffic, atNs: bigint): void {
    this.#counted.push({ fromNs: this.readAtNs ?? atNs, untilNs: atNs, traffic });
    this.readAtNs = atNs;
  }

  /** Removes and returns the traffic until a time. Between two readings, it is taken to flow at a constant rate. */
  takeUntil(endNs: bigint): MemberTraffic {
    let taken = NO_TRAFFIC;
    this.#counted = this.#counted.flatMap((counted) => {
      const { fromNs, untilNs, traffic } = counted;
      const isWhole = untilNs <= endNs + ON_TIME_NS;
      if (!isWhole && fromNs >= endNs) return counted;
      const [before, after] = isWhole ? [traffic] : divide(traffic, Number(endNs - fromNs) / Number(untilNs - fromNs));
      taken = addTraffic(taken, before);
      return after === undefined ? [] : { fromNs: endNs, untilNs, traffic: after };
    });
    return taken;
  }
}

/** The two parts add up to the whole, and a part without packets has no bytes. */
function divide(traffic: MemberTraffic, fraction: number): [MemberTraffic, MemberTraffic] {
  const first = ([packets, bytes]: MessageCount): MessageCount => {
    const some = Math.round(packets * fraction);
    return [some, some && Math.round((bytes * some) / packets)];
  };
  const rest = (all: MessageCount): MessageCount => [all[0] - first(all)[0], all[1] - first(all)[1]];
  const partOf = (part: typeof first): MemberTraffic => {
    const of = (counts: MemberTraffic['sent']): MemberTraffic['sent'] =>
      Object.fromEntries(
        Object.entries(counts).flatMap(([protocol, all]) => (part(all)[0] > 0 ? [[protocol, part(all)]] : [])),
      );
    return { sent: of(traffic.sent), received: of(traffic.received) };
  };
  return [partOf(first), partOf(rest)];
}
