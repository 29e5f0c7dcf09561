/**
 * Rejects requests whose plan would exceed PLAN_LIMITS. Where possible, callers check a count before they build
 * anything.
 */

import { UserError } from '../../util/errors.ts';
import { HOUR_MS } from '../../util/time-units.ts';
import { type FaultBase, linksOf, targetsOf } from './fault.ts';
import { PLAN_LIMITS } from './plan-limits.ts';

interface PlanSize {
  readonly members: readonly unknown[];
  readonly hasFormed?: true | undefined;
  readonly closing: { readonly healAtMs: number };
}

const withCommas = (count: number): string => String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',');

function check(count: number, max: number, what: string, hint: string): void {
  if (count <= max) return;
  throw new UserError(`the plan would have more than ${withCommas(max)} ${what}`, withCommas(count), hint);
}

export function checkMemberCount(count: number): void {
  check(count, PLAN_LIMITS.members, 'members', 'lower the numbers in --regions');
}

export function checkOperationCount(count: number): void {
  check(count, PLAN_LIMITS.operations, 'operations', 'lower --rate or --time');
}

export function checkFaultCount(count: number, hint = 'raise --fault-every, or lower --time'): void {
  check(count, PLAN_LIMITS.faults, 'faults', hint);
}

export function checkFaultNameCount(count: number, hint = 'raise --fault-every, or lower --time or --members'): void {
  check(count, PLAN_LIMITS.faultNames, 'member names in its faults', hint);
}

/** Checks the limits that several options reach together, once the faults are planned. */
export function checkPlanSize({ members, hasFormed, closing }: PlanSize): void {
  if (hasFormed !== true)
    check(
      members.length,
      PLAN_LIMITS.joining,
      'members that join',
      'lower --members, or add fewer with --scale or --rollout',
    );
  check(
    Math.ceil(closing.healAtMs / HOUR_MS),
    PLAN_LIMITS.timeMs / HOUR_MS,
    'hours',
    'use fewer steps or shorter waits in --rollout or --scale',
  );
}

/** Can run only once the operations exist, because their values vary in length. */
export function checkPlanLength(characters: number): void {
  check(characters, PLAN_LIMITS.characters, 'characters of JSON', 'lower --rate or --time');
}

/** Counts the names in the targets and links of these faults. */
export function faultNameCount(faults: readonly Pick<FaultBase, 'targets' | 'links' | 'cuts'>[]): number {
  let count = 0;
  for (const fault of faults) {
    count += targetsOf(fault).length;
    const links = linksOf(fault);
    if (typeof links === 'object') for (const { from, to } of links) count += from.length + to.length;
  }
  return count;
}
