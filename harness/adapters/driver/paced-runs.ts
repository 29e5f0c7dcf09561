/** Which real runs read views less often while nothing happens (view-pace.ts). */
import { checkedChannels } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf, conditionsWithin } from '../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnySystem } from '../../../domain/model/system.ts';

/** Returns the shortest bound that a read of a view can decide, or undefined if the interval is fixed. */
export function pacedWithinMs(plan: Plan, system: AnySystem, cluster: string): number | undefined {
  if (plan.steps === undefined || plan.viewEveryMs !== undefined) return undefined;
  const faultFree = conditionsWithin(conditionsOf(plan, cluster), { ...plan, faults: [] });
  const bounds = checkedChannels(plan, faultFree, [system]).flatMap(({ bounds }) =>
    Object.values({ ...bounds, deliveryMs: undefined }).flatMap((ms) => ms ?? []),
  );
  return Math.min(plan.closing.deadlineMs, ...bounds);
}
