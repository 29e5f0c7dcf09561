/** `hearsay explore --system --cluster sim`: prepares a simulated search of a system. */

import { requestFor } from '../../../harness/app/options/plan-from-options.ts';
import { checkLoadSize } from '../../../harness/plan/make-plan.ts';
import { discoverApi, firstFaultFreePlan } from '../api/discover.ts';
import { SystemTrials } from '../explore/systems/system-trials.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { simulatedPhaseMs } from '../systems/generate-plan.ts';
import { rejectFaultFreeSearch } from './explore-system.ts';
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
  // A differential search builds in its threads.
  if (flags.against !== undefined) return space;
  const api = discoverApi(firstFaultFreePlan(space, seed, simulated.generate.bind(simulated)), simulated.deps);
  return api === undefined ? space : { ...space, api };
}
