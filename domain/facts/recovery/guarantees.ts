/** Which parts of a recovery a protocol has, and which of them it guarantees. */
import type { Conditions } from '../../../impl/protocol.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { isMutation } from '../../model/workload.ts';
import type { Parts } from './parts.ts';

export interface RecoveryContext {
  readonly plan: PlanWithoutOps;
  /** The kinds of operation in the plan, by protocol. */
  readonly planned: ReadonlyMap<string, ReadonlySet<string>>;
  readonly channels: readonly CheckedChannel[];
  readonly conditions: Conditions;
}

export const promisesConvergence = ({ converges, claims }: Pick<CheckedChannel, 'converges' | 'claims'>): boolean =>
  converges && claims.some(({ property, strength }) => property === 'convergence' && strength !== 'none');

/** Whether members report the broadcasts that they deliver, and no comparison of their views covers them. */
export const reportsDeliveries = ({ role, converges, hasAdapterDeliveries }: CheckedChannel): boolean =>
  hasAdapterDeliveries === true || role === 'reliable-broadcast' || (role === 'dissemination' && !converges);

export const promisesDelivery = (channel: CheckedChannel, conditions: Conditions): boolean =>
  reportsDeliveries(channel) &&
  channel.claims.some(
    ({ property, strength, beyond }) =>
      property === 'broadcast-safety' &&
      strength === 'guaranteed' &&
      beyond?.(channel.plan.settings, conditions) === undefined,
  );

/** Whether the state on which the members must agree is more than a list of members. */
export function hasData({ plan, planned }: RecoveryContext, channel: CheckedChannel): boolean {
  if (!channel.converges) return false;
  if (channel.isSystem) return plan.systemData !== undefined;
  return channel.role !== 'membership' || [...(planned.get(channel.name) ?? [])].some(isMutation);
}

/** Returns the parts for which a check waits. The others exist only if they are guaranteed. */
export const awaitedParts = (channel: CheckedChannel, parts: Parts): Parts =>
  promisesConvergence(channel) ? parts : { ...parts, views: undefined, data: undefined };
