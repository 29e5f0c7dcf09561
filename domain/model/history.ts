/**
 * The history: append-only JSON lines. Times are ns since the start of the run, on the controller's monotonic clock.
 * The lines of one member are in order. Lines of different members are only roughly in order, because on real clusters
 * they reach the controller through pipes, so checkers must use `time`, not position.
 *
 * The first line is the environment header, the only line excluded from the history's hash. The last line is `end`; a
 * history without it is truncated.
 */

import type { Data, Observation } from '../../impl/protocol.ts';
import type { EffectCounts } from '../../nemesis/contract/effects.ts';
import type { LinkBlock } from '../../nemesis/contract/fault.ts';
import type { InjectorCounts } from '../../nemesis/contract/injector.ts';
import type { Resources } from './plans/idle.ts';
import type { SingleStep, StepLabel } from './plans/steps.ts';
import type { CheckpointResult } from './recorded/checkpoint.ts';
import type { FaultedConnection } from './recorded/connections.ts';
import type { DroppedMulticast } from './recorded/multicast.ts';

export const HISTORY_FORMAT = 'hearsay-history';
export const HISTORY_VERSION = 8;

export interface EnvironmentLine {
  readonly type: 'environment';
  readonly format: typeof HISTORY_FORMAT;
  readonly version: number;
  readonly cluster: string;
  readonly hearsay: string;
  /** The version that a real system prints. Undefined for protocols, or if the system prints none. */
  readonly product?: string | undefined;
  /** Label of this run among several of one command, such as `run 3`. Undefined for a single run. */
  readonly run?: string | undefined;
  readonly node: string;
  readonly platform: string;
  readonly machine: string;
  /** ISO 8601; wall clock of the controller. */
  readonly startedAt: string;
  /** The history has no `forget` observations, even if members removed entries from their views. */
  readonly omitsRemovals?: true | undefined;
}

/**
 * The invocation of a client operation. It completes as `ok`, `fail` (certainly no effect) or `info` (indeterminate).
 */
export interface InvokeLine {
  readonly type: 'invoke';
  /** When the request was sent. Latency is measured from here. */
  readonly time: number;
  /** Jepsen's process: it runs one operation at a time, and is retired after an `info`. */
  readonly process: number;
  readonly op: number;
  readonly member: string;
  readonly workload: string;
  readonly channel: string;
  readonly f: string;
  readonly value: Data;
  /** The planned time, in ns. Until `time`, the request waited in hearsay. */
  readonly planned: number;
  /** Set if the request went to this twin or clone of the member. */
  readonly copy?: string | undefined;
  /** The request is no part of the load. It tests whether the member serves again. */
  readonly isCheck?: true | undefined;
}
export interface CompletionLine {
  readonly type: 'ok' | 'fail' | 'info';
  readonly time: number;
  readonly process: number;
  readonly op: number;
  readonly member: string;
  readonly f: string;
  readonly value?: Data | undefined;
  readonly error?: string | undefined;
  /** As in the invocation. */
  readonly copy?: string | undefined;
}

/**
 * A protocol event that a member reported, such as a status change or a delivery; `kind` and its fields as in
 * impl/observation.ts.
 */
export type ObserveLine = {
  readonly type: 'observe';
  readonly time: number;
  readonly member: string;
  readonly life: number;
  readonly channel: string;
} & Observation;

export interface FaultLine {
  readonly type: 'fault';
  readonly time: number;
  readonly fault: string;
  readonly kind: string;
  readonly event: 'start' | 'end';
  /**
   * On the `start` of a fault that targets a role: the members that it resolved to. Empty if no member had the role.
   */
  readonly found?: readonly string[] | undefined;
  /** On the `start` of a step's fault: its members, or its links unless it has all. */
  readonly targets?: readonly string[] | undefined;
  readonly links?: readonly LinkBlock[] | undefined;
}

