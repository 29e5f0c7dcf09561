/**
 * Gives some trials a quiet lead, in which the idle level is measured, and a tail that outlasts the subject's retention
 * times.
 */

import { MAX_RETENTION_MS } from '../../../domain/model/claims/channel-claims.ts';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan, PlannedChannel, PlannedOperation } from '../../../domain/model/plan.ts';
import { firstFaultMs } from '../../../domain/model/plan.ts';
import { argumentsOf, hasCalls } from '../../../domain/model/systems/api.ts';
import { isMutation } from '../../../domain/model/workload.ts';
import { idleTimeoutMs, withLoadedBaseline } from '../../../harness/plan/idle-check.ts';
import { deadlineOf } from '../../../harness/plan/make-plan.ts';
import type { AnyDeclaration, Setting } from '../../../impl/protocol.ts';
import { hitsColdStart } from '../../../nemesis/discovery.ts';
import { isByzantineBehaviour } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { withFaults } from '../shrink/smaller-plan.ts';
import type { TrialSpace } from './trial-space.ts';

interface IdleContext {
  readonly subjects: readonly AnyDeclaration[];
  readonly isSimulated: boolean;
  readonly space: Partial<TrialSpace>;
}

/** The fraction of plans with a quiet lead. Most leaks need calls of the API. */
const QUIET_FRACTION = { calls: 0.35, service: 0.1, protocol: 0.03 };
/** The gossip about the members' joins has ended before this interval. */
const LEAD = { fromMs: 4000, untilMs: 9000 };
/** The tail also covers the last calls, and short-lived data that they wrote. */
const MIN_TAIL_MS = 10_000;
/** Allowance for the key and the bookkeeping of a stored item. */
const ITEM_BYTES = 256;

/** Every trial of a service checks its locks, which costs no time unless a goroutine waits for one. */
export function withIdleCheck(plan: Plan, context: IdleContext, isService: boolean): Plan {
  const { subjects, isSimulated, space } = context;
  if (!isSimulated) return withLoadedBaseline(plan, subjects);
  if (space.program !== undefined) return plan;
  const fraction = QUIET_FRACTION[hasCalls(plan) ? 'calls' : isService ? 'service' : 'protocol'];
  if (split(plan.seed, 'quiet lead').next() < fraction && canStartQuietly(plan)) return withQuietLead(plan, context);
  return isService ? { ...plan, idle: { timeoutMs: idleTimeoutMs(plan, subjects) } } : plan;
}

export const canStartQuietly = ({ closing, faults, preload, hasFormed }: Plan): boolean =>
  (closing.core ?? preload ?? hasFormed) === undefined &&
  !faults.some((fault) => hitsColdStart(fault) || isByzantineBehaviour(fault.type));

export function withQuietLead(plan: Plan, context: IdleContext): Plan {
  const byMs = Math.max(0, Math.ceil(LEAD.untilMs - Math.min(firstFaultMs(plan), plan.operations[0]?.atMs ?? 0)));
  const retentions = plan.channels.map((channel) => retentionsOf(channel, context));
  const faults = plan.faults.map((fault) => ({ ...fault, atMs: fault.atMs + byMs, untilMs: fault.untilMs + byMs }));
  const delayed: Plan = {
    ...withFaults(plan, faults),
    channels: plan.channels.map((channel, index) => ({
      ...channel,
      settings: { ...channel.settings, ...retentions[index] },
    })),
    operations: plan.operations.map((operation) => ({ ...operation, atMs: operation.atMs + byMs })),
    closing: { ...plan.closing, healAtMs: plan.closing.healAtMs + byMs },
  };
  const retainedMs = retentions.flatMap((one) => Object.values(one)).reduce((sum, ms) => sum + ms, 0);
  // What outlasts any run counts as stored data.
  const retentionMs = MIN_TAIL_MS + (retainedMs <= MAX_RETENTION_MS ? retainedMs : 0);
  const dataBytes = plan.operations.reduce((sum, operation) => sum + bytesOf(operation), 0);
  const baseline = { ...LEAD, isQuiet: true, retentionMs, dataBytes } as const;
  const deadlineMs = Math.max(plan.closing.deadlineMs, retainedMs === 0 ? 0 : deadlineOf(delayed, context.subjects));
  return {
    ...delayed,
    closing: { ...delayed.closing, deadlineMs },
    idle: { timeoutMs: idleTimeoutMs(delayed, context.subjects), baseline },
  };
}

/** Returns the settings that have `shortRetention`. Those that the user chose keep their values. */
function retentionsOf(channel: PlannedChannel, { subjects, space }: IdleContext): Record<string, number> {
  const settings = Object.entries<Setting<unknown>>(declarationOf(channel, subjects)?.settings ?? {});
  const entries = settings.flatMap(([key, { shortRetention }]) => {
    if (shortRetention === undefined) return [];
    const isFixed = space.settings === 'production' || space.overrides?.some((override) => override.key === key);
    return [[key, Math.min(Number(channel.settings[key]), isFixed ? Infinity : shortRetention)]];
  });
  return Object.fromEntries(entries);
}

function bytesOf(operation: PlannedOperation): number {
  const call = argumentsOf(operation);
  if (call !== undefined) return Math.max(1, call.count) * (call.size + ITEM_BYTES);
  return isMutation(operation.f) ? JSON.stringify(operation.value).length + ITEM_BYTES : 0;
}
