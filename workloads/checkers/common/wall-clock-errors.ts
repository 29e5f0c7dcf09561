/** Describes the wrong wall clocks that may explain a missed time bound, for witnesses. */

import type { Crash } from '../../../domain/facts/timeline/uptimes.ts';
import type { PlanWithoutOps } from '../../../domain/model/plan.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { effectOf, kindOf } from '../../../nemesis/registry.ts';
import { formatDuration, names } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';

/**
 * Returns a sentence to append to a witness, naming the members with wrong wall clocks in [from, until] (ns). Empty if
 * none.
 */
export function describeWallClockErrors({ faults, members }: PlanWithoutOps, from: number, until: number): string {
  const wrong = faults.filter(
    (fault) =>
      kindOf(fault).clock?.wallErrorMs !== undefined &&
      fault.atMs * NS_PER_MS < until &&
      fault.untilMs * NS_PER_MS > from,
  );
  if (wrong.length === 0) return '';
  const maxMs = Math.max(...wrong.map((fault) => effectOf(fault).wallErrorMs ?? 0));
  const targets = [...new Set(wrong.flatMap((fault) => targetsOf(fault)))].sort();
  const whose = targets.length === members.length ? 'all members' : names(targets);
  return ` The wall clocks of ${whose} were skewed by up to ${formatDuration(maxMs)}; the guarantee covers that.`;
}

/**
 * Returns a clause if the member's wall clock was set back before its crash, and had not reached its earlier reading
 * again.
 */
export function describeClockSetBack({ faults }: PlanWithoutOps, { member, at }: Crash): string {
  const stepsMs = faults.flatMap((fault) => {
    const aheadMs = kindOf(fault).clock?.wallErrorMs?.(fault, (fault.untilMs - fault.atMs) * NS_PER_MS) ?? 0;
    const sinceMs = at / NS_PER_MS - fault.untilMs;
    return targetsOf(fault).includes(member) && sinceMs >= 0 && sinceMs < aheadMs ? [aheadMs] : [];
  });
  if (stepsMs.length === 0) return '';
  return `, after its wall clock had been ${formatDuration(Math.max(...stepsMs))} ahead and was corrected`;
}
