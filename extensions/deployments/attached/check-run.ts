/** Preflight checks that refuse a run if the user's containers could not be restored afterwards. */

import type { Plan } from '../../../domain/model/plan.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import type { SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { type Obstacle, refuseIfAny } from '../../../nemesis/contract/refusal.ts';
import { isPacketFault } from '../../../nemesis/linux/unsupported.ts';
import { changesAddress, flagOf, losesState, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { unlistedParts } from './allowlist.ts';
import type { AttachedMember } from './find-members.ts';
import type { AttachedEndpoint } from './member-endpoints.ts';
import type { Platform, PlatformSession } from './platform.ts';

export const IPV4_ONLY_FLAG = '--ipv4-only';

type Members = readonly AttachedMember[];

/**
 * Returns the plan with each `restart` marked as a replacement if the platform stops members by recreating them, so
 * that the other checks treat it as one. Throws a UserError if the platform cannot do the restart as planned.
 */
export function withRecreations(platform: Platform, plan: Plan, members: Members): Plan {
  if (platform.replace === undefined) return plan;
  const faults = plan.faults.map((fault) => {
    if (fault.type !== 'restart') return fault;
    for (const { name, lifecycle } of members.filter((member) => fault.targets.includes(member.name))) {
      if (fault.newAddress === undefined && lifecycle?.keepsAddress !== true)
        throw new UserError('Kubernetes gives a recreated pod a new address', name, 'leave out same-address');
      if (lifecycle?.hasPendingUpdate === true) {
        const message = 'this pod would be recreated from a changed template, which hearsay cannot undo';
        throw new UserError(message, name, "finish or undo the StatefulSet's update first");
      }
    }
    return { ...fault, newAddress: true as const };
  });
  return { ...plan, faults };
}

/** Returns the flag of the first of these faults that targets the member. */
function flagFor(faults: readonly PlannedFault[], member: string): string | undefined {
  const fault = faults.find((candidate) => targetsOf(candidate).includes(member));
  return fault && flagOf(fault);
}

/** Throws a UserError unless the plan names exactly the running members and all its faults are reversible. */
export function checkPlan(plan: Plan, system: SystemWith<'administration'>, running: Members): void {
  refuseIfAny(unsafeParts(plan, system));
  const { members } = plan;
  const unknownMember = members.find(({ name }) => running.every((member) => member.name !== name));
  if (unknownMember !== undefined || members.length !== running.length) {
    const hint = `the members are ${running.map(({ name }) => name).join(', ')}`;
    throw new UserError("the plan's members do not match the running members", unknownMember?.name, hint);
  }
}

/** Returns an obstacle for each part of the plan that is not allowed on a user's cluster, or could not be undone. */
export function unsafeParts(plan: Plan, system: SystemWith<'administration'>): Obstacle[] {
  const unlisted = unlistedParts(plan);
  const faults = plan.faults.flatMap((fault) => {
    const reason = unlisted.some((part) => part.fault === fault.id) ? undefined : whyIrreversible(fault, system);
    return reason === undefined ? [] : { reason, given: flagOf(fault), fault: fault.id };
  });
  const setting = (key: string, value: boolean, reason: string): Obstacle[] =>
    plan.channels.some(({ settings }) => settings[key] === value)
      ? [{ reason, given: `${key}=${value}`, fix: `write --set ${system.name}.${key}=${!value}` }]
      : [];
  return [
    ...unlisted,
    ...faults,
    ...setting('newAddressAtReturn', true, 'hearsay cannot change the address of an attached container'),
    ...setting('autoJoin', false, 'a member that hearsay does not rejoin could not be restored'),
  ];
}

/** Returns why the fault cannot be undone, or undefined if it can. */
function whyIrreversible(fault: PlannedFault, { operatorSteps }: SystemWith<'administration'>): string | undefined {
  if (losesState(fault) && !changesAddress(fault)) return 'an attached container always restarts with its state';
  if (!isOperatorFault(fault)) return undefined;
  const { timing, isIrreversible } = operatorSteps?.[fault.step] ?? {};
  if (timing === 'at-start') return `hearsay cannot change how an attached member starts, which ${fault.step} does`;
  return isIrreversible === true ? `the operator step ${fault.step} could not be undone after the run` : undefined;
}

/**
 * Throws a UserError for packet faults that would hit a shared network namespace, or that members could bypass over
 * IPv6.
 */
export function checkPacketFaults({ faults }: Plan, endpoints: readonly AttachedEndpoint[], ipv4Only: boolean): void {
  const fault = faults.find(isPacketFault);
  if (fault === undefined) return;
  const sharing = endpoints.find(({ sharesNetworkWith }) => sharesNetworkWith !== undefined);
  if (sharing !== undefined) {
    const hint = 'use --kill or --pause, or give each member a container with a separate network namespace';
    const message = `${sharing.name} shares the network of ${sharing.sharesNetworkWith}, so packet faults would affect both`;
    throw new UserError(message, `--${fault.type}`, hint);
  }
  const dualStack = endpoints.find(({ network }) => network.ipv6 !== undefined);
  if (dualStack === undefined || ipv4Only) return;
  const message = `packet faults affect only IPv4, and ${dualStack.name} also has the IPv6 address ${dualStack.network.ipv6}`;
  const hint = `add ${IPV4_ONLY_FLAG} if the members do not use IPv6 to reach each other`;
  throw new UserError(message, `--${fault.type}`, hint);
}

/** Throws a UserError if another run's record lists one of the members. */
export async function checkNoOtherRun(
  { platform, cleanCommand }: Pick<PlatformSession, 'platform' | 'cleanCommand'>,
  run: string,
  members: Members,
): Promise<void> {
  for (const [other, record] of await platform.records()) {
    const shared = members.find(({ id }) => record.members.some((recorded) => recorded.id === id));
    if (other === run || shared === undefined) continue;
    const hint = `wait for it to finish; if it crashed, run hearsay ${cleanCommand(other).join(' ')}`;
    throw new UserError('another run is injecting faults into this member', shared.name, hint);
  }
}

/** Throws a UserError if the plan replaces a member that the platform would not recreate. */
export async function checkReplacements(platform: Platform, plan: Plan, members: Members): Promise<void> {
  const replacements = plan.faults.filter(changesAddress);
  for (const { name, id } of members) {
    const flag = flagFor(replacements, name);
    if (flag === undefined) continue;
    const reason =
      platform.replace === undefined
        ? 'hearsay can restart attached containers, but not recreate them'
        : await platform.whyNotReplaceable?.(id);
    if (reason !== undefined) throw new UserError(reason, name, `remove ${flag}, or use --kill`);
  }
}

/** Throws a UserError if the plan kills a member that could not be restarted. */
export async function checkKills(platform: Platform, plan: Plan, members: Members): Promise<void> {
  const isKill = (fault: PlannedFault): boolean => processOf(fault)?.action === 'kill' && !changesAddress(fault);
  const kills = plan.faults.filter(isKill);
  for (const { name, id, sharesContainer } of members) {
    const flag = flagFor(kills, name);
    if (flag === undefined) continue;
    if (sharesContainer === true) {
      const message = 'its container runs other members too, and hearsay can only restart them all together';
      throw new UserError(message, name, 'use --pause, or kill a member that runs in a separate container');
    }
    const reason = await platform.whyNotRestartable(id);
    if (reason !== undefined) throw new UserError(reason, name, `remove ${flag}, or target other members`);
  }
}
