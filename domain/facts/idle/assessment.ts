/**
 * The comparison of final levels with idle levels. The director uses it to end the run, and the checker for its
 * verdict.
 */

import type { Data } from '../../../impl/protocol.ts';
import { effectOf } from '../../../nemesis/registry.ts';
import { firstFaultMs, type IdleBaseline, type Plan } from '../../model/plan.ts';
import { RETURN_TO_IDLE } from '../../model/plans/idle.ts';
import type { CheckContext } from '../checker.ts';

export type Resource = 'traffic' | 'goroutines' | 'descriptors' | 'heap' | 'deadlock';

/** A level that has been above its limit in every measurement since the final read. */
export interface Excess {
  readonly resource: Resource;
  /** A function, a protocol or a kind of descriptor. Undefined if it is not known. */
  readonly cause: string | undefined;
  readonly summary: string;
  readonly evidence: Data;
  /** It has lasted for the plan's timeout, which makes it a violation. */
  readonly isOverdue: boolean;
}

export interface Assessment {
  /** How many protocols or processes were compared with their limits. */
  readonly checked: number;
  readonly excesses: readonly Excess[];
  /** Why others were not, or only in part. */
  readonly whyUnchecked?: string | undefined;
}

export const unchecked = (whyUnchecked: string): Assessment => ({ checked: 0, excesses: [], whyUnchecked });

/** A subject opts out with a claim of strength `none`. */
export const idlingChannels = ({ channels }: CheckContext): CheckContext['channels'] =>
  channels.filter(({ claims }) => !claims.some((one) => one.property === RETURN_TO_IDLE && one.strength === 'none'));

/**
 * Returns the first whole second of the baseline at which the initial members knew each other, in ms; Infinity if there
 * is none.
 */
export function formedAtMs({ facts: { peers }, plan }: CheckContext, { fromMs, untilMs }: IdleBaseline): number {
  const initial = plan.members.filter(({ startAtMs }) => startAtMs < untilMs).map(({ name }) => name);
  for (let ms = fromMs; ms < untilMs; ms += 1000)
    if (peers?.isKnown !== true || peers.completeAmong(initial, ms * 1e6, ms * 1e6)) return ms;
  return Infinity;
}

/** Members send about as much, or more, with this much packet loss and latency. */
const [MAX_LOSS_RATE, MAX_DELAY_MS] = [0.15, 50];

/** Returns the start of the first fault that may make members send less. */
export function firstDisruptionMs({ faults }: Pick<Plan, 'faults'>): number {
  const disruptive = faults.filter((fault) => {
    const { targets, limit, lossRate = 0, delayMs = 0 } = effectOf(fault);
    return targets.length > 0 || limit !== undefined || lossRate > MAX_LOSS_RATE || delayMs > MAX_DELAY_MS;
  });
  return firstFaultMs({ faults: disruptive });
}

/** Returns the plan's baseline, or why the run has no idle level to return to. */
export function baselineOf(context: CheckContext): IdleBaseline | string {
  const { plan, conditions } = context;
  const baseline = plan.idle?.baseline;
  if (baseline === undefined) return 'the plan measures no idle level';
  if ((baseline.isQuiet ? firstFaultMs(plan) : firstDisruptionMs(plan)) < baseline.untilMs)
    return 'a fault began before the idle level was measured';
  if (plan.closing.healAtMs < baseline.untilMs) return 'the load ended before the idle level was measured';
  if (conditions.n > 1 && conditions.n - (conditions.added?.length ?? 0) < 2)
    return 'the cluster began with one member';
  if (conditions.byzantine.length > 0) return 'Byzantine members can keep the others busy';
  if (formedAtMs(context, baseline) > baseline.untilMs - 1000)
    return 'the formed cluster did not run for a second before the first fault';
  return baseline;
}

/** The factor by which the number of each member's peers may have grown. */
export function peerGrowth({ conditions: { n, added = [] } }: CheckContext): number {
  return Math.max(1, (n - 1) / Math.max(1, n - added.length - 1));
}

/** Returns when the final levels may first be measured, in ns; Infinity before the final read. */
export function settledAt({ timeline: { healedAt = Infinity, finalAt = Infinity }, plan }: CheckContext): number {
  return Math.max(finalAt, healedAt + (plan.idle?.baseline?.retentionMs ?? 0) * 1e6);
}

/** Returns when an excess becomes a violation, in ns. */
export const overdueAt = (context: CheckContext): number =>
  settledAt(context) + (context.plan.idle?.timeoutMs ?? 0) * 1e6;
