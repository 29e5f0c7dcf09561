/** Derives the length of each phase of a run from the system's timers. */

import { checkedChannels } from '../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../domain/model/claims/conditions.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { sharedWindowMs } from '../app/options/plan-from-options.ts';
import { GOLDEN_RATIO } from '../plan/fault-shift.ts';
import { isLoaded } from './load.ts';
import { networkAt } from './network.ts';
import type { RunSpec, SystemPhases, SystemSetup } from './run-spec.ts';
import { SHORT_WARM_UP_MS } from './store-load.ts';

/** The time that is left for something that is under way, such as a message, before the next phase. */
export const GAP_MS = 2000;
/** Assumed for an adapter that declares no timer of over a second. */
const FALLBACK_TIMER_MS = 30_000;
const MIN_STEADY_MS = { idle: 60_000, loaded: 20_000 } as const;
const MAX_RESTART_MS = { idle: 30_000, loaded: 15_000 } as const;

export interface Timers {
  /** The longest timer that the adapter declares, rounded up to at least a second. */
  readonly declaredMs: number;
  /** The same, or the fallback. */
  readonly longestMs: number;
  /** The interval of full-state syncs at this size. The system's traffic repeats after it. */
  readonly periodMs: number;
  /** The period comes from the adapter, and not from the fallback. */
  readonly isPeriodKnown: boolean;
}

export function timersOf({ subject, config, options }: SystemSetup, members: number): Timers {
  const settings = [...(config?.overrides ?? []), ...(options.set ?? [])];
  const network = networkAt(options, members, options.members);
  const declaredMs = sharedWindowMs(subject, { ...options, ...network, members }, [settings]);
  const isDeclared = declaredMs > 1000;
  const longestMs = isDeclared ? declaredMs : FALLBACK_TIMER_MS;
  const scale = subject.only.syncIntervalScale?.(members);
  return {
    declaredMs,
    longestMs,
    periodMs: longestMs * (scale ?? 1),
    isPeriodKnown: isDeclared || scale !== undefined,
  };
}

/** Returns a delay within the window that differs for each run, so that crashes hit all phases of the timers. */
export const shiftOf = (run: number, windowMs: number): number => Math.floor(((run * GOLDEN_RATIO) % 1) * windowMs);

const roundUp = (ms: number, periodMs: number): number => Math.ceil(ms / periodMs) * periodMs;

/** An idle cluster's traffic is all periodic, so its phases are long enough to include every timer. */
function idlePhases({ longestMs, periodMs }: Timers): SystemPhases {
  return {
    // A periodic timer first fires after a random part of its period plus one period.
    warmUpMs: longestMs + periodMs,
    steadyMs: roundUp(MIN_STEADY_MS.idle, periodMs),
    downMs: 2 * longestMs,
    restartMs: Math.min(longestMs, MAX_RESTART_MS.idle),
  };
}

/** Under load, the timers cause little of the traffic, so the phases can be shorter. */
function loadedPhases(timers: Timers, detectionMs: number): SystemPhases {
  const idle = idlePhases(timers);
  return {
    warmUpMs: idle.warmUpMs,
    steadyMs: timers.isPeriodKnown ? roundUp(MIN_STEADY_MS.loaded, timers.periodMs) : MIN_STEADY_MS.loaded,
    downMs: Math.min(idle.downMs, Math.ceil(detectionMs) + GAP_MS),
    restartMs: Math.min(idle.restartMs, MAX_RESTART_MS.loaded),
  };
}

/** `--time` replaces the usual length of the steady state. */
const steadyMsOf = ({ options }: SystemSetup, { kind }: RunSpec, usualMs: number): number =>
  (options.time ?? usualMs) * (kind === 'confirmation' ? 2 : 1);

/** `withCrash` is any plan of the run that has a crash. It gives the bound of failure detection. */
export function phasesOf(setup: SystemSetup, spec: RunSpec, timers: Timers, withCrash: Plan): SystemPhases {
  const { subject, options } = setup;
  const [channel] = checkedChannels(withCrash, conditionsOf(withCrash, 'local'), [subject.only]);
  const usual = isLoaded(options.workload)
    ? loadedPhases(timers, channel?.bounds.detectionMs ?? SHORT_WARM_UP_MS)
    : idlePhases(timers);
  // Traffic looks steady before the first full-state sync, but is not.
  const awaitsTimers = spec.awaitsTimers || subject.only.syncIntervalScale !== undefined;
  return {
    warmUpMs: awaitsTimers ? usual.warmUpMs : Math.min(usual.warmUpMs, SHORT_WARM_UP_MS),
    steadyMs: steadyMsOf(setup, spec, usual.steadyMs),
    downMs: usual.downMs,
    restartMs: usual.restartMs + (subject.startMs ?? 0),
  };
}
