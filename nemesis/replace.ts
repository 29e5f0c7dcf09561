import {
  addressOfField,
  describeAddresses,
  type FreesAddresses,
  foreignMemberField,
  type TakesAddresses,
  withoutAddressFields,
} from './addresses.ts';
import { perWindow } from './arguments.ts';
import type { MemberFault } from './contract/fault.ts';
import type { FaultKind, RequestedNemesis } from './contract/nemesis.ts';
import { DEFAULT_GRACE_MS, graceField, type RestartFault } from './restart.ts';
import { parseTargets, resolveTargets, type TargetSpec } from './targets.ts';

export interface ReplaceFault extends MemberFault, TakesAddresses, FreesAddresses {
  readonly type: 'replace';
  /** Whether the replacement, started at `untilMs`, keeps the disk, as with a StatefulSet's volume. */
  readonly restart: 'with-state' | 'without-state';
  /** The time from SIGTERM to SIGKILL. If undefined, the members are killed at once. */
  readonly graceMs?: number | undefined;
}

export const replace: FaultKind<ReplaceFault> & RequestedNemesis<ReplaceFault, TargetSpec> = {
  type: 'replace',
  summary: 'restart at new addresses (default: one)',
  flag: '--replace [targets]',
  doc:
    'sends members SIGTERM (see --grace) and restarts them at new addresses, as Kubernetes does with pods. ' +
    'Members that are addressed by name restart in place. All keep their state (see --restart-without-state). Targets as for --kill (default: one)',
  colour: '#455a64',
  family: 'process',
  // About as long as it takes to recreate a pod or a container.
  defaultWindow: [0.2, 0.3],
  heal: 'the members are started at new addresses',
  counts: 'members',
  fields: (schemas) => ({
    targets: schemas.targets,
    restart: schemas.z.enum(['with-state', 'without-state']),
    graceMs: graceField(schemas).optional(),
    addressOf: addressOfField(schemas),
    foreignMember: foreignMemberField(schemas),
  }),
  strength: ({ restart, graceMs, ...fault }) =>
    [`${graceMs === undefined ? '' : 'SIGTERM, '}at new addresses`, restart, ...describeAddresses(fault)].join(', '),
  needs: ['kill', 'new-address'],
  effect: () => ({ process: 'kill' }),
  weaker: (fault) => [
    ...withoutAddressFields(fault),
    ...(fault.restart === 'with-state' ? [] : [{ ...fault, restart: 'with-state' as const }]),
  ],
  process: ({ restart, graceMs, addressOf, foreignMember }) => ({
    action: 'kill',
    back: restart,
    moves: true,
    graceMs,
    addressOf,
    foreignMember,
  }),
  parse: (text) => (text === true ? { type: 'one' } : parseTargets(text, '--replace')),
  modifiers: () => ['--grace', '--restart-without-state'],
  plan(targets, context) {
    const restart = context.withoutState || context.isVolatile === true ? 'without-state' : 'with-state';
    const { graceMs = DEFAULT_GRACE_MS } = context;
    const stop = { restart, ...(graceMs > 0 && { graceMs }) } as const;
    return perWindow(context, () => ({ type: 'replace', ...resolveTargets(targets, context, '--replace'), ...stop }));
  },
};

/** The flag `--replace`. As in a rollout, members that have no address to change get a graceful restart. */
export const replaceOrRestart: RequestedNemesis<ReplaceFault | RestartFault, TargetSpec> = {
  ...replace,
  needs: ['kill'],
  plan: (targets, context) =>
    replace
      .plan(targets, context)
      .map((fault) =>
        context.haveAddresses === true ? fault : { ...fault, type: 'restart', graceMs: fault.graceMs ?? 0 },
      ),
};