/** `timeout`: the step gave up. `abort`: something else ended the steps while it ran. Both have a `reason`. */
export interface StepLine extends Omit<StepLabel, 'text'> {
  readonly type: 'step';
  readonly time: number;
  readonly kind: SingleStep['type'];
  readonly event: 'start' | 'end' | 'timeout' | 'abort';
  readonly reason?: string | undefined;
  /** When members served clients again, if the history has no requests of this check. Only a migration sets it. */
  readonly servedAt?: number | undefined;
  readonly checkpoint?: CheckpointResult | undefined;
}

/**
 * A member's lifecycle event. `up`: its process has started its protocols. `crash`: killed, or died by itself. `stop`:
 * shut down after a leave or at the end of the run. `pause`, `resume`: the process was paused or resumed. `leave`: was
 * told to leave.
 * `terminate`: was sent SIGTERM; `stop` follows, or `crash` after the grace period. `ready`: a process that a
 * deployment started is ready. `unready`: such a process, or any in an attached cluster, is no longer ready; `ready`
 * follows if it recovers.
 */
export interface MemberLine {
  readonly type: 'member';
  readonly time: number;
  readonly member: string;
  readonly life: number;
  readonly event: 'up' | 'crash' | 'stop' | 'pause' | 'resume' | 'leave' | 'terminate' | 'ready' | 'unready';
  /** On `up`: how many times the process has started with this state, from 1. */
  readonly boot?: number | undefined;
  /** On `up` after a fault that moves the member or gives it a reused address: its new address. */
  readonly address?: string | undefined;
  /** On `up`: a deployment started the process, so `ready` should follow. */
  readonly isDeployed?: true | undefined;
  /** On `up`: set if the process runs the version of an upgrade. */
  readonly version?: 'new' | undefined;
  readonly reason?: string | undefined;
}

/** What hearsay sees of a real system's process, other than through the adapter. */
export interface ProcessState {
  /** The last lines of its output. */
  readonly log: readonly string[];
  /** The TCP ports on which it listens. Undefined if it has exited, or the backend cannot tell. */
  readonly ports?: readonly number[] | undefined;
}

/**
 * An event of a real system's process. Its first response and its exit are the member lines `up`, and `crash` or
 * `stop`.
 * - `start`: it was launched.
 * - `unresponsive`: it was up, and the adapter has failed to read its view from `since` on. `responsive`: it has
 *   succeeded again.
 * - `error`: a call of the adapter failed `count` times with this error, from `since` on. Errors that differ only in
 *   digits are folded.
 * - `state`: it exited by itself, or did not respond when the run ended.
 */
export type ProcessLine = {
  readonly type: 'process';
  readonly time: number;
  readonly member: string;
  readonly life: number;
} & (
  | { readonly event: 'start' | 'responsive' }
  | { readonly event: 'unresponsive'; readonly since: number }
  | {
      readonly event: 'error';
      readonly call: string;
      readonly error: string;
      readonly count: number;
      readonly since: number;
    }
  | ({ readonly event: 'state' } & ProcessState)
);

/**
 * An event of a foreign member, which belongs to another cluster. `view`: it responded to a poll, and `received`
 * messages from our members had reached it. `lists`: `member` first listed `subject`, and one of the two is foreign.
 */
export interface ForeignLine {
  readonly type: 'foreign';
  readonly time: number;
  readonly member: string;
  readonly event: 'up' | 'crash' | 'view' | 'lists';
  readonly address?: string | undefined;
  readonly reason?: string | undefined;
  readonly received?: number | undefined;
  readonly subject?: string | undefined;
}

/**
 * An event of a process outside the roster, other than a foreign member. `start`: it was launched. `up`: it responded.
 * `crash`: it exited by itself. `stop`: hearsay ended it.
 */
export interface NonMemberLine {
  readonly type: 'non-member';
  readonly time: number;
  readonly name: string;
  readonly event: 'start' | 'up' | 'crash' | 'stop';
  /** On `up`: where clients reach it. */
  readonly address?: string | undefined;
  readonly reason?: string | undefined;
}

