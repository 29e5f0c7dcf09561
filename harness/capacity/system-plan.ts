/** The plan of one run of `capacity --system`: a warm-up, the steady state, a crash, and the restart. */

import type { PlanOptions } from '../app/options/plan-from-options.ts';
import { planFromOptions, sharedWindowMs } from '../app/options/plan-from-options.ts';
import type { SystemConfig } from '../app/options/system-config.ts';
import type { SystemSubject } from '../app/subjects/subject.ts';
import { checkedChannels } from '../model/claims/channel-claims.ts';
import { conditionsOf } from '../model/claims/conditions.ts';
import type { Plan } from '../model/plan.ts';
import { PRELOAD_VALUE_BYTES } from '../model/plans/preload.ts';
import type { ScopedExpectation } from '../model/results/expectation.ts';
import { GOLDEN_RATIO } from '../plan/fault-shift.ts';
import { withDeadline } from '../plan/make-plan.ts';
import { withReadBack } from '../plan/read-back.ts';
import { withCatchUp } from './catch-up.ts';
import { withCrash } from './crash.ts';
import { dataWorkloads, isLoaded, type Point } from './load.ts';
import { networkAt, withEvenLoad } from './network.ts';
import type { PhaseWindows } from './phase-traffic.ts';
import { SHORT_WARM_UP_MS, withFixedMix } from './store-load.ts';

/**
 * Polling a large cluster more often would load the host. It is the same at all sizes, so that its delay does not look
 * like growth.
 */
export const VIEW_EVERY_MS = 500;
/** Assumed for an adapter that declares no timer of over a second. */
const FALLBACK_TIMER_MS = 30_000;
const MIN_STEADY_MS = { idle: 60_000, loaded: 20_000 } as const;
const MAX_RESTART_MS = { idle: 30_000, loaded: 15_000 } as const;
/** What was sent in the steady state has this long to arrive before the crash, or before the load ends. */
const GAP_MS = 2000;
const MAX_TRANSFER_MS = 60_000;

export interface SystemSetup {
  readonly subject: SystemSubject;
  readonly config: SystemConfig | undefined;
  /** The expected failures of hearsay.yaml. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
  /**
   * `time` is the duration of the steady state, and `members` the smallest size in question. Without `workload`,
   * clients only read views.
   */
  readonly options: Pick<
    PlanOptions,
    'profile' | 'set' | 'workload' | 'time' | 'faults' | 'members' | 'regions' | 'rtt' | 'uplink' | 'congestionControl'
  >;
  /** An SLO needs the propagation of writes, even if the system's writes are not read back by default. */
  readonly timesWrites?: boolean | undefined;
  /** Set to resume a directory of version 1, whose runs have fixed times. It has the text of a stored plan, if any. */
  readonly version1?: { readonly planText: string | undefined } | undefined;
}

export interface RunSpec extends Point {
  /** Only `crash` goes on after the steady state. `confirmation` has one of twice the length, and `catch-up` none. */
  readonly kind: 'crash' | 'steady' | 'confirmation' | 'catch-up';
  /** The members send strictly in turns, which measures the use of uplinks exactly, but understates latency. */
  readonly isInTurns?: boolean | undefined;
  /** The warm-up lasts until every timer has fired. */
  readonly awaitsTimers?: boolean | undefined;
  /** Takes the place of a run of the same plan, during which the host was overloaded. */
  readonly isRepeat?: boolean | undefined;
}

export interface SystemPhases {
  readonly warmUpMs: number;
  readonly steadyMs: number;
  readonly downMs: number;
  readonly restartMs: number;
  /** The system's longest timer, rounded up. */
  readonly timerMs: number;
}

export interface PhasedPlan {
  readonly plan: Plan;
  readonly phases: SystemPhases;
  readonly windows: PhaseWindows;
  readonly latencyWindows: PhaseWindows;
}

