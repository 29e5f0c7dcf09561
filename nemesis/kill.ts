/** Kills members (SIGKILL) and restarts them at the end of the window, with or without their stored state. */

import { perWindow } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { parseTargets, resolveTargets, sampleTargets, TARGETS_HELP, type TargetSpec } from './targets.ts';

export interface KillFault<Type extends string = 'kill'> extends MemberFault {
  readonly type: Type;
  /** Whether and how the member restarts at `untilMs`. */
  readonly restart: 'with-state' | 'without-state' | 'never';
}

type CrashDefinition<Type extends string> = FaultDefinition<KillFault<Type>, TargetSpec>;

/** Returns what the crash of a process and that of a host have in common. */
export const crashOf = <Type extends string>(
  type: Type,
): Omit<CrashDefinition<Type>, 'summary' | 'doc' | 'colour' | 'needs'> => ({
  type,
  flag: `--${type} [targets]`,
  family: 'process',
  // With 30 s of load and the `quick` settings profile, this is long enough for the crashes to be detected before the
  // restart.
  defaultWindow: [0.2, 0.8],
  heal: 'the members are restarted',
  counts: 'members',
  fields: ({ z, targets }) => ({ targets, restart: z.enum(['with-state', 'without-state', 'never']) }),
  strength: ({ restart }) =>
    ({ never: 'permanently', 'with-state': 'restart with state', 'without-state': 'restart without state' })[restart],
  effect: () => ({ process: 'kill' }),
  weaker: (fault) => [
    ...(fault.restart === 'never' ? [{ ...fault, restart: 'without-state' as const }] : []),
    ...(fault.restart === 'with-state' ? [] : [{ ...fault, restart: 'with-state' as const }]),
  ],
  parse: (text) => parseTargets(text, `--${type}`),
  modifiers: () => ['--restart-without-state'],
  plan: (targets, context) =>
    perWindow(context, () => ({
      type,
      ...resolveTargets(targets, context, `--${type}`),
      restart: context.withoutState ? 'without-state' : 'with-state',
    })),
  sample: sampleTargets,
});

export const kill: FaultDefinition<KillFault, TargetSpec> = {
  ...crashOf('kill'),
  summary: 'crash, then restart',
  doc:
    'crashes members, then restarts them with their state (see --restart-without-state). ' +
    `Targets (default: minority): ${TARGETS_HELP}`,
  colour: '#000000',
  needs: ['kill'],
  process: ({ restart }) => ({ action: 'kill', back: restart }),
};
