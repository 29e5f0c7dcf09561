/** Reads the command that is stored with a run. It has flags that the plan does not record, such as `--strict`. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { migrateRepeatCommand } from '../../migrations/repeat-command.ts';
import { FILES } from '../../run/store/store.ts';
import { builtinSystems } from '../subjects/builtin-systems.ts';
import type { SubjectFlags } from '../subjects/subject-flags.ts';
import { readText } from './files.ts';

/** Returns the repeat command from the run's report.json, or undefined if it is missing or unreadable. */
export function readRepeatCommand(runDirectory: string): string | undefined {
  try {
    const { repeatCommand } = JSON.parse(readFileSync(join(runDirectory, FILES.reportJson), 'utf8'));
    return typeof repeatCommand === 'string' ? migrateRepeatCommand(repeatCommand) : undefined;
  } catch {
    return undefined;
  }
}

/** Adds `strict` (check claims outside their fault model too) if the run's repeat command has `--strict`. */
export function inheritStrict<Flags extends Pick<SubjectFlags, 'system' | 'strict'>>(
  flags: Flags,
  runDirectory: string,
): Flags {
  if (flags.strict === true || readRepeatCommand(runDirectory)?.split(' ').includes('--strict') !== true) return flags;
  const system = flags.system ?? builtinSystemOf(runDirectory);
  return system === undefined ? flags : { ...flags, system, strict: true };
}

/** Also undefined for a damaged plan, which the caller reports when it reads the plan. */
function builtinSystemOf(runDirectory: string): string | undefined {
  try {
    const plan = JSON.parse(readText(join(runDirectory, FILES.plan), "the run's plan"));
    return (plan.channels as { protocol: string }[]).find(({ protocol }) => builtinSystems().has(protocol))?.protocol;
  } catch {
    return undefined;
  }
}
