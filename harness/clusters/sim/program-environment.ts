/**
 * What the simulator offers to users' programs in addition to the protocol contract, because their runs also have
 * clients and services that are not members.
 */

import type { Cluster, Termination } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Inspection } from '../../../domain/model/plans/idle.ts';
import type { Discovery } from '../../../domain/model/plans/seeds.ts';
import type { Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { GoSource } from '../../../domain/model/system.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import type { Effects } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { KernelPacket } from './opaque-message.ts';
import type { SimAddresses } from './sim-addresses.ts';

/** The receiver of a message to an address that no member has. The message counts as sent, and vanishes. */
export const NO_HOLDER = '#nobody';

/** Receives a member's stderr output. */
export type StderrLogger = (member: string, text: string) => void;

export interface ProgramRunContext extends Pick<Cluster, 'now' | 'at'> {
  readonly plan: Plan;
  readonly addresses: Pick<SimAddresses, 'of' | 'holderOf' | 'changes'>;
  readonly discovery: Discovery;
  readonly activeFaults: Plan['faults'];
  readonly faultEffects: Effects;
  /** The members whose kernels are down too, and respond to no peer. */
  readonly failedHosts: ReadonlySet<string>;
  /** Undefined if programs' stderr is discarded. */
  readonly log: StderrLogger | undefined;
  /**
   * Sends between a member and a non-member (client or service), subject to link faults. Calls `arrive` once per
   * delivered copy, or never if the message is lost. For a fault of one transport, it is TCP.
   */
  pass(from: string, to: string, bytes: number, arrive: () => void): void;
  /** Sends a packet over the link between two members, whether or not their processes run. */
  transmit(from: string, to: string, packet: KernelPacket): void;
  /** Returns how long the member's uplink needs for what it holds. TCP retransmits nothing that has yet to leave. */
  uplinkBacklogNs(member: string): number;
  /** Reads a member's wall clock, with fractions of a millisecond. */
  wallMs(member: string): number;
  /** Returns whether the member's process is running, paused or not. */
  isUp(member: string): boolean;
  /** Terminates a member's program from outside its event handlers. */
  end(member: string, reason: string): void;
}

/** A protocol that wraps a user's program and is instantiated for each run. */
export interface ProgramProtocol extends AnyProtocol {
  /** `newVersion` is the protocol that an upgrade moves to, which the result then has too. */
  inRun(context: ProgramRunContext, newVersion?: AnyProtocol): RunProtocol;
  /** Builds the program before any run starts. Throws a UserError if the build fails. */
  prepare?(): void;
  /** The Go service, or the path of the program. */
  programSource?(): GoSource | string;
}

/**
 * A ProgramProtocol's instance in one run. Unless `sendsDatagrams` is set, its messages have no size limit and are
 * buffered without bound for a paused member. An undefined view means that it cannot respond yet, and is polled again
 * shortly.
 */
export interface RunProtocol extends AnyProtocol {
  readonly sendsDatagrams?: true;
  /**
   * Calls `next`, which runs one simulation event, until it returns false. Aborts an event that would never terminate.
   */
  drive(next: () => boolean): void;
  /** Called when a member's process has exited or was killed. */
  onExit?(member: string): void;
  /** Called when a member's host has failed, whether or not its process ran. */
  onHostFailure?(member: string): void;
  /** Called when the active faults change. */
  onFaults?(active: readonly PlannedFault[]): void;
  /** Has a running process report its resources. */
  inspect?(member: string, inspection: Inspection): void;
  /** The IPv4 address that stands for address 0. */
  readonly firstIp?: number;
  /** Sends SIGTERM, after which the process ends by itself. By default the simulator ends it. */
  terminate?(member: string, termination: Termination): void;
  /** Called to stop a process. If it is left to end by itself, returns how long it may take, in ms. */
  stop?(member: string): number | undefined;
}

export function isProgramProtocol(protocol: AnyProtocol): protocol is ProgramProtocol {
  return 'inRun' in protocol;
}

export function isRunProtocol(protocol: AnyProtocol): protocol is RunProtocol {
  return 'drive' in protocol;
}

/** Thrown to terminate a member's program. The message is the reason. */
export class ProgramExit extends Error {}

/** An exit that is a failure even if the member was told to stop. */
export class ProgramCrash extends ProgramExit {}

export interface GoProtocol extends ProgramProtocol {
  programSource(): GoSource;
  /** Returns the same declaration with another program. */
  builtFrom(source: GoSource): GoProtocol;
}

export const isGoProtocol = (protocol: AnyProtocol): protocol is GoProtocol => 'builtFrom' in protocol;

export function goProtocolsAmong(
  names: readonly string[],
  byName: ReadonlyMap<string, AnyProtocol>,
): Upgradable<GoProtocol>[] {
  return names.flatMap((name) => byName.get(name) ?? []).filter(isGoProtocol);
}
