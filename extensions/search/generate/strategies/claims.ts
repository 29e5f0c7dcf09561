/** Plans for the claims of a membership protocol that other plans rarely test. */

import { conditionsOf, MAX_TOLERATED_LOSS } from '../../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import type { PropertyName } from '../../../../domain/model/properties/catalogue.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import type { SettingOverride } from '../../../../harness/plan/plan-request.ts';
import type { AnyDeclaration, Setting } from '../../../../impl/protocol.ts';
import { isService } from '../finish-plan.ts';
import { cheapSizes, type Strategy, type Target } from '../target.ts';
import { crashAndLoseState, leave } from './member-faults.ts';
import { quietRequest, sequenceStrategy, stepAfter } from './sequence.ts';

const WEIGHT = 0.03;
const MAX_LOSS_MS = 300_000;

const claimant = ({ subjects }: Target, claimed: PropertyName): AnyDeclaration | undefined =>
  subjects.find(({ claims }) => claims.some(({ property }) => property === claimed));

const weightIfClaimed = (target: Target, property: PropertyName): number =>
  target.isSimulated && claimant(target, property) !== undefined ? WEIGHT : 0;

const settingsIn = ({ channels }: Plan, { name }: AnyDeclaration) =>
  channels.find(({ protocol }) => protocol === name)?.settings;

/** Any overlapping fault would exempt the leave from `graceful-leave`. */
export const undisturbedLeave = sequenceStrategy({
  name: 'undisturbed-leave',
  weight: (target) => weightIfClaimed(target, 'graceful-leave'),
  minMembers: 3,
  keepsSettings: true,
  mayRunLonger: true,
  faults(context) {
    const atMs = stepAfter(context.stepMs, context);
    return [leave(context.members, { atMs, untilMs: atMs + context.stepMs })];
  },
});

/**
 * Packet loss alone, for as long as a suspicion can last. `accuracy` needs that, and a service's suspicions outlast
 * other plans.
 */
export const steadyLoss = sequenceStrategy({
  name: 'steady-loss',
  weight: (target) => (isService(target) ? weightIfClaimed(target, 'accuracy') : 0),
  minMembers: 3,
  keepsSettings: true,
  mayRunLonger: true,
  faults(context) {
    const { target, plan, stepMs } = context;
    const subject = claimant(target, 'accuracy');
    const loss = { type: 'loss', links: 'all', probability: MAX_TOLERATED_LOSS, atMs: stepMs } as const;
    const conditions = conditionsOf({ ...plan, faults: [{ ...loss, id: 'loss', untilMs: 2 * stepMs }] }, 'sim');
    const refutationMs = subject?.bounds(settingsIn(plan, subject), conditions).refutationMs ?? Infinity;
    return refutationMs > MAX_LOSS_MS
      ? []
      : [{ ...loss, untilMs: stepAfter(stepMs + Math.ceil(refutationMs), context) }];
  },
});

/**
 * Returns the choice of a setting, such as Akka's downing, without which the protocol does not claim to detect crashes.
 */
function enablingDetection(protocol: AnyDeclaration, plan: Plan): SettingOverride | undefined {
  const claim = protocol.claims.find(({ property }) => property === 'detection');
  const holdsWith = (changed: object): boolean =>
    claim?.beyond?.({ ...settingsIn(plan, protocol), ...changed }, conditionsOf(plan, 'sim')) === undefined;
  if (holdsWith({})) return undefined;
  for (const [key, { values, variedIn }] of Object.entries<Setting<unknown>>(protocol.settings)) {
    const value = variedIn === 'none' ? undefined : values?.find((one) => holdsWith({ [key]: one }));
    if (value !== undefined) return { protocol: protocol.name, key, text: String(value), isSampled: true };
  }
  return undefined;
}

const longCrash = sequenceStrategy({
  name: 'detected-crash',
  weight: (target) => (target.space.settings === 'drawn' ? weightIfClaimed(target, 'detection') : 0),
  minMembers: 3,
  keepsSettings: true,
  mayRunLonger: true,
  faults(context) {
    const atMs = stepAfter(context.stepMs, context);
    return [crashAndLoseState(context.members, { atMs, untilMs: atMs + 5 * context.stepMs })];
  },
});

/**
 * A member loses its state, and nothing else happens. Other plans rarely have both that and the setting that enables
 * detection.
 */
export const detectedCrash: Strategy = {
  ...longCrash,
  plan(target, draw) {
    const subject = claimant(target, 'detection');
    const plan = makePlan(quietRequest(target, draw.seed, cheapSizes(target)[0], 1000), target.catalog);
    const override = subject && enablingDetection(subject, plan);
    return override && longCrash.plan({ ...target, overrides: [override] }, draw);
  },
};