export interface PhaseLine {
  readonly type: 'phase';
  readonly time: number;
  readonly phase: 'load' | 'heal' | 'final';
}

export type MessageCount = readonly [messages: number, bytes: number];
export type StreamCount = readonly [messages: number, segments: number];
/** `bytes` is the payload, and `wireBytes` includes the IP, UDP and TCP headers. */
export type PairCount = readonly [packets: number, bytes: number, wireBytes: number];

/** What a member sent to other members, by receiver. One that got nothing has no entry. */
export interface SentTo {
  /** In ns, if it is not the interval of the line. The pairs of a large real system are read every few seconds. */
  readonly interval?: readonly [since: number, until: number] | undefined;
  readonly members?: { readonly [member: string]: PairCount } | undefined;
  /** Takes the place of `members` in a cluster that has too many pairs to store. */
  readonly regions?: { readonly [region: string]: PairCount } | undefined;
}

/** A member's traffic since its previous traffic line. Written about once a second and when its process stops. */
export interface TrafficLine {
  readonly type: 'traffic';
  readonly time: number;
  readonly member: string;
  readonly life: number;
  /** Start of the interval, ns. */
  readonly since: number;
  /** By `channel.kind`. Bytes are those of the encoded datagrams or stream payloads. */
  readonly sent: { readonly [kind: string]: MessageCount };
  readonly received: { readonly [kind: string]: MessageCount };
  /** Those of `sent` and `received` that went over TCP. Undefined if none did, and for real systems. */
  readonly streamed?: Readonly<Record<'sent' | 'received', { readonly [kind: string]: StreamCount }>> | undefined;
  /** How many of a real system's UDP packets were IP fragments other than a datagram's first. Undefined if none was. */
  readonly fragments?: Readonly<Record<'sent' | 'received', number>> | undefined;
  /** Undefined where traffic is not counted by pair, and on the lines between two such counts. */
  readonly sentTo?: SentTo | undefined;
  /** On a member's first line, while the cluster bootstraps: the time and size of its first messages, in order. */
  readonly firstSends?: readonly (readonly [time: number, bytes: number])[] | undefined;
  /**
   * Messages dropped on arrival or before sending, by reason: malformed, foreign, corrupted, oversized, to-itself, ...
   */
  readonly dropped: { readonly [reason: string]: number };
  /** The longest time that a message needed to leave the member's uplink. Undefined where the kernel caps it. */
  readonly uplinkWaitMs?: number | undefined;
  /** How far the member's wall clock was ahead of the controller's at `time`. */
  readonly wallAheadMs: number;
  /** Time that passed on the member's own monotonic clock during the interval. */
  readonly monotonicMs: number;
  /** How long the process was runnable but waiting for a CPU during the interval. Only for real members. */
  readonly lateMs?: number | undefined;
  /**
   * For real systems: the CPU wait of the member's program (of its longest-waiting thread), where available. `lateMs`
   * then refers to the driver.
   */
  readonly programLateMs?: number | undefined;
  readonly blocked?: Blocking | undefined;
}

/**
 * How long the controller could not run. Written about once a second. With `member`: something other than the plan had
 * stopped that member's process for this interval.
 */
export interface LatenessLine {
  readonly type: 'lateness';
  readonly time: number;
  /** Start of the interval, ns. */
  readonly since: number;
  readonly lateMs: number;
  readonly member?: string | undefined;
  /** How far the host's wall clock jumped in the interval. Negative means back. Undefined if it did not. */
  readonly wallStepMs?: number | undefined;
  /** Undefined outside Linux, and if the members run on another host. */
  readonly cpu?: HostCpu | undefined;
}

/** How punctual the injector of packet faults and network delays was. Written about once a second, if it had packets. */
export interface InjectorLine extends InjectorCounts {
  readonly type: 'injector';
  readonly time: number;
  /** Start of the interval, ns. */
  readonly since: number;
  /** The member in whose network namespace it works, or the hub that routes between all. */
  readonly namespace: string;
}

