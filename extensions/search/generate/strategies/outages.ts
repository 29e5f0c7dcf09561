/**
 * Outages that outlast a declared timer, bound or retention time, so that a member returns after the others have given
 * up or forgotten.
 */
import { pickOne } from '../pick.ts';
import { serviceWeight } from '../target.ts';
import { CHANGES, OUTAGES } from './member-faults.ts';
import { membersWith, type SequenceContext, sequenceStrategy, stepAfter } from './sequence.ts';

/**
 * Returns a time when a timeout that began around `fromMs` has passed. Half of the time it is the longest, which
 * outlasts all others too.
 */
function afterTimeout(fromMs: number, context: SequenceContext): number {
  const { random, timeoutsMs } = context;
  const timeoutMs = random.int(2) === 0 ? Math.max(...timeoutsMs) : pickOne(random, timeoutsMs);
  // One step for the timeout to begin everywhere, and one for members to act on it.
  return stepAfter(stepAfter(fromMs, context) + timeoutMs, context);
}

export const longOutage = sequenceStrategy({
  name: 'long-outage',
  weight: serviceWeight(0.04),
  minMembers: 2,
  faults(context) {
    const atMs = stepAfter(0, context);
    return [context.variant(OUTAGES)(context.members, { atMs, untilMs: afterTimeout(atMs, context) })];
  },
});

/** One member misses a change of membership, and returns with a stale view. */
export const changeDuringOutage = sequenceStrategy({
  name: 'change-during-outage',
  weight: serviceWeight(0.09),
  minMembers: 3,
  faults(context) {
    const atMs = stepAfter(0, context);
    const changeMs = stepAfter(atMs, context);
    const window = { atMs: changeMs, untilMs: changeMs + context.stepMs };
    const change = context.variant(CHANGES)(context.members.toReversed(), window);
    const outage = pickOne(context.random, OUTAGES);
    return [outage(membersWith(context, [change]), { atMs, untilMs: afterTimeout(changeMs, context) }), change];
  },
});