function loadPlan(setup: SystemSetup, point: Point, seed: string, time: number): Plan {
  const { subject, config, options, version1 } = setup;
  const views = subject.only.workloads.filter((name) => name === 'membership');
  const workload = [...views, ...dataWorkloads(options.workload)];
  const load = {
    members: point.members,
    rate: point.ratePerSecond,
    messageSize: point.messageBytes,
    preload: point.preloadKeys,
  };
  // These runs measure costs and delays, also under overload, and a directory resumes only with the plans that it has.
  const {
    probes: _,
    checksRefutation: __,
    checksRecoveries: ___,
    ...plan
  } = planFromOptions(
    subject,
    { ...options, ...load, ...networkAt(options, point.members, options.members), seed, workload, time },
    { config },
  );
  const polled = { ...plan, viewEveryMs: VIEW_EVERY_MS, closing: { ...plan.closing, pollEveryMs: 2 * VIEW_EVERY_MS } };
  if (version1 !== undefined || !isLoaded(workload)) return polled;
  const mixed = withFixedMix(polled, subject.only.hasKeyPerMember);
  return withFewViewReads(setup.timesWrites ? withReadBack(mixed) : mixed, Math.ceil(load.rate ?? 1));
}

/** The rate applies to every workload, but reads of views are no part of the load whose cost is measured. */
function withFewViewReads(plan: Plan, every: number): Plan {
  let reads = 0;
  const kept = plan.operations.filter(({ workload }) => workload !== 'membership' || reads++ % every === 0);
  const workloads = plan.workloads.map((each) =>
    each.name === 'membership' ? { ...each, ratePerSecond: each.ratePerSecond / every } : each,
  );
  return { ...plan, workloads, operations: kept.map((operation, id) => ({ ...operation, id })) };
}

/**
 * A periodic timer first fires after a random part of its period plus one period, and the steady state spans whole
 * periods. `windowMs` covers the declared timers.
 */
function phasesOf(
  { subject, options, version1 }: SystemSetup,
  spec: RunSpec,
  windowMs: number,
  sample: Plan,
): SystemPhases {
  const { syncIntervalScale } = subject.only;
  const timerMs = windowMs > 1000 ? windowMs : FALLBACK_TIMER_MS;
  const periodMs = timerMs * (syncIntervalScale?.(spec.members) ?? 1);
  const mode = version1 === undefined && isLoaded(options.workload) ? 'loaded' : 'idle';
  const stepMs = mode === 'idle' || windowMs > 1000 || syncIntervalScale !== undefined ? periodMs : 1;
  // Traffic looks steady before the first full-state sync, but is not.
  const awaitsTimers = spec.awaitsTimers || (version1 ?? syncIntervalScale) !== undefined;
  const [channel] = checkedChannels(sample, conditionsOf(sample, 'local'), [subject.only]);
  const detectedMs = Math.ceil(channel?.bounds.detectionMs ?? SHORT_WARM_UP_MS) + GAP_MS;
  return {
    timerMs,
    warmUpMs: Math.min(timerMs + periodMs, awaitsTimers ? Infinity : SHORT_WARM_UP_MS),
    steadyMs:
      (options.time ?? Math.ceil(MIN_STEADY_MS[mode] / stepMs) * stepMs) * (spec.kind === 'confirmation' ? 2 : 1),
    downMs: Math.min(2 * timerMs, mode === 'idle' ? Infinity : detectedMs),
    restartMs: Math.min(timerMs, MAX_RESTART_MS[mode]) + (version1 === undefined ? (subject.startMs ?? 0) : 0),
  };
}

/** Returns how long the slowest uplink needs for the preloaded values, up to a limit. */
function transferMsOf({ preload, network: { uplinks = [] } }: Plan): number {
  const bits = 8 * PRELOAD_VALUE_BYTES * (preload?.keys ?? 0);
  return Math.min(MAX_TRANSFER_MS, 1000 * Math.ceil(bits / Math.min(...uplinks.map((each) => each.bitsPerSecond))));
}

