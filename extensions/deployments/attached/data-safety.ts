/**
 * Refuses kills and replacements that could destroy the user's data. A volume counts only if it contains the data
 * directory.
 */
import { normalize } from 'node:path/posix';
import type { Plan } from '../../../domain/model/plan.ts';
import { dataModelOf, type SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { changesAddress, flagOf, type PlannedFault, processEndOf, processOf } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { names } from '../../../util/format.ts';
import type { Mount } from './platform.ts';

export const ALLOW_DATA_LOSS_FLAG = '--allow-data-loss';

export interface Storage {
  /** The member's data directory, if known. */
  readonly directory: string | undefined;
  /** The mount that contains the data directory, or all mounts that might. */
  readonly mounts: readonly Mount[];
}

/** Selects the mounts that may contain the member's data. A relative `directory` counts as unknown. */
export function storageOf(mounts: readonly Mount[], directory: string | undefined): Storage {
  const asPrefix = (path: string): string => normalize(`${path}/`);
  const [containing] = mounts
    .filter(({ path }) => directory?.startsWith('/') && asPrefix(directory).startsWith(asPrefix(path)))
    .sort((a, b) => asPrefix(b.path).length - asPrefix(a.path).length);
  if (containing === undefined || directory === undefined) return { directory: undefined, mounts };
  // A volume mounted below the directory may hold the data that matters.
  const below = mounts.filter(({ path }) => path !== containing.path && asPrefix(path).startsWith(asPrefix(directory)));
  return { directory, mounts: [containing, ...below.filter(({ survives }) => survives === 'replacement')] };
}

/** Whether a replacement of this member is certain to start without its files. */
export const isVolatile = ({ mounts }: Storage): boolean =>
  mounts.every(({ survives, isOnHost }) => survives !== 'replacement' && isOnHost !== true);

export const killsMembers = (fault: PlannedFault): boolean => processOf(fault)?.action === 'kill';

/** Returns a mount that may hold the member's data and is not guaranteed to survive the fault. */
function mountAtRisk({ mounts }: Storage, fault: PlannedFault): Mount | undefined {
  return mounts.find(({ survives }) => (changesAddress(fault) ? survives !== 'replacement' : survives === 'nothing'));
}

interface MemberAtRisk {
  readonly member: string;
  readonly mount: Mount;
  readonly directory: string | undefined;
}

const membersAtRisk = (fault: PlannedFault, storages: ReadonlyMap<string, Storage>): MemberAtRisk[] =>
  targetsOf(fault).flatMap((member) => {
    const storage = storages.get(member);
    const mount = storage && mountAtRisk(storage, fault);
    return storage && mount ? [{ member, mount, directory: storage.directory }] : [];
  });

const locationText = ({ member, mount, directory }: MemberAtRisk): string =>
  directory === undefined
    ? `the data directory of ${member} is unknown, and ${mount.path} is on ${mount.kind}`
    : `${directory} of ${member} is on ${mount.kind}`;

/** Names the members whose files these faults may destroy, whether or not other members have a copy. */
export function dataLossCaveats(
  { faults }: Pick<Plan, 'faults'>,
  system: SystemWith<'attachment'>,
  storages: ReadonlyMap<string, Storage>,
): string[] {
  const atRisk = faults.filter(killsMembers).flatMap((fault) => membersAtRisk(fault, storages));
  if (atRisk[0] === undefined || dataModelOf(system).isStateless) return [];
  const members = [...new Set(atRisk.map(({ member }) => member))];
  return [`the files of ${names(members)} may be lost: ${locationText(atRisk[0])}`];
}

/**
 * Throws a UserError if a replace fault's restart mode (`back`) contradicts whether the disks survive. `storages` is
 * keyed by member.
 */
export function checkExpectedState({ faults }: Plan, storages: ReadonlyMap<string, Storage>): void {
  const [persistentMember] = [...storages].find(([, storage]) => !isVolatile(storage)) ?? [];
  for (const fault of faults.filter(changesAddress)) {
    const expectsState = (processOf(fault) as { readonly back?: string }).back === 'with-state';
    if (expectsState === (persistentMember !== undefined)) continue;
    const message = expectsState
      ? 'these members lose their files when replaced, but the plan restarts them with their state'
      : `${persistentMember} keeps its disk when it is replaced`;
    throw new UserError(message, flagOf(fault), 'remove it, or run without --attach');
  }
}

/**
 * Whether `fault` may start before the members of `other` have their data back. A chained fault has no fixed time, and
 * readiness does not show that a member has copied its data again.
 */
function mayStartDuring(fault: PlannedFault, other: PlannedFault): boolean {
  if (fault.after !== undefined || other.after !== undefined) return true;
  const untilMs = Math.max(other.untilMs, other.atMs + (processEndOf(other)?.graceMs ?? 0));
  return other.atMs <= fault.atMs && fault.atMs < untilMs;
}

/**
 * Throws a UserError if the plan may destroy unreplicated data, the data of several members at once, or that of a
 * member that would not rejoin. `storages` is keyed by member.
 */
export function checkDataLoss(
  plan: Plan,
  system: SystemWith<'attachment' | 'formation'>,
  storages: ReadonlyMap<string, Storage>,
): void {
  const data = dataModelOf(system);
  if (data.isStateless) return;
  const { settings } = plan.channels.find(({ protocol }) => protocol === system.name) ?? {};
  const isReplicated = settings === undefined || data.isReplicated(settings);
  const hazards = plan.faults.filter(killsMembers).flatMap((fault) => {
    const atRisk = membersAtRisk(fault, storages);
    const [first] = atRisk;
    // A fault that targets a role lists all candidates, even if it hits only one.
    return first === undefined ? [] : [{ ...first, fault, count: fault.howMany === 'one' ? 1 : atRisk.length }];
  });
  for (const { fault, member, mount, directory } of hazards) {
    // Steps have no fixed times either.
    const count = hazards
      .filter(({ fault: other }) => other === fault || plan.steps !== undefined || mayStartDuring(fault, other))
      .reduce((sum, hazard) => sum + hazard.count, 0);
    // Unlike a replaced member, a killed one is not told to rejoin.
    const wouldNotRejoin = !changesAddress(fault) && directory !== undefined && system.join !== undefined;
    if (count === 1 && isReplicated && !wouldNotRejoin) continue;
    const where = locationText({ member, mount, directory });
    const isChained = plan.steps !== undefined || hazards.some((hazard) => hazard.fault.after !== undefined);
    const when = isChained ? 'in succession' : 'simultaneously';
    const affected = count > 1 ? `${count} members ${when}` : isReplicated ? 'a member' : 'a member without replicas';
    const hint = `put the data directory on a persistent volume, or add ${ALLOW_DATA_LOSS_FLAG}`;
    throw new UserError(`this could destroy the data of ${affected}: ${where}`, flagOf(fault), hint);
  }
}
