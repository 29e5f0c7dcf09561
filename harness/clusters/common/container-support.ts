/**
 * What the backends that run containers (Docker, Kubernetes and `--attach`) can do. They refuse everything that is not listed here, so that
 * a new fault or plan field is never silently ignored, nor applied to a user's cluster unreviewed.
 */
import { endsProcesses, type PlannedFault, PROTOCOL_FAULT_KINDS, processOf } from '../../../nemesis/registry.ts';
import { UserError } from '../../model/errors.ts';
import type { Plan } from '../../model/plan.ts';

export type ContainerBackend = '--cluster docker' | '--cluster kubernetes' | '--attach';

interface Support {
  readonly faults: readonly string[];
  /** The fields of a plan, of its members, and of its faults that start or end processes. */
  readonly planFields: readonly string[];
  readonly memberFields: readonly string[];
  readonly faultFields: readonly string[];
}

const EVERYWHERE: Support = {
  faults: [...PROTOCOL_FAULT_KINDS.map(({ type }) => type), 'replace', 'operator', 'restart'],
  planFields: [
    ...['format', 'version', 'seed', 'members', 'channels', 'workloads', 'operations', 'faults', 'operationTimeoutMs'],
    ...['closing', 'network', 'hasFormed', 'overlay', 'probes', 'viewEveryMs', 'loadPollEveryMs', 'shift'],
  ],
  memberFields: ['name', 'startAtMs', 'publicKey'],
  faultFields: [
    ...['type', 'id', 'atMs', 'untilMs', 'targets', 'role', 'howMany', 'found', 'after', 'gate', 'minReadyMs'],
    ...['restart', 'rejoin', 'runsOn', 'graceMs', 'newAddress'],
  ],
};

/** What is possible only if hearsay creates the containers. */
const OWN_CONTAINERS: Support = {
  ...EVERYWHERE,
  faults: [...EVERYWHERE.faults, 'add', 'remove', 'discovery'],
  planFields: [...EVERYWHERE.planFields, 'preload'],
  faultFields: [...EVERYWHERE.faultFields, 'version'],
};

const SUPPORT: Readonly<Record<ContainerBackend, Support>> = {
  '--cluster docker': OWN_CONTAINERS,
  '--cluster kubernetes': OWN_CONTAINERS,
  '--attach': EVERYWHERE,
};

/** Descriptions of fault types and fields, for those whose names would not tell a user what to leave out. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  add: 'adding members',
  remove: 'removing members',
  discovery: 'wrong seeds',
  version: 'upgrades',
  needsBuild: 'an upgrade to another image, binary or module',
  preload: '--preload',
  addressOf: 'reused addresses',
  foreignMember: 'members of another cluster',
};

const unknownField = (value: object, known: readonly string[]): string | undefined =>
  Object.entries(value).find(([field, given]) => given !== undefined && !known.includes(field))?.[0];

/** Returns the flag that planned a fault, from an id such as `rollout-2`. For an id of the user's own, that of its type. */
export function flagOf({ id, type }: Pick<PlannedFault, 'id' | 'type'>): string {
  return `--${/^(foreign-member|rollout|scale)-\d+$/.exec(id)?.[1] ?? type}`;
}

/** Returns the type or the first field of a fault that the backend does not support. */
export function unsupportedPartOf(fault: PlannedFault, backend: ContainerBackend): string | undefined {
  const { faults, faultFields } = SUPPORT[backend];
  if (!faults.includes(fault.type)) return fault.type;
  const startsOrEnds = endsProcesses(fault) || processOf(fault)?.action === 'add';
  return startsOrEnds ? unknownField(fault, faultFields) : undefined;
}

/** Throws a UserError for the first part of the plan that the backend does not support. `hasNewBuild`: it runs the upgrade's new build. */
export function checkContainerSupport(plan: Plan, backend: ContainerBackend, { hasNewBuild = false } = {}): void {
  const { planFields, memberFields } = SUPPORT[backend];
  const refuse = (name: string, given?: string): never => {
    const hint = `leave it out, or ${backend === '--attach' ? 'run without --attach' : 'use --cluster netns'}`;
    throw new UserError(`${backend} does not support ${DESCRIPTIONS[name] ?? `"${name}"`}`, given, hint);
  };
  const planField = unknownField(plan, planFields);
  if (planField !== undefined) refuse(planField);
  if (!hasNewBuild && plan.channels.some(({ upgrade }) => upgrade?.needsBuild === true))
    refuse('needsBuild', '--upgrade-to');
  for (const fault of plan.faults) {
    const part = unsupportedPartOf(fault, backend);
    if (part !== undefined) refuse(part, flagOf(fault));
  }
  for (const member of plan.members) {
    const field = unknownField(member, memberFields);
    if (field !== undefined) refuse(field, member.name);
  }
}
