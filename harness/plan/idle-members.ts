/** Leaves some members without writes, because a member's next write often repairs what a fault has broken. */

import { firstFaultMs, type Plan, type PlannedOperation } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { minorityOf, pick } from '../../nemesis/targets.ts';
import { split } from '../../util/rng.ts';
import type { Variant } from './variants.ts';
import { victimsOf } from './victims.ts';

/** Other operations, such as a proposal, may be needed at every member. */
const WRITES = ['write', 'delete', 'add', 'broadcast'];

/** Records the variant. Its idle members get no writes from the first fault on, or from the middle of the load. */
export function withIdleMembers(
  plan: Plan,
  { number, idle: among }: Variant,
  protocols: readonly AnyDeclaration[],
): Plan {
  if (among === undefined) return { ...plan, variant: { number } };
  const victims = new Set(victimsOf(plan));
  const names = plan.members.map(({ name }) => name);
  const candidates = names.filter((name) => victims.size === 0 || victims.has(name) === (among === 'victims'));
  const count = Math.min(candidates.length, Math.max(1, minorityOf(names.length)));
  const idle = new Set(pick(candidates, count, split(plan.seed, 'idle')));
  const fromMs = Math.min(firstFaultMs(plan), plan.closing.healAtMs / 2);
  // The claims of such a protocol rest on a last operation at every member.
  const exempt = protocols.filter(({ endsWithAll }) => endsWithAll).map(({ name }) => name);
  const isDropped = ({ member, atMs, f, channel }: PlannedOperation): boolean =>
    idle.has(member) && atMs >= fromMs && WRITES.includes(f) && !exempt.includes(channel);
  const operations = plan.operations.filter((operation) => !isDropped(operation));
  return { ...plan, operations, variant: { number, idle: [...idle] } };
}
