/**
 * Stratified fault times for repeated runs. Members start together, so a fault that always ends at the same time meets
 * the same phase of every periodic timer, whatever the seed (RFC 2330, section 11.1). Run i of n therefore delays all
 * its faults by a time in the i-th of n equal parts of a window that covers the subject's longest timer.
 */

import type { FaultShift, PlannedChannel } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { hitsColdStart } from '../../nemesis/discovery.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { UserError } from '../../util/errors.ts';

/** The position of a run among repeated runs. */
export interface Stratum {
  /** Counted from 1. Runs beyond `runs` pass through the window again. */
  readonly run: number;
  readonly runs: number;
  /**
   * Replaces the window of the subject's timers, so that the sides of a comparison share one. With 0, faults keep their
   * times.
   */
  readonly windowMs?: number | undefined;
}

const MINUTE_MS = 60_000;
/**
 * A timer is rounded up to one of these, or to whole minutes, so that sides whose timers differ a little get the same
 * times.
 */
const WINDOWS_MS = [1000, 5000, 10_000, 15_000, 30_000];
/** An undeclared setting above this is taken for a retention time, not for a period. */
const MAX_DERIVED_TIMER_MS = 5 * MINUTE_MS;
export const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

/** Returns the window that covers the longest timer of these protocols, each with one set of its settings. */
export function windowCovering(configured: readonly (readonly [AnyDeclaration, PlannedChannel['settings']])[]): number {
  const timerMs = Math.max(0, ...configured.flatMap(([protocol, settings]) => timersOf(protocol, settings)));
  return WINDOWS_MS.find((windowMs) => windowMs >= timerMs) ?? Math.ceil(timerMs / MINUTE_MS) * MINUTE_MS;
}

export function timersOf(
  { name, timers, settings: spec }: AnyDeclaration,
  settings: PlannedChannel['settings'],
): number[] {
  const keys = Object.keys(spec).filter((key) => spec[key]?.unit === 'ms');
  if (timers === undefined) return keys.map((key) => Number(settings[key])).filter((ms) => ms <= MAX_DERIVED_TIMER_MS);
  const invalid = (given: unknown): UserError => {
    const hint = `write a list of periods in ms, or of settings in ms (${keys.join(', ') || 'it has none'})`;
    return new UserError(`invalid timers of ${name}`, String(given), hint);
  };
  if (!Array.isArray(timers)) throw invalid(timers);
  return timers.map((timer) => {
    const ms = typeof timer === 'string' && keys.includes(timer) ? settings[timer] : timer;
    if (typeof ms !== 'number' || !Number.isFinite(ms) || ms < 0) throw invalid(timer);
    return ms;
  });
}

/**
 * Returns a run's shift, or undefined if its faults keep their times. It does not depend on the seed, which differs
 * between sides.
 */
export function shiftOf({ run, runs }: Stratum, windowMs: number): FaultShift | undefined {
  if (runs < 2 || windowMs === 0) return undefined;
  // Evenly spaced shifts would all meet one phase of a shorter timer that divides the spacing.
  const withinPart = (run * GOLDEN_RATIO) % 1;
  return { byMs: Math.floor(((((run - 1) % runs) + withinPart) / runs) * windowMs), windowMs };
}

/** A fault that is active during the whole load has no phase to vary. */
export const lastsWholeLoad = ({ atMs, untilMs }: PlannedFault, healAtMs: number): boolean =>
  atMs === 0 && untilMs === healAtMs;

/**
 * Moves both ends of each fault. The load must grow by as much, so that the time from each fault to the heal stays the
 * same.
 */
export function shiftFaults(faults: readonly PlannedFault[], healAtMs: number, byMs: number): PlannedFault[] {
  return faults.map((fault) => ({
    ...fault,
    atMs: lastsWholeLoad(fault, healAtMs) || hitsColdStart(fault) ? 0 : fault.atMs + byMs,
    untilMs: fault.untilMs + byMs,
  }));
}
