/** Kills members (SIGKILL) and restarts them at the end of the window, with or without their stored state. */
import type { MemberFault } from '../harness/model/fault.ts';
import type { FaultDefinition } from '../harness/model/nemesis.ts';
import { perWindow } from './arguments.ts';
import { parseTargets, resolveTargets, sampleTargets, TARGETS_HELP, type TargetSpec } from './targets.ts';

export interface KillFault extends MemberFault {
  readonly type: 'kill';
  /** Whether and how the member restarts at `untilMs`. */
  readonly restart: 'with-state' | 'without-state' | 'never';
}

export const kill: FaultDefinition<KillFault, TargetSpec> = {
  type: 'kill',
  summary: 'crash, then restart',
  flag: '--kill [targets]',
  doc:
    'crashes members, then restarts them with their state (see --restart-without-state). ' +
    `Targets (default: minority): ${TARGETS_HELP}`,
  colour: '#000000',
  family: 'process',
  // With 30 s of load and the `quick` settings profile, this is long enough for the crashes to be detected before the restart.
  defaultWindow: [0.2, 0.8],
  heal: 'the members are restarted',
  counts: 'members',
  fields: ({ z, targets }) => ({ targets, restart: z.enum(['with-state', 'without-state', 'never']) }),
  strength: ({ restart }) =>
    ({ never: 'permanently', 'with-state': 'restart with state', 'without-state': 'restart without state' })[restart],
  needs: ['kill'],
  effect: () => ({ process: 'kill' }),
  weaker: (fault) => [
    ...(fault.restart === 'never' ? [{ ...fault, restart: 'without-state' as const }] : []),
    ...(fault.restart === 'with-state' ? [] : [{ ...fault, restart: 'with-state' as const }]),
  ],
  process: ({ restart }) => ({ action: 'kill', back: restart }),
  parse: (text) => parseTargets(text, '--kill'),
  modifiers: () => ['--restart-without-state'],
  plan: (targets, context) =>
    perWindow(context, () => ({
      type: 'kill',
      ...resolveTargets(targets, context, '--kill'),
      restart: context.withoutState ? 'without-state' : 'with-state',
    })),
  sample: sampleTargets,
};
