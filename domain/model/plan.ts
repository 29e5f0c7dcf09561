/**
 * The plan: everything that a run will do, decided before it starts. A seed only generates a plan; the plan itself can
 * be edited, shrunk, replayed and run unchanged on every cluster. All times are ms since the start of the run.
 * plans/plan-schema.ts explains the fields.
 */

import { checkPlanLength } from '../../nemesis/contract/plan-size.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { maskPlan } from './plans/masked-settings.ts';
import type { PlannedProbes, StoredPlan } from './plans/plan-schema.ts';
import type { PlannedStep } from './plans/steps.ts';

export type * from './plans/plan-schema.ts';

export const PLAN_FORMAT: Plan['format'] = 'hearsay-plan';
export const PLAN_VERSION: Plan['version'] = 1;

export interface Plan extends StoredPlan {
  readonly faults: readonly PlannedFault[];
  /** If set, these start the faults, and the heal follows the last of them. */
  readonly steps?: readonly PlannedStep[] | undefined;
  /** Chained faults that never started, and are not in `faults` (executed-plan.ts). Never in a plan file. */
  readonly skipped?: readonly PlannedFault[] | undefined;
  /** The final phase: heal all faults, then poll the views until quiescence or the deadline. */
  readonly closing: QuiescenceOptions;
}

export type QuiescenceOptions = StoredPlan['closing'] & {
  /**
   * If the run was extended: the planned heal, after which clients sent nothing (executed-plan.ts). Never in a plan
   * file.
   */
  readonly loadEndMs?: number | undefined;
};

/**
 * Fixed partial views. Protocols that pick random peers (dissemination, map, aggregation) pick from these views and, if
 * membership feeds them, only neighbours that it lists as up. A member without a view may pick any member. Protocols
 * that use the full member list (membership, reliable broadcast, consensus) are not affected.
 */
export type PlannedOverlay = NonNullable<Plan['overlay']>;

/** Infinity without faults. */
export function firstFaultMs({ faults }: Pick<Plan, 'faults'>): number {
  return faults.reduce((first, { atMs }) => Math.min(first, atMs), Number.POSITIVE_INFINITY);
}

/** Returns when the probes begin: Infinity if they wait for a fault and the plan has none. */
export function probesStartMs(plan: Pick<Plan, 'faults'>, { leadMs }: PlannedProbes): number {
  return leadMs === undefined ? 0 : Math.max(0, firstFaultMs(plan) - leadMs);
}

/** A plan without its operations, which may be too many to keep in memory. */
export type PlanWithoutOps = Omit<Plan, 'operations'>;

/** The default of a plan's `viewEveryMs`. */
export const VIEW_EVERY_MS = 100;

/**
 * Returns the faults and the end of the load as they were requested, before the shift. Runs are comparable if these are
 * equal.
 */
export function nominalTimes({ faults, closing, shift }: Pick<Plan, 'faults' | 'closing' | 'shift'>): {
  readonly faults: readonly PlannedFault[];
  readonly healAtMs: number;
} {
  const nominal = (ms: number): number => Math.max(0, ms - (shift?.byMs ?? 0));
  return {
    faults: faults.map((fault) => ({ ...fault, atMs: nominal(fault.atMs), untilMs: nominal(fault.untilMs) })),
    healAtMs: nominal(closing.healAtMs),
  };
}

/** Serializes a plan file without its secrets, with one line per operation, since there may be a million. */
export function planText({ operations, ...rest }: Plan): string {
  const [head = '', tail = ''] = JSON.stringify({ ...maskPlan(rest), operations: [] }, null, 1).split(
    '"operations": []',
  );
  const lines = operations.map((operation) => `\n  ${JSON.stringify(operation)}`);
  checkPlanLength(lines.reduce((sum, line) => sum + line.length + 1, head.length + tail.length));
  return `${head}"operations": [${lines.join(',')}${lines.length === 0 ? '' : '\n '}]${tail}\n`;
}
