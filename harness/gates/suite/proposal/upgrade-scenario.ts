/** Chooses the options of the standard scenario `upgrade`. It needs two builds, so `init` writes it without a run. */
import { withoutTiming } from '../file/options.ts';
import { STANDARD_PATHS, whyNoUpgrade } from '../upgrade/standard-paths.ts';
import type { Alternatives } from './alternatives.ts';
import { containerGrace, fullLoad, type Options, planOptions } from './standard-scenarios.ts';

/** With fewer, no majority stays up while a member restarts. */
const MIN_MEMBERS = 3;

/** `shared` has the options at the top of the file. */
export async function upgradeScenario(shared: Options): Promise<Alternatives> {
  const { after } = await planOptions(shared);
  const own = {
    ...(after.planOf(1).members.length < MIN_MEMBERS && { members: MIN_MEMBERS }),
    ...containerGrace(shared),
  };
  const scenarioWith = async (options: Options) =>
    (await whyNoUpgrade({ ...withoutTiming(shared), ...options })) ?? [
      { options: { ...options, upgradePaths: STANDARD_PATHS } },
    ];
  const loaded = await scenarioWith({ ...own, ...fullLoad(shared, after) });
  return { upgrade: typeof loaded === 'string' ? await scenarioWith(own) : loaded };
}
