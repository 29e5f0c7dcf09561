/** The parts of a recovery, and the interval of a history from which they are timed. Times are in ns. */

import { NS_PER_MS } from '../../../util/time-units.ts';
import type { RecoveryPart } from '../../model/results/recoveries.ts';
import type { Stalls } from '../timeline/stalls.ts';

/**
 * Probes and rumors from the time of a fault are still in flight when it ends. So views that are right must stay right
 * for this long before a check believes them.
 */
export const SETTLE_NS = 750 * NS_PER_MS;

/**
 * The earliest and the latest time from which something was right and stayed right. They are equal if the time is exact.
 * The latest is Infinity if it was not seen to be right.
 */
export type Between = readonly [earliest: number, latest: number];

/** Undefined if there was nothing to recover. */
export type PartTime = Between | 'unobserved' | undefined;

export type Parts = { readonly [Part in RecoveryPart]?: PartTime };

export interface Window {
  /** When the clock starts. */
  readonly start: number;
  /** Nothing after this belongs to the recovery, except for views that go wrong again. */
  readonly end: number;
  /** Until when the run observed the views. Undefined while it lasts. */
  readonly watchedUntil?: number | undefined;
  /** Set if a check ended it, or is still running. */
  readonly check?: 'passed' | 'failed' | 'running' | undefined;
  /** From then on, another fault or a starting member can explain what goes wrong. Infinity if nothing can. */
  readonly disturbedAt: number;
  /** When the next fault began, and the next that keeps a cluster from converging. Infinity if none did. */
  readonly nextFaultAt: number;
  readonly blockedAt: number;
  /** When the steps went on to something other than a check, so that the load wrote more. */
  readonly loadedFrom: number;
  /** Set to leave out the suspicions that these stalls can explain. */
  readonly stalls?: Stalls | undefined;
}

/** What only a finished history shows. Each function returns when all members had what was acknowledged by a moment. */
export interface IndirectTimes {
  /** When a client's first change of data was acknowledged; Infinity if none was. */
  readonly firstChangeAt: number;
  /** Exact. Undefined unless the members report what they apply. */
  readonly applied: ((moment: number) => number | undefined) | undefined;
  /** Covers only a sample of the writes. */
  readBack(moment: number): PartTime;
  polled(moment: number): PartTime;
}

export const isTimed = (time: PartTime): time is Between => typeof time === 'object';

export const isPending = (time: PartTime): boolean => isTimed(time) && time[1] === Infinity;

/** Returns 'unobserved' only if none is timed. */
export function slowestOf(times: readonly PartTime[]): PartTime {
  const timed = times.filter(isTimed);
  if (timed.length === 0) return times.find(Boolean);
  return [Math.max(...timed.map(([earliest]) => earliest)), Math.max(...timed.map(([, latest]) => latest))];
}

/** What was not right at the end of the window is censored there. */
export function confine(time: PartTime, { start, end }: Window): PartTime {
  if (!isTimed(time)) return time;
  const latest = Math.max(start, time[1]);
  return [Math.max(start, Math.min(time[0], latest, end)), latest > end ? Infinity : latest];
}
