/**
 * Samples the deployments of a trial: rollouts, scaling, wrong seeds, foreign members, and operator steps that repeat
 * or race.
 */

import { hasAddresses, isGoService, isSystem, usesSeeds } from '../../../domain/model/claims/declarations.ts';
import type { RequestedFault } from '../../../harness/plan/plan-request.ts';
import type { AnyDeclaration, Random } from '../../../impl/protocol.ts';
import type { RequestedNemesis } from '../../../nemesis/contract/nemesis.ts';
import { discovery } from '../../../nemesis/discovery.ts';
import { foreignMember } from '../../../nemesis/foreign-member.ts';
import { operator } from '../../../nemesis/operator.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import { scale } from '../../../nemesis/scale.ts';
import { split } from '../../../util/rng.ts';
import { isolationOf } from './isolation.ts';
import { pickOne } from './pick.ts';

export interface DeploymentContext {
  readonly members: readonly string[];
  /** The protocols or the system that the members run. */
  readonly subjects: readonly AnyDeclaration[];
  /** Fault kinds that are never sampled. */
  readonly excluded?: readonly string[] | undefined;
}

interface DeploymentSampler {
  readonly nemesis: RequestedNemesis;
  /** The probability of this kind in a trial with a deployment. */
  readonly probability: number;
  /** Whether it applies to a subject. By default it applies to all. */
  appliesTo?(subject: AnyDeclaration): boolean;
  /** Returns the flag's value. `hasRestarts`: the trial also has a rollout. */
  sample(random: Random, context: DeploymentContext, hasRestarts: boolean): string | true;
}

const flagValue = (parts: readonly string[]): string | true => parts.filter((part) => part !== '').join(',') || true;

/** Quorums count all members of the plan, so they tolerate only a few that are not added yet, or removed. */
const hasQuorums = (subjects: readonly AnyDeclaration[]): boolean =>
  subjects.some(({ role }) => role === 'reliable-broadcast' || role === 'consensus');

/**
 * Whether members of a real system have roles, such as master. Removing them without a handover loses a shard or a
 * quorum by design.
 */
const needsHandover = (subjects: readonly AnyDeclaration[]): boolean =>
  subjects.some((subject) => isSystem(subject) && subject.memberRoles !== undefined);

const bindsNames = (subjects: readonly AnyDeclaration[]): boolean =>
  subjects.some(({ bindsNameToAddress }) => bindsNameToAddress === true);

const mayChangeMembers = ({ hasFixedMembers }: AnyDeclaration): boolean => hasFixedMembers !== true;

/** Returns the options of a rollout for names and addresses. */
function identityOptions(subjects: readonly AnyDeclaration[]): string[] {
  const mayRename = !hasQuorums(subjects) && !needsHandover(subjects) && subjects.every(mayChangeMembers);
  if (bindsNames(subjects)) return ['same-address', 'same-address', mayRename ? 'new-names' : 'same-address'];
  const addresses = subjects.some(hasAddresses) ? ['same-address', 'reuse-addresses'] : [''];
  return ['', '', mayRename ? 'new-names' : '', ...addresses];
}

function scaleChanges(subjects: readonly AnyDeclaration[]): string[] {
  if (needsHandover(subjects)) return ['+1', '+2', '+1,-1', '+2,-1', '+2,-2'];
  return ['+1', '-1', '+1,-1', ...(hasQuorums(subjects) ? [] : ['+3', '-2', '+3,-2', '-2,+2'])];
}

/** Whether a system has no seeds, or gets them once, as addresses. It never recovers from wrong ones. */
const hasFixedSeeds = (subject: AnyDeclaration): boolean =>
  isSystem(subject) && !('discovery' in subject && subject.discovery === 'name');

/** Returns the operator steps that need no other fault or setting. */
const plainSteps = ({ operatorSteps = {} }: AnyDeclaration): string[] =>
  Object.entries(operatorSteps).flatMap(([name, { isGenerated, timing, whileDown }]) =>
    isGenerated !== false && timing === undefined && whileDown === undefined ? [name] : [],
  );

