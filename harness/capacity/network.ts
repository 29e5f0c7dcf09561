/** The network of a capacity question, at each size that is run for it. */

import type { PlanOptions } from '../app/options/plan-from-options.ts';
import { fieldsOf } from '../facts/data-fields.ts';
import type { Plan, PlannedOperation } from '../model/plan.ts';
import { carriedValue } from '../model/plans/message-size.ts';
import { membersIn, scaledTo } from '../plan/regions.ts';
import type { RequestedUplink } from '../plan/uplinks.ts';
import { randomAt, streamKeyOf } from '../util/rng.ts';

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
 * Gives all members equally many of the window's messages, in random order, if the plan has uplinks. In a short run,
 * chance would otherwise decide whose uplink is full.
 */
export function withEvenLoad(plan: Plan, [fromMs, untilMs]: readonly [number, number]): Plan {
  const { network, operations, members, seed } = plan;
  if (network.uplinks === undefined) return plan;
  const isMovable = ({ f, value, atMs, member }: PlannedOperation): boolean =>
    atMs >= fromMs && atMs < untilMs && carriedValue({ f, value }) !== undefined && fieldsOf(value).key !== member;
  const stream = streamKeyOf(seed, 'even-load');
  const shuffled = operations.filter(isMovable).sort((a, b) => randomAt(stream, a.id) - randomAt(stream, b.id));
  const senders = new Map(shuffled.map(({ id }, index) => [id, members[index % members.length]?.name]));
  return { ...plan, operations: operations.map((each) => ({ ...each, member: senders.get(each.id) ?? each.member })) };
}
