/**
 * Decides at which points one fault deschedules the goroutines of one process, and for how long. Code takes no virtual
 * time, so only a long delay lets a packet or a timer into a race's window. Those are scarce, and go to rarely executed
 * sites and to lock cycles.
 */

import type { PreemptFault } from '../../../../nemesis/preempt.ts';
import { randomAt, streamKeyOf } from '../../../../util/rng.ts';
import type { CallSite } from './call-sites.ts';

export interface Point {
  readonly site: CallSite;
  readonly nowMs: number;
  readonly holdsLock: boolean;
  /** Until the process has a socket, a long delay would only postpone its start. */
  readonly isReachable: boolean;
}

/** A brief delay lets all other goroutines run until they block. */
const BRIEF_MS = 0.2;
/** The probability of a brief delay has halved after this many executions of a site, and has a minimum. */
const [BRIEF_EXECUTIONS, MIN_BRIEF_P] = [8, 0.02];
/** A long delay must be able to last this part of `stallMs`. */
const MIN_LONG = 0.125;
const CYCLE_DECAY = 0.85;
/** A site is rare for this many executions in a process. */
const RARE_EXECUTIONS = 2;
/**
 * The probability of a long delay at a site's first execution. A call of the standard library has many points, which
 * are all alike.
 */
const [LONG_P, INDIRECT_LONG_P] = [0.5, 0.1];
/** A long delay leaves the rest of the budget to the brief ones after it. */
const MAX_SPENT = 0.9;
/** Frequent sites leave this part of the budget to rare ones. */
const RESERVE = 0.75;
/** The budget grows by this fraction of the time without delays. */
const REFILL_RATE = 0.5;
/**
 * By long delay, the probability that another goroutine waits for its end. Without that, a message gets all the way
 * through.
 */
const JOIN_PS = [0, 0, 0.4, 1];
/** It waits mostly at these operations, where it may be about to act on what it has checked. */
const AFTER_CHECK: readonly CallSite['operation'][] = ['unlocked', 'read-unlocked', 'send', 'close', 'wait-group'];
const OTHER_JOIN_FACTOR = 0.2;
/** How much longer such a goroutine waits at most. */
const JOIN_MS = 4;

export class DelayPolicy {
  readonly #fault: PreemptFault;
  readonly #sitesKey: number;
  readonly #processKey: number;
  readonly #executions = new Map<CallSite, number>();
  readonly #cycleDelays = new Map<CallSite, number>();
  /** A token bucket of `stallMs`, which overlapping delays spend only once. */
  #budgetMs: number;
  /** The time up to which the budget is accounted for. No delay ends later. */
  #paidUntilMs = Number.NEGATIVE_INFINITY;
  #longDelay = { key: 0, joinP: 0, untilMs: Number.NEGATIVE_INFINITY };

  /** `process` names the member and its boot. */
  constructor(fault: PreemptFault, process: string) {
    this.#fault = fault;
    this.#sitesKey = streamKeyOf(String(fault.seed));
    this.#processKey = streamKeyOf(String(fault.seed), process);
    this.#budgetMs = fault.stallMs;
  }

  /** Returns 0 for a yield, and undefined if the goroutine continues. */
  delayMs(point: Point): number | undefined {
    const { site, nowMs, holdsLock } = point;
    const { fraction, stallMs } = this.#fault;
    const isSelected = randomAt(this.#sitesKey, site.key) < (holdsLock ? 2 : 1) * fraction;
    const isInCycle = holdsLock && site.lockCycle.isSeen;
    if (!isSelected && !isInCycle) return undefined;
    if (nowMs > this.#paidUntilMs) {
      this.#budgetMs = Math.min(stallMs, this.#budgetMs + REFILL_RATE * (nowMs - this.#paidUntilMs));
      this.#paidUntilMs = nowMs;
    }
    const wantedMs = this.#wantedMs(point, isInCycle);
    if (wantedMs === undefined) return undefined;
    const costMs = Math.min(this.#budgetMs, Math.max(0, nowMs + wantedMs - this.#paidUntilMs));
    this.#budgetMs -= costMs;
    this.#paidUntilMs += costMs;
    return Math.min(wantedMs, this.#paidUntilMs - nowMs);
  }

  #wantedMs({ site, nowMs, isReachable }: Point, isInCycle: boolean): number | undefined {
    const count = (this.#executions.get(site) ?? 0) + 1;
    this.#executions.set(site, count);
    const key = (this.#processKey ^ site.key) + count;
    const [roll, length] = [randomAt(key, 0), randomAt(key, 1)];
    const beginLong = (delayMs: number, joinP = JOIN_PS[Math.floor(randomAt(key, 2) * JOIN_PS.length)] ?? 0) => {
      this.#longDelay = { key, joinP, untilMs: nowMs + delayMs };
      return delayMs;
    };
    const { stallMs } = this.#fault;
    const restMs = Math.max(0, this.#longDelay.untilMs - nowMs);
    const maxMs = restMs + MAX_SPENT * this.#budgetMs;
    const mayBeLong = isReachable && maxMs > MIN_LONG * stallMs;
    if (mayBeLong && isInCycle && this.#triesCycle(site, roll)) return beginLong(maxMs, 0);
    if (restMs > 0) {
      // The delayed goroutine then continues while this one is inside a window of its own.
      const joinP = this.#longDelay.joinP * (AFTER_CHECK.includes(site.operation) ? 1 : OTHER_JOIN_FACTOR);
      if (randomAt(this.#longDelay.key, site.key) < joinP) return restMs + length * JOIN_MS;
    } else if (mayBeLong && roll < (site.isIndirect && site.operation !== 'io' ? INDIRECT_LONG_P : LONG_P) / count) {
      if (count <= RARE_EXECUTIONS) return beginLong(Math.sqrt(length) * maxMs);
      const spareMs = this.#budgetMs - RESERVE * stallMs;
      if (spareMs > 0) return beginLong(length * spareMs);
    }
    const briefP = Math.max(MIN_BRIEF_P, 0.5 / (1 + count / BRIEF_EXECUTIONS));
    return isInCycle || 1 - roll < briefP ? length * BRIEF_MS : undefined;
  }

  /** A cycle that has withstood many delays is probably harmless. */
  #triesCycle(site: CallSite, roll: number): boolean {
    const tries = this.#cycleDelays.get(site) ?? 0;
    if (roll >= CYCLE_DECAY ** tries) return false;
    this.#cycleDelays.set(site, tries + 1);
    return true;
  }
}
