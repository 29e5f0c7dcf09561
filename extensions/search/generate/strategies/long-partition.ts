/**
 * Plans with a single fault: a partition that lasts until each side has given up on the other. Only these test
 * partition recovery: in other plans faults are shorter, or something else merges the sides, such as a restarted member
 * that contacts everyone.
 */

import type { Plan } from '../../../../domain/model/plan.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { partition } from '../../../../nemesis/partition.ts';
import { split } from '../../../../util/rng.ts';
import { isService } from '../finish-plan.ts';
import { cheapSizes, DEFAULT_TIME_MS, type Draw, hasRole, type Strategy, type Target } from '../target.ts';

/** By this time every member has joined. */
const EARLIEST_MS = 1000;
/** With quick settings, every protocol gives up on unreachable members sooner than this. */
const MAX_PARTITION_MS = 15_000;
const SHAPES = ['halves', 'random'] as const;

export const longPartition: Strategy = {
  name: 'long-partition',
  weight: (target) => (target.isSimulated && hasRole(target, 'membership') ? 0.12 : 0),
  stream: 'is cut',
  plan: longPartitionPlan,
};

function longPartitionPlan(target: Target, { seed, isEarly }: Draw): Plan {
  const {
    protocols,
    ratePerSecond,
    catalog,
    profile,
    overrides,
    timeMs: [shortest, longest] = DEFAULT_TIME_MS,
  } = target;
  const random = split(seed, 'long cut');
  const [min, max] = isEarly && isService(target) ? cheapSizes(target) : target.nodes;
  const shape = SHAPES[random.int(SHAPES.length)] as string;
  const nodes = min + random.int(max - min + 1);
  const timeMs = Math.max(shortest, Math.min(longest, EARLIEST_MS + MAX_PARTITION_MS));
  const faults = [{ nemesis: partition, argument: partition.parse(shape) }];
  const request = { seed, protocols, ratePerSecond, nodes, timeMs, overrides, faults };
  const plan = makePlan({ ...request, profile }, catalog);
  const window = { atMs: Math.min(EARLIEST_MS, plan.closing.healAtMs - 1), untilMs: plan.closing.healAtMs };
  return { ...plan, faults: plan.faults.map((fault) => ({ ...fault, ...window })) };
}
