/** The network of a capacity question, at each size that is run for it. */

import { fieldsOf } from '../../domain/facts/data-fields.ts';
import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import { servingMembers } from '../../domain/model/plans/groups.ts';
import { carriedValue } from '../../domain/model/plans/message-size.ts';
import { randomAt, streamKeyOf } from '../../util/rng.ts';
import type { PlanOptions } from '../app/options/plan-from-options.ts';
import { membersIn, scaledTo } from '../plan/regions.ts';
import type { RequestedUplink } from '../plan/uplinks.ts';

type Network = Pick<PlanOptions, 'regions' | 'uplink'>;

/**
 * Regions keep their proportions at every size. Below the size that was `asked` for, so do the uplinks of a number of
 * members, and the names of members that do not exist there are left out.
 */
export function networkAt({ regions: given, uplink }: Network, members: number, asked = members): Network {
  const regions = given && scaledTo(given, members);
  if (members >= asked) return { regions, uplink };
  const regional = regions ? [...regions.map(({ name }) => name), ...membersIn(regions, members)] : [];
  const exists = (name: string): boolean => regional.includes(name) || Number(name.slice(1)) <= members;
  const scaled = uplink?.flatMap(({ at, ...rest }): RequestedUplink[] => {
    if (at?.type === 'count') return [{ ...rest, at: { type: 'fraction', fraction: at.count / asked } }];
    if (at?.type !== 'names') return [{ ...rest, at }];
    return at.names.some(exists) ? [{ ...rest, at: { ...at, names: at.names.filter(exists) } }] : [];
  });
  return { regions, uplink: scaled?.length ? scaled : undefined };
}

/**
 * Lets the members take turns to send, if the plan has uplinks. In a short run, chance would otherwise decide whose
 * uplink is full. The turns in the window are shuffled, so that its latencies include the queues that bursts cause.
 */
export function withEvenLoad(plan: Plan, [fromMs, untilMs]: readonly [number, number]): Plan {
  const [{ network, operations, seed }, members] = [plan, servingMembers(plan)];
  if (network.uplinks === undefined) return plan;
  const startedMs = Math.max(...members.map(({ startAtMs }) => startAtMs));
  // A member's own key can be written only there.
  const isMovable = ({ f, value, atMs, member }: PlannedOperation): boolean =>
    atMs >= startedMs && carriedValue({ f, value }) !== undefined && fieldsOf(value).key !== member;
  const stream = streamKeyOf(seed, 'even-load');
  const turnOf = ({ id, atMs }: PlannedOperation): number =>
    atMs >= fromMs && atMs < untilMs ? fromMs + randomAt(stream, id) * (untilMs - fromMs) : atMs;
  const turns = operations.filter(isMovable).sort((a, b) => turnOf(a) - turnOf(b));
  const senders = new Map(turns.map(({ id }, index) => [id, members[index % members.length]?.name]));
  return { ...plan, operations: operations.map((each) => ({ ...each, member: senders.get(each.id) ?? each.member })) };
}
