/**
 * Derives the conditions (size, latency, load, faults) that claims and time bounds depend on. They are a pure function
 * of plan and cluster kind.
 */

import type { Absence, Conditions, PlannedLoad } from '../../../impl/protocol.ts';
import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { isFounding } from '../../../nemesis/discovery.ts';
import { byzantineBehaviourOf, effectOf, processEndOf, processOf } from '../../../nemesis/registry.ts';
import { Sweep } from '../../../util/sweep.ts';
import type { Plan, PlannedOperation, PlanWithoutOps } from '../plan.ts';
import { addedMembers } from '../plans/added-members.ts';
import { maxBaseLatencyMs } from '../plans/base-links.ts';
import { nonCoreMembers } from '../plans/liveness-core.ts';
import { overlayOf } from '../plans/overlay.ts';
import { MAELSTROM_PROTOCOL } from './declarations.ts';
import { configLinesOf } from './unread-settings.ts';

/** Scheduling delay that a runnable process may see on a host with more members than cores. The simulator has none. */
const SCHEDULING_MS = 50;
/** One-way latency over loopback, through the kernel and two event loops. */
const LOOPBACK_LATENCY_MS = 2;

/** Returns the kinds of operations (`f`) that a plan has, by protocol. */
export function plannedKinds(operations: readonly PlannedOperation[]): ReadonlyMap<string, ReadonlySet<string>> {
  const kinds = new Map<string, Set<string>>();
  for (const { channel, f } of operations) {
    const existing = kinds.get(channel);
    if (existing === undefined) kinds.set(channel, new Set([f]));
    else existing.add(f);
  }
  return kinds;
}

/**
 * Whether the history has the exact times of members' events. A system is polled through its adapter, even in the
 * simulator.
 */
export const hasExactTimes = ({
  plan,
  cluster,
}: {
  readonly plan: PlanWithoutOps;
  readonly cluster: string;
}): boolean =>
  cluster === 'sim' &&
  !plan.channels.some(({ system, protocol }) => system === true && protocol !== MAELSTROM_PROTOCOL);

export function conditionsOf(plan: Plan, cluster: string): Conditions {
  const latencyMs = cluster === 'sim' ? plan.network.latencyMs + plan.network.jitterMs : LOOPBACK_LATENCY_MS;
  const addedLatencyMs = maxBaseLatencyMs(plan);
  const added = addedMembers(plan);
  return {
    ...faultConditions(plan),
    n: plan.members.length,
    roster: plan.members.map(({ name }) => name),
    ...(added.length > 0 && { added }),
    linkLatencyMs: latencyMs + addedLatencyMs,
    ...(addedLatencyMs > 0 && { addedLatencyMs }),
    schedulingMs: hasExactTimes({ plan, cluster }) ? 0 : SCHEDULING_MS,
    nameBytes: plan.members.reduce((max, { name }) => Math.max(max, textBytes(name)), 0),
    load: loadOf(plan),
    overlay: overlayOf(plan),
    ...(plan.faults.some(isFounding) && { seedless: plan.faults.filter(isFounding).flatMap(targetsOf) }),
    config: plan.channels.map(configLinesOf).find((lines) => lines !== undefined),
  };
}

/** Returns the conditions of a real cluster without faults or load, for use before there is a plan. */
export const faultFreeConditions = (n: number): Conditions => ({
  n,
  roster: Array.from({ length: n }, (_, index) => `n${index + 1}`),
  byzantine: [],
  livesLost: [],
  effects: [],
  kinds: [],
  timerDrift: 0,
  wallErrorMs: 0,
  linkLatencyMs: LOOPBACK_LATENCY_MS,
  schedulingMs: SCHEDULING_MS,
  nameBytes: textBytes(`n${n}`),
  load: new Map(),
});

/** Returns the conditions for part of a run. `plan` contains only the faults that are active in that part. */
export function conditionsWithin(overall: Conditions, plan: PlanWithoutOps): Conditions {
  return { ...overall, ...faultConditions(plan) };
}

function faultConditions(plan: PlanWithoutOps) {
  const byzantine = new Set<string>();
  const absences = absencesOf(plan);
  const behaviours = new Map<string, Set<string>>();
  // To the members that are healed, a permanently isolated member counts as crashed.
  const stateLost = new Set<string>(nonCoreMembers(plan));
  const permanentlyDown = new Set<string>(stateLost);
  const kinds = new Set<string>();
  const effects = plan.faults.map(effectOf);
  for (const fault of plan.faults) {
    const byzantineBehaviour = byzantineBehaviourOf(fault);
    const processEnd = processEndOf(fault);
    // Replacing, restarting or removing a member counts as a kill.
    kinds.add(processEnd?.action === 'kill' ? processEnd.action : fault.type);
    const targets = targetsOf(fault);
    if (byzantineBehaviour !== undefined) {
      for (const target of targets) byzantine.add(target);
      const { channel, behaviour } = byzantineBehaviour;
      behaviours.set(channel, (behaviours.get(channel) ?? new Set()).add(behaviour));
    }
    if (processEnd !== undefined) {
      if (processEnd.back !== 'with-state') for (const target of targets) stateLost.add(target);
      if (processEnd.back === 'never') for (const target of targets) permanentlyDown.add(target);
    }
  }
  const { healAtMs } = plan.closing;
  const linkFaults = plan.faults.filter((fault) => (linksOf(fault) ?? fault.server) !== undefined);
  return {
    byzantine: [...byzantine].sort(),
    behaviours: new Map([...behaviours].map(([channel, set]) => [channel, [...set].sort()])),
    livesLost: [...stateLost].sort(),
    stayDown: [...permanentlyDown].sort(),
    away: concurrentAbsences(absences),
    absences,
    kinds: [...kinds].sort(),
    longestLinkFaultMs: linkFaults.reduce(
      (max, { atMs, untilMs }) => Math.max(max, Math.min(untilMs, healAtMs) - atMs),
      0,
    ),
    effects,
    timerDrift: effects.reduce((max, { timerDrift = 0 }) => Math.max(max, timerDrift), 0),
    wallErrorMs: effects.reduce((sum, { wallErrorMs = 0 }) => sum + wallErrorMs, 0),
  };
}

