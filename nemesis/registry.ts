/**
 * Registry of all fault kinds and of the flags that plan them. To add a fault, add a file in this directory and list it
 * here.
 */

import type { PlannedEffect } from '../impl/protocol.ts';
import { bandwidth } from './bandwidth.ts';
import { byzantine } from './byzantine.ts';
import { churn, leave } from './churn.ts';
import { clockDrift, timerDrift } from './clock-drift.ts';
import { clockSkew } from './clock-skew.ts';
import { clockStrobe } from './clock-strobe.ts';
import type { Capability } from './contract/capabilities.ts';
import { type FaultBase, isSelective, originOf, targetsOf } from './contract/fault.ts';
import type { FaultKind, Nemesis, ProcessEnd, ProcessFault, RequestedNemesis } from './contract/nemesis.ts';
import { COPY_KINDS } from './copies.ts';
import { corrupt } from './corrupt.ts';
import { cpu } from './cpu.ts';
import { delay } from './delay.ts';
import { dependencyKind, isDependencyFault, serverActionOf, unwrapped } from './dependency.ts';
import { discovery, disturbsLookups, isDiscovery } from './discovery.ts';
import { diskFull } from './disk-full.ts';
import { duplicate } from './duplicate.ts';
import { foreignMember } from './foreign-member.ts';
import { hostFailure } from './host-failure.ts';
import { kill } from './kill.ts';
import { loss } from './loss.ts';
import { mtu } from './mtu.ts';
import { operator } from './operator.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { preempt } from './preempt.ts';
import { rejectRoutes } from './reject-routes.ts';
import { reorder } from './reorder.ts';
import { replace, replaceOrRestart } from './replace.ts';
import { restart } from './restart.ts';
import { rollout } from './rollout.ts';
import { add, remove, scale } from './scale.ts';
import { slow } from './slow.ts';
import { syscallError } from './syscall-error.ts';
import { tcpFault } from './tcp-fault.ts';

const LINK_KINDS = [partition, loss, delay, duplicate, reorder, corrupt, bandwidth, mtu] as const;
const MEMBER_KINDS = [clockSkew, clockDrift, clockStrobe, timerDrift, pause, slow, cpu, diskFull, kill] as const;

/** Fault kinds that apply to members running hearsay's protocols. */
export const PROTOCOL_FAULT_KINDS = [...LINK_KINDS, ...MEMBER_KINDS, leave, byzantine] as const;
/** Fault kinds that deployments consist of. */
export const DEPLOYMENT_KINDS = [restart, add, remove, discovery] as const;

/** What can happen to a server that members depend on. */
export const DEPENDENCY_KINDS: readonly FaultKind[] = [kill, pause, slow, ...LINK_KINDS];
export const dependency = dependencyKind(DEPENDENCY_KINDS);

/** Fault kinds of the kernel on which Go services run in the simulator. */
export const SYSTEM_CALL_KINDS = [syscallError, rejectRoutes] as const;

/**
 * All fault kinds that a plan can contain. `replace`, copies, TCP faults and those of dependencies apply only to real
 * systems, `operator` to subjects that define steps.
 */
export const FAULT_KINDS = [
  ...PROTOCOL_FAULT_KINDS,
  ...DEPLOYMENT_KINDS,
  ...SYSTEM_CALL_KINDS,
  hostFailure,
  preempt,
  replace,
  operator,
  ...COPY_KINDS,
  tcpFault,
  dependency,
] as const;

/** The nemeses that can be sampled for any protocol. */
export const NEMESES: readonly Nemesis[] = [...LINK_KINDS, ...MEMBER_KINDS, churn, byzantine];

/** The nemeses from which searches generate plans, each where its needs are met. */
export const SEARCHED_NEMESES: readonly Nemesis[] = [...NEMESES, ...SYSTEM_CALL_KINDS];

/** All nemeses that have a flag, in the order of `--help` and of the plan. */
export const CLI_NEMESES: readonly RequestedNemesis[] = [
  ...SEARCHED_NEMESES,
  tcpFault,
  hostFailure,
  preempt,
  replaceOrRestart,
  operator,
  rollout,
  scale,
  discovery,
  foreignMember,
];

type FaultOf<Kind> = Kind extends FaultKind<infer Fault> ? Fault : never;
export type PlannedFault = FaultOf<(typeof FAULT_KINDS)[number]>;

const BY_TYPE: ReadonlyMap<string, FaultKind> = new Map(FAULT_KINDS.map((kind) => [kind.type, kind]));

/** Returns the definition of the fault's kind. */
export function kindOf({ type }: Pick<FaultBase, 'type'>): FaultKind {
  const kind = BY_TYPE.get(type);
  if (kind === undefined) throw new RangeError(`unknown fault ${type}`);
  return kind;
}

/** Returns the nemesis that planned a fault, or undefined if that has no flag. */
export function nemesisOf(fault: Pick<FaultBase, 'origin' | 'type'>): RequestedNemesis | undefined {
  const origin = originOf(fault);
  return CLI_NEMESES.find(({ type }) => type === origin);
}

