/**
 * Wall clocks step far ahead or back and are corrected, and membership changes before or after the correction.
 * Timestamps from the one period then meet those from the other.
 */
import { HOUR_MS } from '../../../../util/time-units.ts';
import { pickOne } from '../pick.ts';
import { serviceWeight } from '../target.ts';
import { CHANGES } from './member-faults.ts';
import { sequenceStrategy, stepAfter } from './sequence.ts';

const ALL_CLOCKS_P = 0.3;
/** Claims that rely on clocks are checked only after the correction. */
const AFTER_CORRECTION_P = 0.7;

export const clockStep = sequenceStrategy({
  name: 'clock-step',
  weight: serviceWeight(0.06),
  minMembers: 2,
  faults(context) {
    const { members, random, stepMs, timeoutsMs } = context;
    const skewMs = pickOne(random, [1, -1]) * pickOne(random, [2 * Math.max(...timeoutsMs), HOUR_MS, 24 * HOUR_MS]);
    const targets = random.next() < ALL_CLOCKS_P ? members : members.slice(0, 1);
    const atMs = stepAfter(0, context);
    const firstMs = stepAfter(atMs, context);
    const secondMs = stepAfter(firstMs, context);
    const [untilMs, changeMs] = random.next() < AFTER_CORRECTION_P ? [firstMs, secondMs] : [secondMs, firstMs];
    const change = context.variant(CHANGES)(members, { atMs: changeMs, untilMs: changeMs + stepMs });
    return [{ type: 'clock-skew', targets, skewMs, atMs, untilMs }, change];
  },
});