/**
 * `run` counts from 1. A plan does not depend on the number of runs, so that more can be added later. Throws a
 * UserError.
 */
export function systemPlan(setup: SystemSetup, spec: RunSpec, seed: string, run: number): PhasedPlan {
  const { subject, config, options, version1 } = setup;
  const set = [...(config?.overrides ?? []), ...(options.set ?? [])];
  const windowMs = sharedWindowMs(
    subject,
    { ...options, ...networkAt(options, spec.members, options.members), members: spec.members },
    [set],
  );
  const sample = withCrash(loadPlan(setup, spec, seed, 3000), 1000, 2000);
  const phases = phasesOf(setup, spec, windowMs, sample);
  const { timerMs, warmUpMs, steadyMs, downMs, restartMs } = phases;
  if (spec.kind === 'catch-up') {
    const transferMs = transferMsOf(sample);
    const [atMs, backMs] = [warmUpMs + transferMs, warmUpMs + transferMs + downMs];
    const plan = withCatchUp(loadPlan(setup, spec, seed, backMs + restartMs + transferMs), atMs, backMs);
    return { plan: withDeadline(plan, [subject.only]), phases, windows: {}, latencyWindows: {} };
  }
  // Each run crashes at another phase of the timers.
  const shiftMs = Math.floor(((run * GOLDEN_RATIO) % 1) * (version1 ? timerMs : windowMs));
  const fromMs = warmUpMs + (version1 ? shiftMs : 0);
  const untilMs = fromMs + steadyMs;
  // Reading writes back costs CPU time, and may cost traffic. So they are timed after the costs are measured.
  const readsBack = version1 === undefined && sample.systemData?.readsPerSecond !== undefined;
  const timedUntilMs = untilMs + (readsBack ? steadyMs : 0);
  const atMs = timedUntilMs + (version1 ? 0 : GAP_MS + shiftMs);
  const [backMs, endMs] = [atMs + downMs, atMs + downMs + restartMs];
  const hasCrash = spec.kind === 'crash';
  let plan = withEvenLoad(
    loadPlan(setup, spec, seed, hasCrash ? endMs : timedUntilMs + GAP_MS),
    spec.isInTurns ? [0, 0] : [fromMs, untilMs],
  );
  if (readsBack && plan.systemData) plan = { ...plan, systemData: { ...plan.systemData, readsFromMs: untilMs } };
  plan = withDeadline(hasCrash ? withCrash(plan, atMs, backMs) : plan, [subject.only]);
  const events = hasCrash ? ({ crash: [atMs, backMs], restart: [backMs, endMs] } as const) : {};
  return {
    plan: version1?.planText ? asStored(plan, version1.planText, setup) : plan,
    phases,
    windows: { steady: [fromMs, untilMs], ...events },
    latencyWindows: { steady: [fromMs, timedUntilMs], ...events },
  };
}

/** Leaves out what the release of a stored plan did not have, unless the user has set it. */
function asStored(plan: Plan, planText: string, { subject }: SystemSetup): Plan {
  const has = (name: string): boolean => planText.includes(`"${name}"`);
  const isKept = ([key, value]: [string, unknown]) => has(key) || value !== subject.only.settings[key]?.default;
  const channels = plan.channels.map((channel) => ({
    ...channel,
    settings: Object.fromEntries(Object.entries(channel.settings).filter(isKept)),
  }));
  const older = { ...plan, channels, tracksProcesses: has('tracksProcesses') || undefined };
  return has('kill-1') ? withKillInstead(older) : older;
}

/** The oldest stored runs have a kill, and read no data back. */
const withKillInstead = (plan: Plan): Plan => ({
  ...plan,
  systemData: undefined,
  faults: plan.faults.map((fault) =>
    fault.type === 'host-failure' ? { ...fault, id: 'kill-1', type: 'kill' } : fault,
  ),
});
