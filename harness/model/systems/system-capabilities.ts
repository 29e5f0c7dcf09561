/**
 * Divides the adapter contract into capabilities. A module names those that it needs with `SystemWith`. Where a
 * capability's fields have defaults, a function below applies them. Adapters may be class instances, so their methods
 * are called on them, and never copied.
 */
import type { AnySystem, SkippedDataChecks } from '../system.ts';

const FIELDS = {
  // What a system declares as any protocol does.
  description: ['name', 'summary', 'source', 'role', 'words', 'caveat', 'assistance'],
  workloads: ['workloads', 'usualWorkloads', 'hasKeyPerMember', 'sharedState', 'messageLimit', 'probing'],
  settings: ['settings', 'checkSettings', 'ignoredSettings', 'tuning', 'timers', 'syncIntervalScale'],
  claims: ['claims', 'bounds', 'converges', 'retentionMs', 'restartMs', 'byzantineBehaviours', 'tolerates'],
  membership: ['sparse', 'startsFormed', 'endsWithAll', 'hasFixedMembers', 'cannotLeave'],
  addressing: ['hasAddresses', 'bindsNameToAddress'],
  roles: ['memberRoles'],
  steps: ['operatorSteps'],
  // What only a system has.
  installation: ['program', 'otherPrograms', 'install', 'dataFolders', 'versionFlag'],
  image: ['inImage'],
  simulation: ['go', 'api'],
  runDefaults: ['usualTimeMs', 'usualMembers'],
  launch: ['command', 'discovery', 'endsOnPurpose'],
  startup: ['startMs', 'startsTogether'],
  formation: ['form', 'join', 'reunite'],
  gracefulStop: ['leaveSignal', 'leaveMs', 'stopSignal'],
  views: ['connect', 'readyWhen', 'unlistedBecause'],
  access: ['clientPort', 'clientAccess', 'hasClientTls'],
  data: ['isStateless', 'isReplicated', 'hasLocalReads', 'skipDataChecks'],
  config: ['readConfig', 'readBackConfig', 'commandLine', 'ownFlag', 'configFile'],
  // For members that hearsay did not start.
  recognition: ['process', 'readCommand', 'listenFlag'],
  inspection: ['readSettings', 'clientSettings', 'directives', 'readDataDirectory'],
} as const satisfies Record<string, readonly (keyof AnySystem)[]>;

type Capability = keyof typeof FIELDS;
type FieldOf<Name extends Capability> = (typeof FIELDS)[Name][number];

/** Fails to compile, and names the field, when the contract gains one that belongs to no capability. */
type AllFields<Unassigned extends never = Exclude<keyof AnySystem, FieldOf<Capability>>> =
  | FieldOf<Capability>
  | Unassigned;

/**
 * The fields of the adapter contract. Any other field of an adapter object, such as a connection pool, is private to
 * the caller.
 */
export const ADAPTER_FIELDS: readonly AllFields[] = Object.values(FIELDS).flat();

/** A system's name and the fields of these capabilities. */
export type SystemWith<Name extends Capability> = Pick<AnySystem, 'name' | FieldOf<Name>>;

export interface Installation extends Pick<AnySystem, 'name' | 'program' | 'install' | 'versionFlag'> {
  /** Every name that the executable may have, `program` first. */
  readonly programs: readonly string[];
  readonly dataFolders: readonly string[];
}

export function installationOf(system: SystemWith<'installation'>): Installation {
  const { name, program, otherPrograms, install, dataFolders, versionFlag } = system;
  const programs = [program, ...(otherPrograms ?? [])];
  return { name, program, programs, install, dataFolders: dataFolders ?? [], versionFlag };
}

export function startupOf({ startMs = 0, startsTogether }: SystemWith<'startup'>) {
  return { startMs, startsTogether: startsTogether === true } as const;
}

/** Default time for a leaving member to exit by itself before it is killed. */
export const DEFAULT_LEAVE_MS = 5000;

export type GracefulStop = ReturnType<typeof gracefulStopOf>;

/** Without a `leaveSignal`, a member leaves through its client. */
export function gracefulStopOf(system: SystemWith<'gracefulStop'>) {
  const { leaveSignal, leaveMs = DEFAULT_LEAVE_MS, stopSignal = 'SIGTERM' } = system;
  return { leaveSignal, leaveMs, stopSignal } as const;
}

export function dataModelOf(system: Partial<SystemWith<'data'>>) {
  const { skipDataChecks: skipped } = system;
  return {
    isStateless: system.isStateless === true,
    hasLocalReads: system.hasLocalReads === true,
    isReplicated: (settings: unknown): boolean => system.isReplicated?.(settings) ?? true,
    /** Returns the checks that the adapter opts out of under these settings, each with its reason. */
    skippedChecks: (settings: unknown): SkippedDataChecks =>
      (typeof skipped === 'function' ? skipped(settings) : skipped) ?? {},
  } as const;
}
