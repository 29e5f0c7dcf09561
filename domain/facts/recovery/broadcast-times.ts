/**
 * When the members had the broadcasts that were accepted by a given moment. As in `broadcast-safety`, a member that has
 * lost its state counts as crashed. Times are in ns.
 */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Accept, Deliver } from '../broadcasts.ts';
import { IntColumn, NumberColumn } from '../columns.ts';
import { MemberBits } from '../member-bits.ts';
import { isRunning } from '../timeline/uptimes.ts';
import type { Timeline } from '../timeline.ts';

/** The delivery of a broadcast that was still in flight when a clock started. */
interface Arrival {
  readonly member: number;
  readonly earliest: number;
  readonly latest: number;
}

export interface Deliveries {
  readonly accepted: number;
  /** How many of them some member lacked at the end, and one such member. */
  readonly missing: number;
  readonly lackedBy: string | undefined;
  /** When the last of the other deliveries occurred, at the earliest and at the latest. */
  readonly earliest: number;
  readonly latest: number;
}

export class BroadcastTimes {
  readonly #timeline: Timeline;
  readonly #roster: readonly string[];
  readonly #indexes: ReadonlyMap<string, number>;
  readonly #isOriginExempt: boolean;
  /** Broadcasts are numbered by origin, life and sequence. */
  readonly #numbers = new Map<string, Map<number, Map<number, number>>>();
  #count = 0;
  /** In the order of their acceptance. */
  readonly #accepted: number[] = [];
  readonly #acceptedAt = new NumberColumn();
  readonly #origin = new IntColumn();
  readonly #reached = new IntColumn();
  readonly #has: MemberBits;
  readonly #arrivals = new Map<number, Arrival[]>();
  #clockAt = -Infinity;

  /** `roster` has no Byzantine members. With `isOriginExempt`, a member need not deliver its own broadcasts. */
  constructor(timeline: Timeline, roster: readonly string[], isOriginExempt: boolean) {
    this.#timeline = timeline;
    this.#roster = roster;
    this.#indexes = new Map(roster.map((name, index) => [name, index]));
    this.#isOriginExempt = isOriginExempt;
    this.#has = new MemberBits(roster.length);
  }

  /** Call wherever a clock may start. Only the deliveries that come after one are timed, which saves memory. */
  startClock(time: number): void {
    this.#clockAt = time;
  }

  accept({ member, life, sequence, time }: Accept): void {
    const origin = this.#indexes.get(member);
    if (origin === undefined) return;
    const number = this.#numberOf(member, life, sequence);
    if (this.#origin.get(number) >= 0) return;
    this.#origin.set(number, origin);
    this.#acceptedAt.set(number, time);
    this.#accepted.push(number);
  }

  deliver({ member: name, origin, originLife, sequence, time, withinMs = 0 }: Deliver): void {
    const member = this.#indexes.get(name);
    if (member === undefined || (this.#isOriginExempt && origin === name)) return;
    const number = this.#numberOf(origin, originLife, sequence);
    if (!this.#has.set(number, member)) return;
    this.#reached.set(number, Math.max(0, this.#reached.get(number)) + 1);
    if (this.#acceptedAt.get(number) <= this.#clockAt)
      this.#arrivals
        .getOrInsertComputed(number, () => [])
        .push({ member, earliest: time - withinMs * NS_PER_MS, latest: time });
  }

  #numberOf(origin: string, life: number, sequence: number): number {
    const lives = this.#numbers.getOrInsertComputed(origin, () => new Map());
    return lives.getOrInsertComputed(life, () => new Map()).getOrInsertComputed(sequence, () => this.#count++);
  }

  /** Returns how the broadcasts that were accepted in (`after`, `asOf`] had reached the members that run at `end`. */
  deliveries(after: number, asOf: number, end: number): Deliveries {
    const startedAt = this.#roster.map((name) =>
      isRunning(this.#timeline, name, 1, end) ? (this.#timeline.uptimes.get(name)?.[0]?.from ?? 0) : Infinity,
    );
    const countBy = (time: number): number =>
      countBefore(this.#accepted.length, (at) => this.#acceptedAt.get(this.#accepted[at] ?? 0) <= time);
    const numbers = this.#accepted.slice(countBy(after), countBy(asOf));
    const found = { accepted: numbers.length, missing: 0, lackedBy: undefined as string | undefined };
    let [earliest, latest] = [0, 0];
    for (const number of numbers) {
      const isReceiver = (member: number): boolean => (startedAt[member] ?? Infinity) <= this.#acceptedAt.get(number);
      const late = new Set<number>();
      for (const arrival of this.#arrivals.get(number) ?? []) {
        if (arrival.latest > end) late.add(arrival.member);
        else if (isReceiver(arrival.member))
          [earliest, latest] = [Math.max(earliest, arrival.earliest), Math.max(latest, arrival.latest)];
      }
      const lacking = this.#firstLacking(number, isReceiver, late);
      if (lacking === undefined) continue;
      found.missing++;
      found.lackedBy ??= this.#roster[lacking];
    }
    return { ...found, earliest, latest };
  }

  #firstLacking(number: number, isReceiver: (member: number) => boolean, late: Set<number>): number | undefined {
    if (late.size === 0 && this.#reached.get(number) === this.#roster.length - Number(this.#isOriginExempt))
      return undefined;
    const origin = this.#origin.get(number);
    const has = (member: number): boolean => this.#has.has(number, member) && !late.has(member);
    const receivers = [...this.#roster.keys()].filter(isReceiver);
    // A broadcast may vanish with its origin, unless another member has delivered it.
    if (!isReceiver(origin) && !receivers.some(has)) return undefined;
    return receivers.find((member) => !has(member) && !(this.#isOriginExempt && member === origin));
  }
}
