/** Adds `return-to-idle` to a plan without moving its faults and operations. */

import { firstDisruptionMs } from '../../domain/facts/idle/assessment.ts';
import { declarationOf, MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { PLAN_LIMITS } from '../../nemesis/contract/plan-limits.ts';
import { windowCovering } from './fault-shift.ts';

/** Longer than the usual timeouts of idle connections, such as 90 s in Go's HTTP client. */
const MIN_TIMEOUT_MS = 150_000;
/** A backlog may take this many times as long to drain as the load lasted. */
const BACKLOG_FACTOR = 5;

/**
 * Returns how long levels may stay high. An entry can expire just after a cleanup, so that is twice the subject's
 * longest timer.
 */
export function idleTimeoutMs({ channels, closing }: Plan, protocols: readonly AnyDeclaration[]): number {
  const configured = channels.flatMap((channel) => {
    const protocol = declarationOf(channel, protocols);
    return protocol === undefined ? [] : [[protocol, channel.settings] as const];
  });
  const neededMs = Math.max(MIN_TIMEOUT_MS, 2 * windowCovering(configured), BACKLOG_FACTOR * closing.healAtMs);
  return Math.min(PLAN_LIMITS.timeMs, neededMs);
}

/**
 * Takes the traffic before the first disruptive fault, under load, for an upper bound of the idle level. Maelstrom's
 * workloads do not ask programs to fall silent, and large preformed clusters count their traffic too rarely.
 */
export function withLoadedBaseline(plan: Plan, protocols: readonly AnyDeclaration[]): Plan {
  if (plan.hasFormed === true || plan.channels.some(({ protocol }) => protocol === MAELSTROM_PROTOCOL)) return plan;
  const untilMs = Math.min(firstDisruptionMs(plan), Math.floor(plan.closing.healAtMs / (plan.steps ? 1 : 4)));
  const baseline = { fromMs: 0, untilMs, retentionMs: 0 } as const;
  return { ...plan, idle: { timeoutMs: idleTimeoutMs(plan, protocols), baseline } };
}
