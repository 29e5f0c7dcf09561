/** Chooses the options of the standard scenario `upgrade`. It needs two builds, so `init` writes it without a run. */
import { REPLACED_BY_STEPS } from '../../../library/read-options.ts';
import { STANDARD_PATHS, whyNoUpgrade } from '../upgrade/standard-paths.ts';
import { containerGrace, fullLoad, type Options, planOptions, type StandardScenarios } from './standard-scenarios.ts';

/** With fewer, no majority stays up while a member restarts. */
const MIN_MEMBERS = 3;

/** Steps ignore the timing at the top of the file, but not its plan or preset. */
const isInherited = (name: string): boolean => !REPLACED_BY_STEPS.includes(name) || ['plan', 'scenario'].includes(name);

/** `shared` has the options at the top of the file. */
export async function upgradeScenario(shared: Options): Promise<StandardScenarios> {
  const { after } = await planOptions(shared);
  const inherited = Object.fromEntries(Object.entries(shared).filter(([name]) => isInherited(name)));
  const own = {
    ...(after.planOf(1).members.length < MIN_MEMBERS && { members: MIN_MEMBERS }),
    ...containerGrace(shared),
  };
  const scenarioWith = async (options: Options) =>
    (await whyNoUpgrade({ ...inherited, ...options })) ?? { ...options, upgradePaths: STANDARD_PATHS };
  const loaded = await scenarioWith({ ...own, ...fullLoad(shared, after) });
  return { upgrade: typeof loaded === 'string' ? await scenarioWith(own) : loaded };
}
