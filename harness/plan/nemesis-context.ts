/** What nemeses know of a request and its subject, whenever their faults are due. */

import { hasAddresses, rolesOf, usesSeeds } from '../../domain/model/claims/declarations.ts';
import { claimedProperties, toleratedMembers } from '../../domain/model/claims/tolerance.ts';
import type { PlannedChannel } from '../../domain/model/plan.ts';
import { subjectSupport, systemAmong } from '../../domain/model/support/subject-support.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { churn } from '../../nemesis/churn.ts';
import type { NemesisContext } from '../../nemesis/contract/nemesis.ts';
import type { Obstacle } from '../../nemesis/contract/refusal.ts';
import { hasLeave } from '../adapters/client-methods.ts';
import { type AttackTarget, defaultAttacks } from './default-attacks.ts';
import type { PlanRequest, RequestedFault } from './plan-request.ts';
import { faultsOf } from './steps/requested-steps.ts';

/** Roles that take their peers from the membership protocol, if there is one. */
export const MEMBERSHIP_CONSUMERS = ['dissemination', 'map', 'aggregation'];

/**
 * Returns how many Byzantine members with this behaviour a protocol tolerates while keeping `all` or `some` of its
 * claims. A membership protocol from which others take their peers must keep converging.
 */
function toleratedByzantineMembers(
  targets: readonly AttackTarget[],
  channel: string,
  behaviour: string,
): { readonly all: number; readonly some: number } {
  const target = targets.find(({ protocol }) => protocol.name === channel);
  if (target === undefined) return { all: 0, some: 0 };
  const suppliesPeers =
    target.protocol.role === 'membership' &&
    targets.some(({ protocol }) => MEMBERSHIP_CONSUMERS.includes(protocol.role));
  const max = suppliesPeers ? toleratedMembers(target, behaviour, 'convergence') : Number.POSITIVE_INFINITY;
  const tolerated = claimedProperties(target).map((property) =>
    Math.min(max, toleratedMembers(target, behaviour, property)),
  );
  return tolerated.length === 0 ? { all: 0, some: 0 } : { all: Math.min(...tolerated), some: Math.max(...tolerated) };
}

/** Whether the members are those of an adapter that has no way to make them leave. This creates one of its clients. */
export function lacksLeave(protocols: readonly AnyDeclaration[]): boolean {
  const system = systemAmong(protocols);
  return system !== undefined && !hasLeave(system);
}

export function sharedContext(
  request: PlanRequest,
  protocols: readonly AnyDeclaration[],
  channels: readonly PlannedChannel[],
  n: number,
): Omit<NemesisContext, 'members' | 'timeMs' | 'random' | 'windows'> {
  const hasChurn = [...request.faults, ...faultsOf(request.steps)].some(({ nemesis }) => nemesis.type === churn.type);
  const behaviours = new Map<string, string[]>();
  for (const protocol of protocols) {
    for (const behaviour of Object.keys(protocol.byzantineBehaviours ?? {}))
      behaviours.getOrInsertComputed(behaviour, () => []).push(protocol.name);
  }
  const targets = protocols.map((protocol, index) => ({
    protocol,
    settings: channels[index]?.settings ?? {},
    n,
  }));
  /** Without a workload, a protocol has no data to tamper with. */
  const isActive = ({ protocol }: AttackTarget): boolean =>
    protocol.role === 'membership' || (request.workloads?.some((name) => protocol.workloads.includes(name)) ?? true);
  return {
    system: systemAmong(protocols)?.name,
    ignoreSeeds: !protocols.some(usesSeeds),
    graceMs: request.graceMs ?? request.rollout?.graceMs,
    rollout: request.rollout,
    isUpgrade: request.isUpgrade,
    behaviours,
    tolerated: (channel, behaviour) => toleratedByzantineMembers(targets, channel, behaviour),
    defaultAttacks: (count) => defaultAttacks(targets.filter(isActive), count),
    roles: rolesOf(protocols),
    operatorSteps: Object.assign({}, ...protocols.map((protocol) => protocol.operatorSteps)),
    withoutState: request.withoutState === true,
    isVolatile: request.isVolatile,
    cannotLeave: protocols.some((protocol) => protocol.cannotLeave === true) || (hasChurn && lacksLeave(protocols)),
    haveAddresses: protocols.some(hasAddresses),
  };
}

/** Returns an obstacle for each requested fault that needs what these protocols lack. */
export function unplannable(faults: readonly RequestedFault[], protocols: readonly AnyDeclaration[]): Obstacle[] {
  const support = subjectSupport(protocols);
  return faults.flatMap(({ nemesis: { needs, type } }) => {
    const [missing] = needs.flatMap((need) => support(need) ?? []);
    return missing === undefined ? [] : { ...missing, given: `--${type}` };
  });
}