const SAMPLERS: readonly DeploymentSampler[] = [
  {
    nemesis: rollout,
    probability: 0.6,
    sample(random, { members, subjects }) {
      const batch = pickOne(random, ['', '', '', '2', String(members.length)]);
      const pace = pickOne(random, ['', '', 'ungated', 'min-ready=500ms']);
      const extent = pickOne(random, ['', '', 'hold', 'hold,rollback']);
      // If all move at once, only a lookup of seeds lets them find each other again.
      const wouldBeLost = Number(batch) >= members.length && extent === '' && subjects.some(hasFixedSeeds);
      return flagValue([
        batch,
        pace,
        extent,
        wouldBeLost ? 'same-address' : pickOne(random, identityOptions(subjects)),
      ]);
    },
  },
  {
    nemesis: scale,
    probability: 0.4,
    appliesTo: mayChangeMembers,
    sample: (random, { subjects }) =>
      flagValue([
        pickOne(random, scaleChanges(subjects)),
        pickOne(random, ['', 'parallel']),
        pickOne(random, ['', '', 'ungated']),
      ]),
  },
  {
    nemesis: discovery,
    probability: 0.3,
    appliesTo: usesSeeds,
    sample(random, { subjects }, hasRestarts) {
      if (subjects.some(hasFixedSeeds)) return 'founder';
      // This outlasts a resolver's timeout, so the lookup hangs and then fails.
      const hanging = subjects.some(isGoService) ? ['late=8s'] : [];
      const mode = pickOne(random, ['empty', 'late=2s', 'stale', 'failing', 'founder', ...hanging]);
      return flagValue([mode, hasRestarts && mode !== 'founder' ? pickOne(random, ['', 'restarts']) : '']);
    },
  },
  {
    nemesis: foreignMember,
    probability: 0.15,
    appliesTo: (subject) => usesSeeds(subject) && isolationOf(subject) !== undefined,
    sample(random, { members, subjects }) {
      if (!needsHandover(subjects)) return bindsNames(subjects) ? 'one,remove' : pickOne(random, ['one', 'one,remove']);
      // The last member is the least likely to have a role.
      return bindsNames(subjects) ? `${members.at(-1)},remove` : 'one';
    },
  },
  {
    nemesis: operator,
    probability: 0.2,
    appliesTo: (subject) => plainSteps(subject).length > 0,
    sample(random, { subjects }) {
      const step = pickOne(random, subjects.flatMap(plainSteps));
      return pickOne(random, [`${step} then ${step}`, `${step} + ${step}`, `${step} + sigterm`]);
    },
  },
];

/** The flags whose faults this module samples. */
export const DEPLOYMENT_FLAGS: readonly string[] = SAMPLERS.map(({ nemesis }) => nemesis.type);

/** The fraction of a search's trials that have a deployment, unless `--faults` names one. */
const DEPLOYMENT_FRACTION = 0.25;

/**
 * Whether the trial with this seed has a deployment by default. It has its own random stream, so other trials are
 * unaffected.
 */
export const isDeploymentTrial = (seed: string): boolean => split(seed, 'deploys').next() < DEPLOYMENT_FRACTION;

/**
 * Returns no deployment, or at least one. `kinds` are the fault kinds that the user chose; by default all. Each
 * `attempt` is another sample for the same trial.
 */
export function sampleDeployments(
  seed: string,
  context: DeploymentContext,
  kinds: readonly string[] | undefined,
  attempt = 0,
): RequestedFault[] {
  const samplers = SAMPLERS.filter(
    ({ nemesis, appliesTo }) =>
      (kinds?.includes(nemesis.type) ?? isDeploymentTrial(seed)) &&
      context.excluded?.includes(nemesis.type) !== true &&
      (appliesTo === undefined || context.subjects.some(appliesTo)),
  );
  if (samplers.length === 0) return [];
  const random = split(seed, attempt === 0 ? 'deployment' : `deployment ${attempt}`);
  const enabled = samplers.filter(({ probability }) => random.next() < probability);
  return (enabled.length > 0 ? enabled : [pickOne(random, samplers)]).map(({ nemesis, sample }) => ({
    nemesis,
    argument: nemesis.parse(
      sample(
        random,
        context,
        enabled.some((one) => one.nemesis === rollout),
      ),
    ),
  }));
}

/** Samples a grace period: none, one that ends during a leave, or the default. */
export const sampleGraceMs = (seed: string): number | undefined =>
  pickOne(split(seed, 'grace'), [0, 100, undefined, undefined]);
