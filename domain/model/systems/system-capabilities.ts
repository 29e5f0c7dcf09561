/**
 * Lists the fields of an adapter's capabilities. A module names those that it needs with `SystemWith`. Where a
 * capability's fields have defaults, a function below applies them. Adapters may be class instances, so their methods
 * are called on them, and never copied.
 */
import type { AnySystem, Capabilities, SkippedDataChecks } from '../system.ts';

export const CAPABILITY_FIELDS = {
  guarantees: [
    'isLinearizable',
    'broadcast',
    'maxByzantine',
    'skipDataChecks',
    'endsOnPurpose',
    'claims',
    'converges',
    'retentionMs',
  ],
  clientLoad: [
    'hasLocalReads',
    'usualWorkloads',
    'hasKeyPerMember',
    'endsWithAll',
    'probing',
    'sharedState',
    'messageLimit',
  ],
  lifecycle: ['startMs', 'startsTogether', 'stopSignal', 'leaveSignal', 'leaveMs', 'restartMs', 'cannotLeave'],
  preparation: ['prepareCluster', 'dependsOn'],
  formation: ['groups', 'form', 'join', 'reunite', 'discovery', 'bindsNameToAddress', 'hasFixedMembers'],
  administration: ['operatorSteps', 'memberRoles'],
  installation: ['otherPrograms', 'install', 'versionFlag', 'inImage', 'dataFolders'],
  simulation: ['go', 'api'],
  configuration: ['settings', 'checkSettings', 'ignoredSettings', 'tuning', 'timers', 'syncIntervalScale'],
  configImport: ['readConfig', 'readBackConfig', 'ownFlag', 'commandLine', 'configFile'],
  connectivity: ['clientPort', 'clientAccess', 'hasClientTls', 'listenFlag'],
  attachment: [
    'process',
    'readCommand',
    'readSettings',
    'clientSettings',
    'directives',
    'readDataDirectory',
    'isReplicated',
    'isStateless',
  ],
  reporting: ['readyWhen', 'diagnostics', 'unlistedBecause', 'summary', 'source', 'caveat', 'assistance', 'words'],
} as const satisfies { [Name in keyof Capabilities<unknown>]: readonly (keyof Capabilities<unknown>[Name])[] };

const FIELDS = {
  core: ['name', 'program', 'command', 'connect', 'workloads', 'bounds', 'usualMembers', 'usualTimeMs'],
  ...CAPABILITY_FIELDS,
  protocol: ['role', 'sparse', 'startsFormed', 'hasAddresses', 'byzantineBehaviours', 'tolerates'],
} as const;

type Capability = keyof typeof FIELDS;
type FieldOf<Name extends Capability> = (typeof FIELDS)[Name][number];

/** Fails to compile, and names the field, when the contract gains one that belongs to no capability. */
type AllFields<Unassigned extends never = Exclude<keyof AnySystem, FieldOf<Capability>>> =
  FieldOf<Capability> | Unassigned;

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

export function installationOf(system: SystemWith<'installation'> & Pick<AnySystem, 'program'>): Installation {
  const { name, program, otherPrograms, install, dataFolders, versionFlag } = system;
  const programs = [program, ...(otherPrograms ?? [])];
  return { name, program, programs, install, dataFolders: dataFolders ?? [], versionFlag };
}

export const dependencyNamesOf = ({ dependsOn = {} }: SystemWith<'preparation'>): string[] => Object.keys(dependsOn);

export const needsPreparation = (system: SystemWith<'preparation'>): boolean =>
  system.prepareCluster !== undefined || dependencyNamesOf(system).length > 0;

export function startupOf({ startMs = 0, startsTogether }: SystemWith<'lifecycle'>) {
  return { startMs, startsTogether: startsTogether === true } as const;
}

/** Default time for a leaving member to exit by itself before it is killed. */
export const DEFAULT_LEAVE_MS = 5000;

export type GracefulStop = ReturnType<typeof gracefulStopOf>;

/**
 * Without a `leaveSignal`, a member leaves through its client. Without a `stopSignal`, it gets its image's STOPSIGNAL,
 * or else SIGTERM.
 */
export function gracefulStopOf(system: SystemWith<'lifecycle'>) {
  const { leaveSignal, leaveMs = DEFAULT_LEAVE_MS, stopSignal } = system;
  return { leaveSignal, leaveMs, stopSignal } as const;
}

export function dataModelOf(system: Partial<SystemWith<'guarantees' | 'clientLoad' | 'attachment'>>) {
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