/**
 * An injector has confirmed the start or end of a fault, which a `fault` line only requests. The change took effect
 * between `since` and `time`.
 */
export interface AppliedLine {
  readonly type: 'applied';
  readonly time: number;
  /** When the change was requested, ns. */
  readonly since: number;
  readonly fault: string;
  readonly event: FaultLine['event'];
  /** `pending`: the change is overdue, and not yet confirmed. `skipped`: the fault was over before it could start. */
  readonly status?: 'pending' | 'skipped' | undefined;
}

/** The use of the controller's host in an interval. */
export interface HostCpu {
  readonly cores: number;
  /** The CPU time of all processes and of the kernel, and the time that a hypervisor took. */
  readonly busyMs: number;
  /** How long the controller waited for a CPU. */
  readonly queuedMs: number;
}

/** A host's monotonic clock compared with the controller's, ms. */
export interface HostClock {
  readonly host: string;
  /** Members that run on the host. */
  readonly members: readonly string[];
  /** The estimated error of the timestamps of the host's members. Positive means too late. */
  readonly errorMs: number;
  /** The uncertainty of `errorMs` in either direction: half of the shortest round trip. */
  readonly uncertaintyMs: number;
}

/**
 * The clock offsets of the hosts, if members run on several. Written at the start and at the end of the run. At the
 * start `errorMs` is 0, because all times are converted with the offset measured then.
 */
export interface ClocksLine {
  readonly type: 'clocks';
  readonly time: number;
  readonly hosts: readonly HostClock[];
}

/**
 * How many messages (or clock readings, processes, writes) each fault saw and affected over the whole run: the evidence
 * that it had an effect (effects.ts). Written once.
 */
export interface EffectsLine {
  readonly type: 'effects';
  readonly time: number;
  readonly counts: EffectCounts;
}

/**
 * A member's response to a view poll. Only the last round has full views, and in a pre-formed cluster each distinct
 * view only once.
 */
export interface ViewLine {
  readonly type: 'view';
  readonly time: number;
  readonly member: string;
  readonly life: number;
  readonly round: number;
  readonly channel: string;
  /** Hash of the view in canonical form. */
  readonly digest: string;
  readonly view?: Data | undefined;
}

/** A round of polls in which steps compared the members, and all responded. It lasted from `since` to `time`. */
export interface ComparisonLine extends ComparedKeys {
  readonly type: 'comparison';
  readonly time: number;
  readonly since: number;
  readonly channel: string;
  /** Empty if they agreed. */
  readonly differs: readonly ('views' | 'data')[];
  /** No member could read any of the keys. */
  readonly isUnread?: true | undefined;
}

/** The data of a real system that a comparison covers. */
export interface ComparedKeys {
  /** `sample`: a few of those that differed when they were last read, or were written last. */
  readonly keys: 'sample' | 'all';
  /** Writes that began after this time, in ns, are left out. */
  readonly asOf: number;
}

/**
 * A streak of availability probes of one key at one member that were all served, or all failed. Written when the streak
 * has ended.
 */
export interface ProbesLine {
  readonly type: 'probes';
  readonly time: number;
  readonly member: string;
  readonly channel: string;
  readonly f: 'read' | 'write';
  /** The number of the probed key. */
  readonly key: number;
  readonly served: boolean;
  /**
   * If served: the first and the last answer. If not: when the first probe was sent, and when the last ended. In ns.
   */
  readonly from: number;
  readonly until: number;
  /** If served: the longest time between two answers, in ns. */
  readonly gap: number;
}

/** The start of the final probes of one kind of request through one member, or the result of one. */
export interface FinalProbeLine {
  readonly type: 'final-probe';
  readonly time: number;
  readonly member: string;
  readonly channel: string;
  readonly workload: string;
  readonly f: string;
  /** `refused` is a definite failure or a prompt error. After `down`, the member gets no more probes. */
  readonly event: 'start' | 'ok' | 'refused' | 'timeout' | 'down';
}

