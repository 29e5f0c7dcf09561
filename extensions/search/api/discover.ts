/** Learns the actions and options that a subject declares, from a short run without faults. */

import type { Plan } from '../../../domain/model/plan.ts';
import { API_WORKLOAD, type Api, DESCRIBE_API } from '../../../domain/model/systems/api.ts';
import { UserError } from '../../../util/errors.ts';
import { trialSeed } from '../batch.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { withHealAt } from '../shrink/smaller-plan.ts';
import { withoutFaults } from '../systems/triage.ts';
import { type AnyTrialDependencies, runTrial } from '../trial.ts';

/** A service has started by then. */
const DESCRIBE_AT_MS = 10_000;

/** Returns undefined if it declares none. Throws a UserError if the members cannot start. */
export function discoverApi(faultFree: Plan, deps: AnyTrialDependencies): Api | undefined {
  const [{ name: member = '' } = {}, { name: channel = '' } = {}] = [faultFree.members[0], faultFree.channels[0]];
  const describe = {
    id: 0,
    atMs: DESCRIBE_AT_MS,
    member,
    channel,
    workload: API_WORKLOAD,
    f: DESCRIBE_API,
    value: null,
  };
  let api: Api | undefined;
  runTrial({ ...withHealAt(faultFree, DESCRIBE_AT_MS + 1), operations: [describe] }, deps, {
    record(line) {
      if (line.type !== 'observe' || line.kind !== 'api') return;
      const { actions, options } = line as unknown as Api;
      if (Object.keys({ ...actions, ...options }).length > 0) api = { actions, options };
    },
  });
  return api;
}

const MAX_PLAN_ATTEMPTS = 100;

/** Returns a search's first plan without its faults. Throws a UserError if it has none. */
export function firstFaultFreePlan(
  space: TrialSpace,
  seed: string,
  generate: (space: TrialSpace, seed: string) => Plan | undefined,
): Plan {
  for (let trial = 0; trial < MAX_PLAN_ATTEMPTS; trial++) {
    const plan = generate(space, trialSeed(seed, trial));
    if (plan !== undefined)
      return withoutFaults(
        plan,
        plan.faults.map(({ id }) => id),
      );
  }
  throw new UserError(`no plan of ${space.protocols.join(', ')} fits these flags`, undefined, 'use more --members');
}