/** Returns the flag that planned a fault, or else that of its type. */
export function flagOf(fault: Pick<FaultBase, 'origin' | 'type'>): string {
  return `--${(nemesisOf(fault) ?? fault).type}`;
}

/** Returns what the backend and the subject must support for this fault, the most basic first. */
export function needsOf(fault: FaultBase): readonly Capability[] {
  const process = processOf(fault);
  const start = process?.action === 'pause' ? undefined : process;
  const needs = new Set(kindOf(fault).needs);
  if (start?.version !== undefined) needs.add('upgrade');
  if (processEndOf(fault)?.foreignMember === true) needs.add('foreign-member').add('reused-address');
  if (changesAddress(fault)) needs.add('new-address');
  if (Object.keys(start?.addressOf ?? {}).length > 0) needs.add('reused-address');
  if (disturbsLookups(fault)) needs.add('seed-lookups');
  if (fault.transport !== undefined) needs.add('transport');
  if (fault.ports !== undefined) needs.add('ports');
  if (fault.transport === 'tcp' && !isPartitionFault(fault)) needs.add('tcp-packets');
  return [...needs];
}

/** Returns what the fault does, when and to whom. */
export function effectOf(fault: FaultBase): PlannedEffect {
  const { id, atMs, untilMs, transport, ports } = fault;
  const effect = { ...kindOf(fault).effect(fault), ...(transport && { transport }), ...(ports && { ports }) };
  return { fault: id, atMs, untilMs, targets: targetsOf(fault), ...effect };
}

/**
 * Returns the fraction of messages that the fault drops whatever members send: 0 for a limit, which they may never
 * reach, and for a single connection, which they can replace.
 */
export function lossRateOf(fault: FaultBase): number {
  const { lossRate = 0, limit, connection } = kindOf(fault).effect(fault);
  return limit === undefined && connection === undefined ? lossRate : 0;
}

/** Returns whether the fault blocks its links, for all traffic or for some. */
export function isPartitionFault(fault: Pick<FaultBase, 'type'>): boolean {
  return kindOf(fault).link?.isPartition === true;
}

/** Returns whether the fault blocks all traffic on its links, so that their ends cannot hear each other. */
export function isFullPartition(fault: FaultBase): boolean {
  return isPartitionFault(fault) && !isSelective(fault);
}

/** Describes the fault's intensity and its packets, such as `10 %, UDP port 7946 only`. Empty if it has neither. */
export function strengthOf(fault: FaultBase, intensity = kindOf(fault).strength(fault)): string {
  const { transport, ports } = fault;
  const packets = [transport?.toUpperCase(), ports && `port${ports.length > 1 ? 's' : ''} ${ports.join(', ')}`];
  return [intensity, isSelective(fault) && `${packets.filter(Boolean).join(' ')} only`].filter(Boolean).join(', ');
}

/** Returns the faults as a backend gets them. The director crashes and pauses dependencies by calls of their own. */
export function asInjected(faults: readonly PlannedFault[]): PlannedFault[] {
  return faults.flatMap((fault) => {
    if (!isDependencyFault(fault)) return fault;
    return serverActionOf(fault) === undefined ? (unwrapped(fault) as PlannedFault) : [];
  });
}

/** Returns the unit of the fault's effect counts. */
export const unitOf = (fault: FaultBase): string => (serverActionOf(fault) ? 'servers' : kindOf(fault).counts);

/** Returns the operator action that the fault runs, by its name in the subject's `operatorSteps`. */
export function operatorStepOf(fault: FaultBase): string | undefined {
  return kindOf(fault).effect(fault).operatorStep;
}

/** Returns the fraction of one CPU that each target may use, or undefined if the fault sets no quota. */
export function cpuFractionOf(fault: FaultBase): number | undefined {
  const { limit } = kindOf(fault).effect(fault);
  return limit?.resource === 'cpu' ? limit.max : undefined;
}

/** Returns whether the fault blocks its targets' sends and receives at times. */
export function blocksIo(fault: Pick<FaultBase, 'type'>): boolean {
  return kindOf(fault).stall?.blockedUntilNs !== undefined;
}

/** Returns whether the fault leaves its targets no disk space for their state. */
export function fillsDisk(fault: FaultBase): boolean {
  return kindOf(fault).effect(fault).limit?.resource === 'disk';
}

/** Returns whether the fault can make its targets' file operations fail. */
export function failsFiles(fault: FaultBase): boolean {
  return fillsDisk(fault) || kindOf(fault).effect(fault).failsCalls === 'files';
}

/** Returns the fault's effect on its targets' processes, or undefined if it has none. */
export function processOf(fault: FaultBase): ProcessFault | undefined {
  return kindOf(fault).process?.(fault);
}

/** Returns how the fault ends its targets' processes, or undefined if it does not. */
export function processEndOf(fault: FaultBase): ProcessEnd | undefined {
  const effect = processOf(fault);
  return effect !== undefined && 'back' in effect ? effect : undefined;
}

/** Returns whether the fault terminates its targets' processes, temporarily or permanently. */
export function endsProcesses(fault: FaultBase): boolean {
  return processEndOf(fault) !== undefined;
}

