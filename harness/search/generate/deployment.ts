/** Samples the deployments of a trial: a rollout, scaling, or both. */
import type { Random } from '../../../impl/protocol.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import { scale } from '../../../nemesis/scale.ts';
import type { RequestedNemesis } from '../../model/nemesis.ts';
import type { RequestedFault } from '../../plan/make-plan.ts';
import { split } from '../../util/rng.ts';

/** What the subject allows. */
export interface DeploymentContext {
  readonly members: readonly string[];
  readonly haveAddresses: boolean;
}

interface DeploymentSampler {
  readonly nemesis: RequestedNemesis;
  /** The probability of this kind in a trial with a deployment. */
  readonly probability: number;
  /** Returns the flag's value. */
  sample(random: Random, context: DeploymentContext): string | true;
}

const pickOne = <T>(random: Random, items: readonly T[]): T => items[random.int(items.length)] as T;
const flagValue = (parts: readonly string[]): string | true => parts.filter((part) => part !== '').join(',') || true;

const SAMPLERS: readonly DeploymentSampler[] = [
  {
    nemesis: rollout,
    probability: 0.6,
    sample: (random, { members, haveAddresses }) =>
      flagValue([
        pickOne(random, ['', '', '', '2', String(members.length)]),
        pickOne(random, ['', '', 'ungated', 'min-ready=500ms']),
        pickOne(random, ['', '', 'hold', 'hold,rollback']),
        pickOne(random, ['', '', 'new-names', haveAddresses ? 'same-address' : '']),
      ]),
  },
  {
    nemesis: scale,
    probability: 0.4,
    sample: (random) =>
      flagValue([
        pickOne(random, ['+1', '+3', '-1', '-2', '+1,-1', '+3,-2', '-2,+2']),
        pickOne(random, ['', 'parallel']),
        pickOne(random, ['', '', 'ungated']),
      ]),
  },
];

/** The flags whose faults this module samples. */
export const DEPLOYMENT_FLAGS: readonly string[] = SAMPLERS.map(({ nemesis }) => nemesis.type);

/** The fraction of a search's trials that have a deployment, unless `--faults` names one. */
const DEPLOYMENT_FRACTION = 0.25;

/** Whether the trial with this seed has a deployment by default. It has its own random stream, so other trials are unaffected. */
export const isDeploymentTrial = (seed: string): boolean => split(seed, 'deploys').next() < DEPLOYMENT_FRACTION;

/** Returns no deployment, or at least one. `kinds` are the fault kinds that the user chose; by default all. */
export function sampleDeployments(
  seed: string,
  context: DeploymentContext,
  kinds: readonly string[] | undefined,
): RequestedFault[] {
  const samplers = SAMPLERS.filter(({ nemesis }) => kinds?.includes(nemesis.type) ?? isDeploymentTrial(seed));
  if (samplers.length === 0) return [];
  const random = split(seed, 'deployment');
  const enabled = samplers.filter(({ probability }) => random.next() < probability);
  return (enabled.length > 0 ? enabled : [pickOne(random, samplers)]).map(({ nemesis, sample }) => ({
    nemesis,
    argument: nemesis.parse(sample(random, context)),
  }));
}
