/** When faults and steps began and ended, which decides how far each recovery reaches. Times are in ns. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { isPartitionFault, isPermanent, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { FaultLine, StepLine } from '../../model/history.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { stepKey } from '../../model/plans/steps.ts';
import type { Window } from './parts.ts';

/** A cluster cannot converge while such a fault is active. */
export const isBlocking = (fault: PlannedFault): boolean => isPartitionFault(fault) || processOf(fault) !== undefined;

interface Span {
  readonly from: number;
  readonly until: number;
}

const firstAfter = (times: readonly number[], time: number): number =>
  times[countBefore(times.length, (at) => (times[at] ?? 0) <= time)] ?? Infinity;

const endedBy = (spans: readonly Span[], time: number): number =>
  countBefore(spans.length, (at) => (spans[at]?.until ?? 0) <= time);

export class Schedule {
  /** When a fault last began or ended, unless a check has ended since. */
  changedAt: number | undefined;
  readonly #planned: ReadonlyMap<string, PlannedFault>;
  readonly #joins: readonly number[];
  readonly #starts: number[] = [];
  readonly #blockingStarts: number[] = [];
  /** The faults that are active and will end, with whether they are blocking. */
  readonly #active = new Map<string, boolean>();
  /** Alternately, when the first of them began and when the last ended. */
  readonly #toggles: number[] = [];
  readonly #running = new Map<string, number>();
  /** The sleeps and waits, and the checks, in the order of their ends. */
  readonly #pauses: Span[] = [];
  readonly #checks: (Span & { readonly hasPassed: boolean; readonly verifiedAt: number })[] = [];

  constructor({ faults, members, steps }: PlanWithoutOps) {
    this.#planned = new Map(faults.map((fault) => [fault.id, fault]));
    // Steps add members by faults.
    this.#joins = steps ? [] : members.map(({ startAtMs }) => startAtMs * NS_PER_MS).sort((a, b) => a - b);
  }

  fault({ fault: id, event, time }: FaultLine): void {
    const [fault, wasQuiet] = [this.#planned.get(id), this.#active.size === 0];
    this.changedAt = time;
    if (event === 'end') this.#active.delete(id);
    else {
      this.#starts.push(time);
      if (fault !== undefined && !isPermanent(fault)) this.#active.set(id, isBlocking(fault));
      if (this.#active.get(id)) this.#blockingStarts.push(time);
    }
    if (wasQuiet !== (this.#active.size === 0)) this.#toggles.push(time);
  }

  step(line: StepLine): void {
    const { kind, event, time: until } = line;
    const key = stepKey(kind, line);
    const from = this.#running.get(key) ?? until;
    if (event === 'start') this.#running.set(key, until);
    else this.#running.delete(key);
    if (event !== 'start' && (kind === 'sleep' || kind === 'wait')) this.#pauses.push({ from, until });
    if (event === 'start' || kind !== 'check') return;
    const hasPassed = event === 'end';
    const verifiedAt = hasPassed && !this.isBlocked ? from : (this.#checks.at(-1)?.verifiedAt ?? -Infinity);
    this.#checks.push({ from, until, hasPassed, verifiedAt });
    this.changedAt = undefined;
  }

  get isBlocked(): boolean {
    return [...this.#active.values()].includes(true);
  }

  /** Returns the start of the last check by then that all members passed. What came before it has arrived. */
  verifiedBefore(time: number): number {
    return this.#checks[endedBy(this.#checks, time) - 1]?.verifiedAt ?? -Infinity;
  }

  /** Returns the window from `start` to the end of the next check or, without one, to `watchedUntil`. */
  windowFrom(start: number, watchedUntil: number): Window {
    const check = this.#checks[endedBy(this.#checks, start)];
    return check === undefined
      ? this.#window(start, watchedUntil)
      : this.windowUntil(start, check.until, check.hasPassed);
  }

  /** Returns the window of a check that has ended. */
  windowUntil(start: number, end: number, hasPassed: boolean): Window {
    const window = this.#window(start, end);
    // The result of a check is about the last fault before it.
    return window.nextFaultAt < end ? window : { ...window, check: hasPassed ? 'passed' : 'failed' };
  }

  /** Returns the window of a check that is running. */
  windowSoFar(start: number, now: number): Window {
    return { ...this.#window(start, now), check: 'running' };
  }

  #window(start: number, end: number): Window {
    const nextFaultAt = firstAfter(this.#starts, start);
    const isQuiet = countBefore(this.#toggles.length, (at) => (this.#toggles[at] ?? 0) <= start) % 2 === 0;
    const pausedAt = this.#pauses[endedBy(this.#pauses, start)]?.from ?? Infinity;
    return {
      start,
      end,
      nextFaultAt,
      disturbedAt: isQuiet ? Math.min(nextFaultAt, firstAfter(this.#joins, start)) : start,
      blockedAt: firstAfter(this.#blockingStarts, start),
      loadedFrom: Math.min(nextFaultAt, Math.max(start, pausedAt)),
    };
  }
}