/**
 * Returns whether the fault is a plain crash of its targets' processes or hosts, as opposed to a step of a deployment.
 */
export function isCrash<Fault extends Pick<FaultBase, 'type'>>(
  fault: Fault,
): fault is Extract<Fault, { type: 'kill' | 'host-failure' }> {
  return fault.type === kill.type || fault.type === hostFailure.type;
}

/** Returns whether the fault terminates its targets without ever restarting them (`back` is the restart mode). */
export function isPermanent(fault: FaultBase): boolean {
  return processEndOf(fault)?.back === 'never';
}

/**
 * Returns whether the fault's targets lose their state: they restart without it, or never (`back` is the restart mode).
 */
export function losesState(fault: FaultBase): boolean {
  return (processEndOf(fault)?.back ?? 'with-state') !== 'with-state';
}

/** Returns whether the fault is a planned restart, which no member has to detect. */
export function isMaintenance(fault: FaultBase): boolean {
  return processEndOf(fault)?.isMaintenance === true;
}

/** Returns whether the fault's targets restart at new addresses. */
export function changesAddress(fault: FaultBase): boolean {
  return processEndOf(fault)?.moves === true;
}

/** Returns whether the fault ends its targets' processes with SIGTERM and a grace period. */
export function isGraceful(fault: FaultBase): boolean {
  return processEndOf(fault)?.graceMs !== undefined;
}

/** Whether the fault restarts, adds or removes members as a deployment does. */
export function isDeploymentStep(fault: FaultBase): boolean {
  return isGraceful(fault) || processOf(fault)?.action === 'add';
}

/** Returns the longest grace period of these faults, or undefined if none is graceful. */
export function longestGraceMs(faults: readonly FaultBase[]): number | undefined {
  const periods = faults.flatMap((fault) => processEndOf(fault)?.graceMs ?? []);
  return periods.length === 0 ? undefined : Math.max(...periods);
}

/** Returns the members that these faults add, each with the planned time in ms. */
export function addedBy(faults: readonly FaultBase[]): Map<string, number> {
  const additions = faults.filter((fault) => processOf(fault)?.action === 'add');
  return new Map(additions.flatMap((fault) => targetsOf(fault).map((name) => [name, fault.atMs] as const)));
}

/** Returns whether the fault can change what a lookup of seeds returns. */
export function changesSeeds(fault: FaultBase): boolean {
  return isDiscovery(fault) || processOf(fault)?.action === 'add' || (isPermanent(fault) && isGraceful(fault));
}

/** Returns how long after the fault ends the messages that it delayed may still arrive. */
export function drainMs(fault: FaultBase): number {
  const kind = kindOf(fault);
  return kind.drainMs?.(fault) ?? kind.stall?.catchUpMs(fault) ?? kind.effect(fault).delayMs ?? 0;
}

/** Returns whether faults of this type have an effect only on members that are busy or have something to store. */
export function needsLoad(type: string): boolean {
  return NEMESES.some((nemesis) => nemesis.type === type && nemesis.needsLoad === true);
}

/** Returns whether faults of this type make members Byzantine. */
export function isByzantineBehaviour(type: string): boolean {
  return BY_TYPE.get(type)?.byzantineBehaviour !== undefined;
}

/** Returns the Byzantine behaviour that the fault causes, and its protocol, or undefined for other faults. */
export function byzantineBehaviourOf(fault: FaultBase): { channel: string; behaviour: string } | undefined {
  return kindOf(fault).byzantineBehaviour?.(fault);
}

/**
 * Returns a member's Byzantine behaviour in a protocol and the id of its fault, or undefined if the member is correct.
 */
export function byzantineBehaviourOn(
  active: readonly PlannedFault[],
  member: string,
  channel: string,
): { readonly fault: string; readonly behaviour: string } | undefined {
  for (const fault of active) {
    const byzantine = byzantineBehaviourOf(fault);
    if (byzantine?.channel === channel && targetsOf(fault).includes(member)) return { fault: fault.id, ...byzantine };
  }
  return undefined;
}

/** Returns the members that these faults make Byzantine in a protocol at any time. */
export function byzantineOn(faults: readonly PlannedFault[], channel: string): ReadonlySet<string> {
  return new Set(faults.filter((fault) => byzantineBehaviourOf(fault)?.channel === channel).flatMap(targetsOf));
}

/** Returns the member's lowest active CPU quota and the id of its fault, or undefined if it has none. */
export function cpuQuotaOf(
  active: readonly PlannedFault[],
  member: string,
): { readonly fault: string; readonly fraction: number } | undefined {
  let lowest: { readonly fault: string; readonly fraction: number } | undefined;
  for (const fault of active) {
    const fraction = cpuFractionOf(fault);
    if (fraction === undefined || !targetsOf(fault).includes(member)) continue;
    if (lowest === undefined || fraction < lowest.fraction) lowest = { fault: fault.id, fraction };
  }
  return lowest;
}

/** Returns the ids of the active faults that fill the member's disk. */
export function fullDisksOf(active: readonly PlannedFault[], member: string): readonly string[] {
  return active.filter((fault) => fillsDisk(fault) && targetsOf(fault).includes(member)).map(({ id }) => id);
}
