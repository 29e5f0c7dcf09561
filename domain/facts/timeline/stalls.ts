/**
 * The stalls of a run, and the one rule for what they can explain. A stall is an interval in which the host kept a
 * process from running, or stepped its wall clock. Times are in ns, unless their names say otherwise.
 *
 * A short stall only takes time away. A long one is like a pause fault: members may mark each other dead, and requests
 * may time out, so it also costs the time to recover. Gossip spreads the effect, so it does not matter which member
 * stalled. A late controller cannot deceive the members of a real system, and leaves them nothing to recover from.
 */

import { INJECTOR_LIMIT } from '../../../nemesis/contract/injector.ts';
import { formatDuration, listed, names, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { LatenessLine, TrafficLine } from '../../model/history.ts';
import { OVERLOADED } from '../../model/recorded/overload.ts';
import { BlockingLog } from './blocking.ts';
import { type Intervals, mergeIntervals } from './intervals.ts';
import { FAULT_INJECTOR } from './late-faults.ts';
import { type Aftermath, type Stall, StallIndex } from './stall-index.ts';

export type { Stall };

/** A process that loses this much in one line of the history, which is about a second, has stalled. */
export const MIN_STALL_MS = 100;
/** One of a program's many threads often waits harmlessly: 13% of the time for five Cassandra members on two cores. */
const MIN_THREAD_STALL_MS = 250;
const LONG_STALL_MS = 500;
/** A failure detector times out well within its bound, so with a short bound, a shorter stall can deceive it. */
const TIMEOUT_FRACTION = 0.25;
/** Backlogs and suspicions outlast a long stall by up to its own length, and any stall by this much. */
const MIN_AFTERMATH_MS = 1000;
/** Recovering from a long stall takes up to this many times its length. */
const RECOVERY_FACTOR = 2;
/** A controller that loses this much at once may leave pipes full, and so block the processes that write to them. */
const BLOCKING_CONTROLLER_MS = 2000;
/** How much longer a run waits because of stalls. */
const MAX_POSTPONEMENT_MS = 60_000;

const CONTROLLER = 'the controller';
const DRIVER = 'the driver';

/**
 * Returns the stalls that a line reports, whoever caused them. With `hasDriver`, a driver has reported its waits, and
 * `lateMs` of a member's line is one of them. Until then, only the controller's show a stall of the whole host.
 */
export function stallsIn(line: TrafficLine | LatenessLine, hasDriver = false): Stall[] {
  const { since, time: until } = line;
  // A wait is reported when it ends, so a long one began before the line did.
  const startOf = (lostMs: number): number =>
    lostMs * NS_PER_MS > until - since ? Math.max(0, since - lostMs * NS_PER_MS) : since;
  const stall = (who: string, lostMs = 0, minMs = MIN_STALL_MS): Stall[] =>
    lostMs < minMs ? [] : [{ who, from: startOf(lostMs), until, lostMs }];
  if (line.type === 'traffic') {
    const own = stall(hasDriver ? DRIVER : line.member, line.lateMs);
    // A request passes through both processes, so a wait of the driver that is no stall by itself adds to the member's.
    const programMs = line.programLateMs && line.programLateMs + (own.length > 0 ? 0 : (line.lateMs ?? 0));
    return [...own, ...stall(line.member, programMs, MIN_THREAD_STALL_MS)];
  }
  const { member, lateMs, wallStepMs: stepMs } = line;
  if (member !== undefined) return [{ who: member, from: since, until, lostMs: lateMs, isStop: true }];
  const spares = hasDriver && lateMs < BLOCKING_CONTROLLER_MS && { sparesMembers: true as const };
  const own = stall(CONTROLLER, lateMs).map((one) => ({ ...one, ...spares }));
  if (stepMs === undefined) return own;
  // A timeout on a clock that was set back is late until the clock has caught up.
  const step = { who: CONTROLLER, from: since, until: until + Math.max(0, -stepMs) * NS_PER_MS, lostMs: 0, stepMs };
  return [...own, step];
}

const isLong = ({ lostMs, stepMs, injector }: Stall, longMs = LONG_STALL_MS): boolean =>
  lostMs >= longMs || stepMs !== undefined || injector === 'dropped';
const aftermathOf = ({ lostMs }: Stall): number => Math.max(MIN_AFTERMATH_MS, lostMs) * NS_PER_MS;

export class Stalls {
  /** It explains only a delay, and by no more than its length. */
  blocking = new BlockingLog();
  readonly #all = new StallIndex(aftermathOf);
  readonly #long = new StallIndex(aftermathOf);
  /** Those of them from which the members must recover. */
  readonly #disturbing = new StallIndex(aftermathOf);
  /** Processes mostly wait at the same moments, so their losses do not add up. Nor do two reports of one stop. */
  readonly #bySource = new Map<string, StallIndex>();

  add(stall: Stall): void {
    // Each member's line repeats the wait of the driver.
    const isRepeat = ({ who, lostMs }: Stall): boolean => who === DRIVER && lostMs === stall.lostMs;
    if (stall.who === DRIVER && this.#all.during(stall.from + 1, stall.until - 1).some(isRepeat)) return;
    this.#all.add(stall);
    if (isLong(stall)) this.#long.add(stall);
    if (isLong(stall) && !stall.sparesMembers) this.#disturbing.add(stall);
    if (stall.lostMs <= 0) return;
    const source = this.#bySource.getOrInsertComputed(`${stall.who} ${stall.isStop}`, () => new StallIndex());
    for (const part of stall.lateFault === undefined ? [stall] : uncoveredParts(stall, source)) source.add(part);
  }

  flatMap(replace: (stall: Stall) => readonly Stall[]): Stalls {
    const stalls = new Stalls();
    stalls.blocking = this.blocking;
    for (const stall of this.#all.all.flatMap(replace)) stalls.add(stall);
    return stalls;
  }

  /** Leaves out the injector's limit. The members' traffic causes it, so it excuses no excess of traffic. */
  withoutInjector(): Stalls {
    return this.flatMap((stall) => (stall.injector ? [] : [stall]));
  }

  get all(): readonly Stall[] {
    return this.#all.all;
  }

  get isEmpty(): boolean {
    return this.#all.all.length === 0;
  }

  /** When there were long stalls. */
  get long(): Intervals {
    return mergeIntervals(this.#long.all.map(({ from, until }) => [from, until]));
  }

  /** Whether a signal stopped a member for long, while the rest of the host kept running. */
  get hasLoneStop(): boolean {
    const stops = this.#long.all.filter(({ isStop }) => isStop);
    const stopped = new Set(stops.map(({ who }) => who));
    return stops.some(({ from, until }) => this.#long.during(from, until).every(({ who }) => stopped.has(who)));
  }

  get longestMs(): number {
    return this.#all.all.reduce((max, { lostMs }) => Math.max(max, lostMs), 0);
  }

  /** Names the longest stall, without a full stop. Undefined if there was none. */
  get text(): string | undefined {
    return describe(this.#all.all);
  }

  /** Returns how much of an interval the subject had, after its stalls and the recovery from them. */
  usable(from: number, until: number): number {
    return this.#progress(from, until, () => 0);
  }

  /** Returns how much longer a wait that began at `from` has to go on, to make up for the stalls until `now`. */
  postponement(from: number, now: number): number {
    if (now <= from) return 0;
    const stalled = this.isEmpty ? 0 : now - from - this.usable(from, now);
    return Math.min(MAX_POSTPONEMENT_MS * NS_PER_MS, now - from, stalled + this.blocking.lost(from, now));
  }

  /**
   * Returns how long something that took this interval might have taken without stalls. Unlike a time bound, a measured
   * time has no room for the aftermath. What is sent only once (`isOneShot`) may also be lost in a long stall.
   */
  shorten(from: number, until: number, isOneShot = false): number {
    if (!isOneShot) return this.#progress(from, until, aftermathOf);
    if (this.#disturbing.during(from, from, aftermathOf).length > 0) return 0;
    return this.#lessLost(from, Math.min(until, this.#disturbing.firstAfter(from)?.from ?? until));
  }

  /** Returns the time that the process with the worst stalls lost in an interval, at most. */
  lost(from: number, until: number): number {
    let max = 0;
    for (const stalls of this.#bySource.values()) max = Math.max(max, stalls.lost(from, until));
    return max;
  }

  // Each `explain` method names the stall that can explain a violation, or returns undefined if none can.

  /** For something that was pending throughout the interval, and so missed its bound. */
  explainDelay(from: number, until: number, boundMs: number): string | undefined {
    const stalls = this.#all.during(from, until);
    const excess = this.usable(from, until) - boundMs * NS_PER_MS;
    if (stalls.length > 0 && excess <= 0) return describe(stalls);
    return excess <= this.blocking.lost(from, until) ? this.blocking.explain(from, until) : undefined;
  }

  /**
   * For a false positive or a timeout whose cause lies in the interval. Only a false positive has `boundMs`,
   * the subject's bound for detection.
   */
  explainEvent(from: number, until: number, boundMs = Infinity): string | undefined {
    const longMs = Math.min(LONG_STALL_MS, TIMEOUT_FRACTION * boundMs);
    const stalls = (longMs < LONG_STALL_MS ? this.#all : this.#long).during(from, until, aftermathOf);
    return describe(stalls.filter((one) => isLong(one, longMs) && !(one.sparesMembers && boundMs < Infinity)));
  }

  /** For something that was wrong at `until`, but perhaps not all the time since its bound began at `from`. */
  explainState(from: number, until: number, boundMs: number): string | undefined {
    return (
      describe(this.#disturbing.during(until - boundMs * NS_PER_MS, until)) ?? this.explainDelay(from, until, boundMs)
    );
  }

  /** For a suspicion, which even a short stall can cause. */
  explainSuspicion(time: number): string | undefined {
    return this.explainEvent(time, time, 0);
  }

  /**
   * Returns the furthest that a clock gets in the interval, if each long stall halts it and then sets it back by what
   * remains of the recovery. At worst it starts over.
   */
  #progress(from: number, until: number, aftermath: Aftermath): number {
    const halts = mergeIntervals(
      this.#disturbing.during(from, until, aftermath).map((one) => [one.from, one.until + aftermath(one)]),
    );
    let [start, elapsed, furthest] = [from, 0, 0];
    for (const [haltFrom, haltUntil] of halts) {
      if (haltFrom > start) elapsed += this.#lessLost(start, haltFrom);
      furthest = Math.max(furthest, elapsed);
      const steppedMs = this.#long.during(haltFrom, haltUntil).reduce((sum, one) => sum + Math.abs(one.stepMs ?? 0), 0);
      const cost = (1 + RECOVERY_FACTOR) * (this.lost(haltFrom, haltUntil) + steppedMs * NS_PER_MS);
      elapsed = Math.max(0, elapsed - Math.max(0, cost - (haltUntil - haltFrom)));
      start = haltUntil;
    }
    return Math.max(furthest, elapsed + this.#lessLost(start, until));
  }

  #lessLost(from: number, until: number): number {
    return Math.max(0, until - from - this.lost(from, until));
  }
}

/** Several faults can be late at once, but that time is lost only once. The stalls in `known` must be disjoint. */
function uncoveredParts(stall: Stall, known: StallIndex): Stall[] {
  const covered = known.during(stall.from, stall.until);
  return [stall.from, ...covered.map(({ until }) => until)].flatMap((from, index) => {
    const until = covered[index]?.from ?? stall.until;
    return from < until ? { ...stall, from, until, lostMs: (until - from) / NS_PER_MS } : [];
  });
}

function describe(stalls: readonly Stall[]): string | undefined {
  const sizeOf = ({ lostMs, stepMs = 0 }: Stall): number => Math.max(lostMs, Math.abs(stepMs));
  const [worst] = stalls.toSorted((a, b) => sizeOf(b) - sizeOf(a));
  if (worst === undefined) return undefined;
  const { from, until, lostMs, stepMs } = worst;
  if (worst.injector) return `${INJECTOR_LIMIT} between ${seconds(from)} and ${seconds(until)}`;
  if (worst.lateFault) return `${OVERLOADED}: ${worst.lateFault}`;
  if (stepMs !== undefined) {
    const direction = stepMs > 0 ? 'forward' : 'back';
    return `the machine's wall clock jumped ${direction} by ${formatDuration(Math.abs(stepMs))} at about ${seconds(from)}`;
  }
  const isSame = (one: Stall): boolean => one.from < until && one.until > from && 2 * one.lostMs >= lostMs;
  const who = new Set(stalls.filter(isSame).map((one) => one.who));
  const own = [CONTROLLER, DRIVER, FAULT_INJECTOR].filter((name) => who.delete(name));
  const all = listed([...own, ...(who.size === 0 ? [] : [names([...who].sort())])]);
  const others = stalls.every(isSame) ? '' : ', among other stalls';
  return `${OVERLOADED} or paused: ${all} stalled for ${formatDuration(lostMs)} between ${seconds(from)} and ${seconds(until)}${others}`;
}
