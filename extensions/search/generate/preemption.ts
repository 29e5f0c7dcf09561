/**
 * A search preempts goroutines throughout some plans, so that this meets all their starts, stops, calls and other
 * faults.
 */

import { isGoService } from '../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { withDeadline } from '../../../harness/plan/make-plan.ts';
import type { Random } from '../../../impl/protocol.ts';
import { faultId } from '../../../nemesis/arguments.ts';
import { hasPreemption, preempt, preemptionOf } from '../../../nemesis/preempt.ts';
import { split } from '../../../util/rng.ts';
import { withFaults } from '../shrink/smaller-plan.ts';
import type { Target } from './target.ts';

/** Time bounds are not checked while members may stall, so most plans do without. */
const PREEMPTED_FRACTION = 0.2;
/** Preemption doubles the cost of a run, and a longer plan mostly waits for a timeout. */
const MAX_PREEMPTED_MS = 60_000;

export const samplesPreemption = ({
  isSimulated,
  subjects,
  kinds,
  excluded,
}: Pick<Target, 'isSimulated' | 'subjects' | 'kinds' | 'excluded'>): boolean =>
  isSimulated &&
  subjects.some(isGoService) &&
  kinds?.includes(preempt.type) !== false &&
  excluded?.includes(preempt.type) !== true;

/** If the user has listed this kind, every plan gets it. */
export function withPreemption(plan: Plan, target: Target): Plan {
  if (!samplesPreemption(target) || hasPreemption(plan)) return plan;
  const random = split(plan.seed, preempt.type);
  if (random.next() >= PREEMPTED_FRACTION && target.kinds === undefined) return plan;
  return preempted(plan, target.subjects, random);
}

export function preempted(plan: Plan, subjects: Target['subjects'], random: Random): Plan {
  const members = plan.members.map(({ name }) => name);
  const fault = {
    id: faultId(preempt.type, 0),
    ...preemptionOf(members, preempt.sample(random, members), random),
    atMs: 0,
    untilMs: Math.min(plan.closing.healAtMs, MAX_PREEMPTED_MS),
  };
  return withDeadline(withFaults(plan, [fault, ...plan.faults]), subjects);
}