/**
 * Returns which members the plan kills, pauses or removes (`places`: their plan indexes), when, and whether permanently
 * (`isForGood`).
 */
function absencesOf({ members, faults }: Pick<Plan, 'members' | 'faults'>): Absence[] {
  const indexes = new Map(members.map(({ name }, index) => [name, index]));
  return faults.flatMap((fault) => {
    const change = processOf(fault);
    if (change === undefined || change.action === 'add') return [];
    const memberIndexes = [...new Set(targetsOf(fault))]
      .flatMap((name) => indexes.get(name) ?? [])
      .sort((a, b) => a - b);
    const isPermanent = change.action !== 'pause' && change.back === 'never';
    const role = fault.found === undefined ? {} : { role: fault.found.role };
    const restarts = change.action !== 'pause';
    const { graceMs, moves, isSilent } = processEndOf(fault) ?? {};
    const grace = graceMs === undefined ? {} : { isGraceful: true as const, graceMs };
    const waits = fault.after !== undefined && fault.gate === undefined ? { isGated: true as const } : {};
    const { atMs, untilMs } = fault;
    return [
      {
        places: memberIndexes,
        atMs,
        untilMs,
        restarts,
        ...(isPermanent && { isForGood: true as const }),
        ...role,
        ...grace,
        ...waits,
        ...(moves && { moves }),
        ...(isSilent && { isSilent }),
      },
    ];
  });
}

/**
 * For each moment at which members go down or pause, returns the plan indexes of all that are down or paused then. A
 * restarted member counts as down for another `rejoinMs`, unless a deployment waited for it to be ready.
 */
export function concurrentAbsences(absences: readonly Absence[], rejoinMs = 0): number[][] {
  const moments = [...new Set(absences.map(({ atMs }) => atMs))].sort((a, b) => a - b);
  const sweep = new Sweep(
    absences.map((absence) => ({ absence, from: absence.atMs, until: absence.untilMs + rejoinMs })),
  );
  return moments.map((now) => {
    const hasWaited = sweep.advance(now).every(({ absence }) => absence.isGated === true);
    const active = sweep.active
      .map(({ absence }) => absence)
      .filter(({ untilMs, restarts, isGraceful }) => {
        const mayBeRejoining = restarts && !(hasWaited && isGraceful === true);
        return now < untilMs + (mayBeRejoining ? rejoinMs : 0);
      });
    return [...new Set(active.flatMap(({ places: memberIndexes }) => memberIndexes))].sort((a, b) => a - b);
  });
}

/** Returns the sets of members that the plan has down or paused at the same time, as plan indexes. */
export function plannedAbsences(plan: Pick<Plan, 'members' | 'faults'>): number[][] {
  return concurrentAbsences(absencesOf(plan));
}

/** Number of seed members: each member joins through the first members of the plan, excluding itself. */
export const SEEDS = 3;

const SECOND_MS = 1000;

function loadOf({ operations, channels: planned }: Plan): Map<string, PlannedLoad> {
  // By kind of operation, then protocol. Protocols are not summed, because each sends its own datagrams.
  const times = new Map<string, Map<string, number[]>>();
  const bytes = new Map<string, number>();
  const sizes = new Map(planned.map(({ name, messageBytes }) => [name, messageBytes]));
  for (const { f, channel, atMs, value } of operations) {
    let channels = times.get(f);
    if (channels === undefined) {
      channels = new Map();
      times.set(f, channels);
    }
    const list = channels.get(channel);
    if (list === undefined) channels.set(channel, [atMs]);
    else list.push(atMs);
    const size = textBytes(typeof value === 'string' ? value : JSON.stringify(value));
    const expanded = f === 'broadcast' || f === 'write' ? sizes.get(channel) : undefined;
    bytes.set(f, Math.max(bytes.get(f) ?? 0, expanded ?? size));
  }
  return new Map(
    [...times].map(([f, channels]) => [
      f,
      { perSecond: Math.max(...[...channels.values()].map(peakPerSecond)), valueBytes: bytes.get(f) ?? 0 },
    ]),
  );
}

/** Returns how many of these times fall into the busiest second. */
function peakPerSecond(timesMs: readonly number[]): number {
  const sorted = Float64Array.from(timesMs).sort();
  let max = 0;
  let first = 0;
  sorted.forEach((atMs, i) => {
    while (atMs - (sorted[first] ?? atMs) > SECOND_MS) first++;
    max = Math.max(max, i + 1 - first);
  });
  return max;
}

function textBytes(text: string): number {
  return Buffer.byteLength(text, 'utf8');
}

/** Members count as connected up to this packet loss rate. */
export const MAX_TOLERATED_LOSS = 0.1;
