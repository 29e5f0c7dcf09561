/**
 * One fault on an otherwise quiet cluster. Nothing widens a bound or exempts a claim, and two builds' metrics differ
 * least by chance.
 */
import { isPermanent } from '../../../../nemesis/registry.ts';
import { isService } from '../finish-plan.ts';
import { pickOne } from '../pick.ts';
import { serviceWeight } from '../target.ts';
import {
  crash,
  crashAndRecover,
  cutInbound,
  cutOneLink,
  cutOutbound,
  failHost,
  join,
  leave,
  pause,
  restart,
} from './member-faults.ts';
import { sequenceStrategy, stepAfter } from './sequence.ts';

/** Crashes count twice, since only they measure detection. */
const FAULTS = [
  crash,
  cutOneLink,
  failHost,
  leave,
  pause,
  cutOutbound,
  crash,
  join,
  failHost,
  cutInbound,
  crashAndRecover,
  restart,
];

export const singleFault = sequenceStrategy({
  name: 'single-fault',
  weight: serviceWeight(0.18),
  minMembers: 2,
  keepsSettings: true,
  faults(context) {
    const { target, members, random, stepMs, timeoutsMs } = context;
    const build = context.variant(FAULTS);
    // Only a service can tell a host failure from a kill, which it includes.
    if (build === failHost && (!isService(target) || target.excluded?.includes('kill'))) return [];
    const atMs = stepAfter(stepMs, context);
    const fault = build(members, { atMs, untilMs: atMs + stepMs });
    if (build === join || isPermanent({ id: '', ...fault })) return [fault];
    return [{ ...fault, untilMs: atMs + Math.ceil(pickOne(random, timeoutsMs) * (0.25 + random.next())) }];
  },
});