/** What a Go process in the simulator holds: before the first fault and operation, or after the final read. */
export interface ResourcesLine extends Resources {
  readonly type: 'resources';
  readonly time: number;
  readonly member: string;
}

/** A custom adapter kept the driver from its other work for `ms` between two times. That is no part of `lateMs`. */
export interface Blocking {
  readonly since: number;
  readonly until: number;
  readonly ms: number;
  /** By how much its waits delayed the driver's timers. Many short calls hardly do. */
  readonly lagMs: number;
  /** The function that took most of it, if known. */
  readonly call?: string | undefined;
}

/** What a member's process tree or container uses, measured from outside. What cannot be measured is undefined. */
export interface Usage {
  /** CPU time since the process started, in user and kernel mode, including that of children that have exited. */
  readonly cpuMs?: number | undefined;
  /** `cpuMs` lacks some time of children that no process of the member waited for. */
  readonly missesCpu?: true | undefined;
  /** Undefined in older histories, which counted shared memory and descriptors in each process. */
  readonly processes?: number | undefined;
  /** The resident memory of all processes, with each page counted once or, for a container, its working set. */
  readonly memoryBytes?: number | undefined;
  /** Open file descriptors, including sockets. An inherited one counts once. */
  readonly openFiles?: number | undefined;
  /** The space that the member's files take up, without the output that hearsay stores as its log. */
  readonly diskBytes?: number | undefined;
}

/** Written about once a second for each running member of a real cluster. `time` is when the values were read. */
export interface UsageLine extends Usage {
  readonly type: 'usage';
  readonly time: number;
  readonly member: string;
  readonly life: number;
  readonly boot: number;
}

/** What the members' network stacks did. Written once, at the end, if hearsay created their namespaces. */
export interface HostsLine extends HostsReport {
  readonly type: 'hosts';
  readonly time: number;
}

export interface HostsReport {
  /** TCP's congestion control. Undefined if it could not be read. */
  readonly congestionControl?: string | undefined;
  /** Counted from the first launch of a real system. Undefined if there was none. */
  readonly droppedMulticast?: DroppedMulticast | undefined;
  /** The connections that TCP faults chose. */
  readonly connections?: readonly FaultedConnection[] | undefined;
  /** How often the kernel refused an ARP entry while a real system ran in containers. Undefined if it never did. */
  readonly neighbourTableFulls?: number | undefined;
}

export interface EndLine {
  readonly type: 'end';
  readonly time: number;
  readonly outcome: 'completed' | 'interrupted';
}

export type HistoryLine =
  | EnvironmentLine
  | InvokeLine
  | CompletionLine
  | ObserveLine
  | FaultLine
  | MemberLine
  | StepLine
  | ProcessLine
  | ForeignLine
  | NonMemberLine
  | PhaseLine
  | TrafficLine
  | EffectsLine
  | LatenessLine
  | InjectorLine
  | AppliedLine
  | ClocksLine
  | HostsLine
  | ViewLine
  | ComparisonLine
  | ProbesLine
  | FinalProbeLine
  | ResourcesLine
  | UsageLine
  | EndLine;

export type LineType = HistoryLine['type'];

/** The error of an operation that timed out. */
export const TIMEOUT_ERROR = 'no answer in time';
/** The error of an operation that was never sent because its member was down. */
export const MEMBER_DOWN = 'member is down';
/** The error of an operation that was not sent, such as a commit before any poll. */
export const NOTHING_TO_REQUEST = 'there was nothing to ask for yet';

/** Receives lines in order. */
export type HistorySink = (line: HistoryLine) => void;

export const MAX_LINES_PER_SECOND = 1000;

/**
 * Returns the interval between one member's traffic or view lines: a second, but more in a large cluster, to keep the
 * history manageable.
 */
export function secondsBetweenLines(members: number): number {
  return Math.ceil(members / MAX_LINES_PER_SECOND);
}
