/**
 * Refuses a plan that a system cannot run. The simulator refuses the same, so that real processes can repeat each of
 * its runs.
 */

import type { Plan, PlannedConfig } from '../../../domain/model/plan.ts';
import { nonMemberNamesOf } from '../../../domain/model/plans/non-members.ts';
import type { Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { hitsColdStart } from '../../../nemesis/discovery.ts';
import { type StartError, SystemStartError, UnavailableError, UserError } from '../../../util/errors.ts';
import { findProgram } from '../../clusters/requirements.ts';

/** Throws a UserError. */
export function checkSystemPlan(plan: Plan, system: Upgradable<SystemWith<'core' | 'configImport'>>): void {
  checkPreload(plan);
  const channel = plan.channels.find(({ protocol }) => protocol === system.name);
  checkConfig(channel?.config, system);
  checkConfig(channel?.upgrade?.config, system.newVersion ?? system);
}

/** Throws a UserError for a dependency that could not start. */
export function checkDependencies(plan: Plan, { dependsOn = {} }: SystemWith<'preparation'>, hasImages: boolean): void {
  const taken = [...plan.members.map(({ name }) => name), ...nonMemberNamesOf(plan)];
  for (const [name, { program, image }] of Object.entries(dependsOn)) {
    if (taken.includes(name))
      throw new UserError('a dependency has the name of a member', name, 'rename it in dependsOn');
    if (hasImages && image !== undefined) continue;
    if (program === '')
      throw new UserError(`the dependency ${name} runs only in its image`, image, 'use --cluster docker');
    if (findProgram(process.env, program) !== undefined) continue;
    const hint = 'install it, or run its image from dependsOn with --cluster docker';
    throw new UnavailableError(`the program of the dependency ${name} is not installed`, program, hint);
  }
}

/** What kingpin, Go's flag package and mapstructure say about an option that the program lacks. */
const UNKNOWN_OPTION = /unknown long flag|flag provided but not defined|has invalid keys/;

export const whereLogsAre = ({ logs }: Pick<StartError, 'logs'>): string => (logs ? `; the logs are in ${logs}` : '');

export function startFailure(
  { name }: Pick<AnySystem, 'name'>,
  reason: string,
  { hint: knownHint, logs }: Partial<Pick<StartError, 'hint' | 'logs'>> = {},
): UnavailableError {
  const hint = UNKNOWN_OPTION.test(reason)
    ? 'this version lacks that option: choose another with --binary or --image, or remove the option'
    : 'fix that, then retry';
  return new SystemStartError(
    `${name} failed to start: ${reason}`,
    undefined,
    (knownHint ?? hint) + whereLogsAre({ logs }),
  );
}

/** A plan may be untrusted, so its config lines must pass the same filter as a configuration file. */
function checkConfig(config: PlannedConfig | undefined, system: SystemWith<'configImport'>): void {
  if (config === undefined) return;
  let allowed: readonly string[] = [];
  try {
    allowed = system.readConfig?.(config.lines.join('\n')).lines ?? [];
  } catch {
    // No line is allowed, so the error below names the first one.
  }
  const forbidden = config.lines.find((line) => !allowed.includes(line));
  if (forbidden === undefined) return;
  const what = `the plan has a ${config.file} line that hearsay does not allow for ${system.name}`;
  throw new UserError(what, forbidden, 'remove it from the plan');
}

function checkPreload({ faults, preload }: Plan): void {
  if (preload !== undefined && faults.some(hitsColdStart)) {
    const hint = 'add the option restarts to --discovery, or leave one of them out';
    throw new UserError('--preload needs a cluster that has formed before the run', '--discovery', hint);
  }
}
