/**
 * The control protocol between the controller and a member process: JSON lines on the member's stdin and stdout. All
 * times are ns since the run's start, on the monotonic clock of the member's host, relative to the origin that the
 * controller sends.
 */
import { createHmac } from 'node:crypto';
import type { PollScope, ProcessReport, TimedOperation } from '../../../domain/model/cluster.ts';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { BaseLink, PlannedChannel } from '../../../domain/model/plan.ts';
import type { Discovery } from '../../../domain/model/plans/seeds.ts';
import type { Data, Observation, Outcome, Probe } from '../../../impl/protocol.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

/** The first command: the member's identity and initial configuration. The member responds with `ready`. */
export interface InitCommand {
  readonly type: 'init';
  readonly name: string;
  readonly life: number;
  readonly boot: number;
  /** All members, in plan order. */
  readonly roster: readonly string[];
  /** Whether the cluster starts already bootstrapped, as in the plan. */
  readonly hasFormed?: true | undefined;
  /** The members that this one may sample as peers. Defaults to all. */
  readonly neighbours?: readonly string[] | undefined;
  /**
   * Latencies that the member adds to outgoing datagrams. Undefined if there are none, or if the network applies them.
   */
  readonly baseLinks?: readonly BaseLink[] | undefined;
  /** The cap on all that the member sends to its peers. */
  readonly uplinkBitsPerSecond?: number | undefined;
  readonly channels: readonly PlannedChannel[];
  /** The member runs the new version of an upgrade, whose protocols may have settings that the plan lacks. */
  readonly isNewVersion?: boolean | undefined;
  readonly seed: string;
  /** A uint32 cluster id that separates the datagrams of concurrent runs on one machine. */
  readonly cluster: number;
  /** The hex key shared with each peer, for protocols that need authenticated links. */
  readonly keys: { readonly [peer: string]: string };
  /**
   * Set if the plan uses signing keys: the member's private key and, in `directory`, every member's public key, in hex.
   */
  readonly signing?:
    | { readonly privateKey: string; readonly directory: { readonly [member: string]: string } }
    | undefined;
  /** The journal file of this life. */
  readonly stateFile: string;
  /** Whether to restore the records from earlier boots of this life. */
  readonly restore: boolean;
  readonly host: string;
  /** The port for both UDP and TCP. If undefined, the member picks a free one. */
  readonly port?: number | undefined;
}

export interface PeerAddress {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export type ControllerCommand =
  | InitCommand
  /** The address of every member of the plan. */
  | { readonly type: 'peers'; readonly peers: readonly PeerAddress[] }
  /**
   * Boots the protocols. `originNs` and `originWallMs` are the run's start on the member's host
   * (process.hrtime.bigint(), Date.now()). `sinceNs` (default 0) is when the start was requested. Earlier datagrams and
   * connections are dropped, because the member was down.
   */
  | {
      readonly type: 'start';
      readonly originNs: string;
      readonly originWallMs: number;
      readonly sinceNs?: number | undefined;
      readonly seeds: readonly string[];
    }
  | {
      readonly type: 'operation';
      readonly id: number;
      readonly channel: string;
      readonly f: string;
      readonly value: Data;
    }
  /** Only for a real system's driver; see `Cluster.schedule`. `withdraw` takes back those that are not due yet. */
  | { readonly type: 'schedule'; readonly operations: readonly TimedOperation[] }
  | { readonly type: 'withdraw' }
  /** Only for the driver: the cluster has not formed in time. It responds with `failed` for the member at fault. */
  | { readonly type: 'start-timeout'; readonly afterMs: number }
  | { readonly type: 'probes'; readonly channel: string; readonly probes: readonly Probe[] }
  /**
   * The active faults from now on. `elsewhere` has the ids of those that are injected outside the member's process, as
   * by the kernel.
   */
  | { readonly type: 'faults'; readonly active: readonly PlannedFault[]; readonly elsewhere: readonly string[] }
  /** What lookups of seeds return from now on. */
  | { readonly type: 'discovery'; readonly discovery: Discovery }
  | { readonly type: 'leave' }
  | { readonly type: 'poll'; readonly round: number; readonly full: boolean; readonly scope?: PollScope | undefined }
  /** Flush and exit. The member also exits when stdin closes, but without a flush. */
  | { readonly type: 'stop' };

/** A reply or observation that a protocol produced while handling one event. */
export type StepReport =
  | { readonly type: 'reply'; readonly time: number; readonly id: number; readonly outcome: Outcome }
  | { readonly type: 'observe'; readonly time: number; readonly channel: string; readonly observation: Observation };

export type MemberReport =
  | { readonly type: 'ready'; readonly port: number }
  /** Before the run, a real system's member has first responded, or lists more members as alive than ever before. */
  | { readonly type: 'progress'; readonly alive: number }
  | { readonly type: 'up'; readonly time: number }
  /** The result of a real system's readiness probe: once after `up`, and on each change. */
  | { readonly type: 'readiness'; readonly time: number; readonly isReady: boolean }
  | ProcessReport
  | { readonly type: 'sent'; readonly id: number; readonly time: number }
  | { readonly type: 'unsent'; readonly id: number }
  | StepReport
  /**
   * The reports of event handlers that persisted something. `batch` counts from 1 within a life. If a process may have
   * died before sending its last batch, the next boot resends it, and the controller drops duplicates.
   */
  | { readonly type: 'batch'; readonly batch: number; readonly reports: readonly StepReport[] }
  | {
      readonly type: 'view';
      readonly time: number;
      readonly round: number;
      readonly channel: string;
      readonly digest: string;
      readonly view?: Data | undefined;
    }
  | { readonly type: 'traffic'; readonly line: TrafficLine }
  /**
   * How many messages, steps or clock readings each fault saw and affected at the member since the last such report.
   */
  | { readonly type: 'effects'; readonly counts: EffectCounts }
  /** A fatal error, after which the member exits. `portInUse` is its assigned port, if that is taken. */
  | {
      readonly type: 'failed';
      readonly reason: string;
      readonly portInUse?: number | undefined;
      /** The member's own code threw, and its process exits for that reason. */
      readonly hasThrown?: true | undefined;
      /** The cluster did not form in time. `members` are the first whose views are incomplete or unread. */
      readonly unformed?:
        | { readonly members: readonly string[]; readonly isAlone: boolean; readonly hasCompleteView: boolean }
        | undefined;
      /** How to fix it, if a cause is likely. */
      readonly hint?: string | undefined;
      /** The member's view was never read. `refusedPort` is where the last attempt was refused, if it was. */
      readonly unreadView?: { readonly refusedPort: number | undefined } | undefined;
    };

/** Derives the hex key of a pair; the order of the names does not matter. Only the controller knows `secret`. */
export function pairKey(secret: string, a: string, b: string): string {
  const pair = JSON.stringify([a, b].sort());
  return createHmac('sha256', secret).update(pair).digest('hex');
}
