/** `hearsay explore --system --cluster sim`: prepares a simulated search of a system. */

import { requestFor } from '../../../harness/app/options/plan-from-options.ts';
import { UserError } from '../../../harness/model/errors.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { checkLoadSize } from '../../../harness/plan/make-plan.ts';
import { discoverApi } from '../api/discover.ts';
import { trialSeed } from '../batch.ts';
import { SystemTrials } from '../explore/systems/system-trials.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { simulatedPhaseMs } from '../systems/generate-plan.ts';
import { withoutFaults } from '../systems/triage.ts';
import { rejectFaultFreeSearch, SAMPLED_PLANS } from './explore-system.ts';
import { omittedFlags, type SystemSearchFlags } from './explore-system-flags.ts';

/** Starting a process is a large part of a trial's cost, and few failures need more members. */
const DEFAULT_MEMBERS = [3, 4] as const;

/** Returns the search's space, once the system is built and a cluster of it has formed. Rejects with a UserError. */
export async function simulatedSystemSpace(name: string, flags: SystemSearchFlags, seed: string): Promise<TrialSpace> {
  const searched = { system: name, binary: flags.binary, strict: flags.strict, upgradeTo: flags.upgradeTo };
  const simulated = await SystemTrials.load(searched);
  const { subject, system } = simulated;
  const { catalog } = subject.registry;
  const { usualMembers } = system;
  const untimed = {
    protocols: [system.name],
    nodes: flags.members ?? (usualMembers === undefined ? DEFAULT_MEMBERS : ([usualMembers, usualMembers] as const)),
    settings: flags.profile === 'production' ? ('production' as const) : ('quick' as const),
    omitted: omittedFlags(flags),
    overrides: flags.set,
    faults: flags.faults?.kinds,
    excludedFaults: flags.faults?.excluded,
    ratePerSecond: flags.rate,
    system: searched,
  };
  const space = { ...untimed, timeMs: flags.time ?? simulatedPhaseMs(simulated.spaceOf(untimed), catalog) };
  checkLoadSize(requestFor(subject, { members: space.nodes[1], time: space.timeMs[1], rate: flags.rate }), catalog);
  rejectFaultFreeSearch(simulated.spaceOf(space), seed, catalog);
  // Errors are reported from here, since those of a worker thread lose their type.
  const plan = firstPlan(simulated, space, seed);
  const faultIds = plan.faults.map(({ id }) => id);
  const api = discoverApi(withoutFaults(plan, faultIds), simulated.deps);
  return api === undefined ? space : { ...space, api };
}

function firstPlan(simulated: SystemTrials, space: TrialSpace, seed: string): Plan {
  for (let trial = 0; trial < SAMPLED_PLANS; trial++) {
    const plan = simulated.generate(space, trialSeed(seed, trial));
    if (plan !== undefined) return plan;
  }
  throw new UserError(`no plan of ${simulated.system.name} fits these flags`, undefined, 'use more --members');
}
