/**
 * The cluster contract: a cluster runs members and injects faults. The test runner (harness/run/director.ts) owns the
 * plan and the history; a cluster only executes commands and reports events. It uses callbacks, not promises, so that
 * the simulator stays one synchronous loop.
 */

import type { Data, Observation, Outcome, Probe } from '../../impl/protocol.ts';
import type { EffectCounts } from '../../nemesis/contract/effects.ts';
import type { Version } from '../../nemesis/contract/nemesis.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type {
  AppliedLine,
  ClocksLine,
  ComparedKeys,
  HostsLine,
  InjectorLine,
  LatenessLine,
  ProcessState,
  TrafficLine,
  UsageLine,
} from './history.ts';
import type { Plan } from './plan.ts';
import type { Inspection } from './plans/idle.ts';
import type { Discovery } from './plans/seeds.ts';
import type { KernelCounters } from './recorded/counters.ts';

/** Events that a cluster reports to the test runner. Times are in ns since the start of the run. */
/**
 * `error`: a call of the adapter failed. `responsiveness`: reading the view has failed for `forMs`, or succeeds again.
 */
export type ProcessReport =
  | { readonly type: 'error'; readonly call: string; readonly error: string }
  | { readonly type: 'responsiveness'; readonly isResponding: boolean; readonly forMs: number }
  /** Sent just before the exit is reported. */
  | ({ readonly type: 'state' } & ProcessState);

export interface ClusterEvents {
  /**
   * The member's process has started its protocols. `life` changes when it loses its state; `boot` counts starts within
   * a life.
   */
  up(member: string, life: number, boot: number, time: number): void;
  /** The member's process has ended, on command (`expected`) or by itself, in which case `reason` says why. */
  down(member: string, life: number, time: number, expected: boolean, reason: string): void;
  /** Something outside the run restarted the process. The cluster now expects a call of `start`. */
  returned?(member: string): void;
  /**
   * The result of a real system's readiness probe: once after `up`, and on each change. It alone then decides
   * readiness.
   */
  probed?(member: string, isReady: boolean, time: number): void;
  /** Only for a real system. */
  process?(member: string, report: ProcessReport): void;
  /** An operation of `Cluster.schedule` was sent. Its reply comes later. */
  sent?(operation: number, time: number): void;
  /** An operation of `Cluster.schedule` will not be sent, because its member was told to exit or has exited. */
  unsent?(operation: number): void;
  reply(member: string, operation: number, outcome: Outcome, time: number): void;
  observe(member: string, life: number, channel: string, observation: Observation, time: number): void;
  view(
    member: string,
    life: number,
    round: number,
    channel: string,
    digest: string,
    view: Data | undefined,
    time: number,
  ): void;
  traffic(line: TrafficLine): void;
  /** Only real clusters report it. */
  usage?(line: UsageLine): void;
  /** A requested pause has taken effect. */
  paused(member: string, time: number): void;
  /** The controller's scheduling delay, or an unplanned stop of a member. Only real clusters report it. */
  lateness?(line: LatenessLine): void;
  /** Only clusters whose packets pass the kernel's queues report it. */
  injector?(line: InjectorLine): void;
  /** Only clusters that inject faults from outside their members report it. */
  applied?(line: AppliedLine): void;
  /** The offsets between the hosts' clocks. Never called if all members share one host. */
  clocks?(line: ClocksLine): void;
  hosts?(line: HostsLine): void;
  /** The harness itself failed. The run ends with exit code 70. */
  failed(error: Error): void;
}

export interface StartOptions {
  /** The members to join through. */
  readonly seeds: readonly string[];
  readonly version: Version;
  /** The members that were removed, or have not been added yet. */
  readonly absent?: ReadonlySet<string> | undefined;
  /** An address that another member gave up, to start at. */
  readonly address?: string | undefined;
  /** The ID of a fault for which `saveDirectory` was called. The member starts from that directory. */
  readonly restores?: string | undefined;
}

export interface Termination {
  readonly graceMs: number;
  /** The member next starts at another address. */
  readonly moves: boolean;
  /** The member will not return with its state, so a protocol leaves first. A real system decides for itself. */
  readonly isLeaving: boolean;
  /**
   * With `enforcesGrace`: cancels the grace period while hooks run before the signal. The returned function starts it
   * anew.
   */
  readonly suspendGrace?: () => () => void;
}

export interface TimedOperation {
  readonly id: number;
  /** When to send it, in ns. */
  readonly at: number;
  readonly channel: string;
  readonly f: string;
  readonly value: Data;
}

/** Returns a function that tells whether one of these members has logged the text by now. */
export type LogSearch = (members: readonly string[], text: string) => () => boolean;

/** How long a leaving protocol may send its last messages before its process is stopped. */
export const LEAVE_MS = 500;

/**
 * A running cluster. Every call takes effect as soon as possible, and none throws for a member that is down or paused.
 * The test runner tracks which members are down and must not send them operations.
 */
export interface Cluster {
  readonly kind: string;
  /** Returns the time since the start of the run, in ns. */
  now(): number;
  /**
   * Runs the callback at that time, or immediately if it has passed. Callbacks for the same time run in the order of
   * scheduling.
   */
  at(time: number, callback: () => void): void;
  /**
   * Starts a member, with its persisted state if `restore` is set, or a process outside the roster (non-members.ts).
   * Confirmed by `up`.
   */
  start(member: string, life: number, boot: number, restore: boolean, options?: StartOptions): void;
  /** Kills the member as SIGKILL does: it sends nothing more. Confirmed by `down`. */
  kill(member: string): void;
  /** Kills the member if it runs, and silences its host until the next `start`. Needs the capability `host-failure`. */
  failHost?(member: string): void;
  /** Terminates the member, which next starts at another address. Undefined if members have no addresses. */
  replace?(member: string): void;
  /**
   * Asks the member to shut down, as SIGTERM does. Confirmed by `down`. The test runner calls `kill` after the grace
   * period.
   */
  terminate(member: string, termination: Termination): void;
  /** The members' platform kills a terminating member after the grace period, so the test runner must not. */
  readonly enforcesGrace?: boolean | undefined;
  /**
   * Reports each change in the result of the platform's readiness probes for a member that is up. Returns false if it
   * has none.
   */
  watchProbes?(member: string, onChange: (isReady: boolean) => void): boolean;
  /** Stops the member after it has flushed its counters. Confirmed by `down`. */
  stop(member: string): void;
  /** Tells the protocols to leave gracefully. The member keeps running until `stop`. */
  leave(member: string): void;
  /** Confirmed by `paused` once the process has actually stopped running. */
  pause(member: string): void;
  resume(member: string): void;
  /** Replaces the active faults on links, clocks and member behaviour. Kills and pauses have their own methods. */
  setFaults(active: readonly PlannedFault[]): void;
  /** Saves a copy of the member's directory for a `stale` fault. Needs the capability `copies`. */
  saveDirectory?(member: string, fault: string): void;
  /** Sets what lookups of seeds return from now on, including those of members that start. */
  setDiscovery?(discovery: Discovery): void;
  invoke(member: string, operation: number, channel: string, f: string, value: Data): void;
  /**
   * Has the process that sends the requests invoke these at their times. Each is confirmed by `sent` or `unsent`, before
   * the member's `down` unless that process hangs. Undefined if requests come from this process.
   */
  readonly schedule?: ((member: string, operations: readonly TimedOperation[]) => void) | undefined;
  /** Sends availability probes, each answered by `reply`. Undefined if the cluster cannot. */
  probe?(member: string, channel: string, probes: readonly Probe[]): void;
  /**
   * Requests the view digest of every protocol and, if `full` is set, the views themselves. Without `scope`, a real
   * system's data is compared from the planned heal on.
   */
  poll(member: string, round: number, full: boolean, scope?: PollScope): void;
  /** Returns a search of what members log from now on. Needs the capability `logs`. */
  searchLogs?(): LogSearch;
  /** From now on, members only seem to exit when they are stopped; see `onKept`. Undefined if they cannot be kept. */
  keepMembers?(): void;
  /** Cancels all timers and ends the run, with the members kept and the active faults in place. */
  breakOff?(): void;
  /** Has a member report its resources. Returns false if it cannot: only Go programs in the simulator can. */
  inspect?(member: string, inspection: Inspection): boolean;
  /**
   * Runs until `finish` or `events.failed` is called, and always cleans up, even if it throws. The simulator runs
   * synchronously.
   */
  run(): void | Promise<void>;
  /** Ends the run, which makes `run` return. */
  finish(): void;
  /**
   * Returns how many messages, clock readings or writes each fault of `setFaults` saw and affected. Call it after
   * `run`.
   */
  effects(): EffectCounts;
  /** Resolves once the last `setFaults` has taken effect. Undefined if that is immediate. */
  settled?(): Promise<void>;
  /** Returns a member's address as the other members see it. Undefined if members have no addresses. */
  addressOf?(member: string): string;
}

/** The files of members that have exited; see host/member-files.ts. */
export interface EndedMemberFiles {
  keepState(): string | undefined;
  catchUp(): Promise<void>;
  remove(): void;
}

/** The members of a real system that still run after the last line of their history. */
export interface KeptCluster {
  readonly members: readonly string[];
  /** Returns the text of `diagnostics.txt`, masked. With `mayEnd`, that can end the members. Never rejects. */
  diagnose(members: readonly string[], mayEnd: boolean): Promise<string>;
  locate(): Promise<readonly (MemberPlace & Readonly<Record<'name' | 'address' | 'log', string>>)[]>;
  /** Kills the members, and removes the cluster. */
  end(): Promise<void>;
}

export interface MemberPlace {
  /** Such as `process 4711`. */
  readonly process: string;
  readonly directory: string;
  /** Opens a shell in the member's network. */
  readonly shellCommand: readonly string[];
}

export interface ClusterOptions {
  readonly plan: Plan;
  readonly events: ClusterEvents;
  /** The run's directory for the members' logs. If undefined, nothing is stored. */
  readonly directory: string | undefined;
  /** Takes over the teardown of a cluster that `keepMembers` has kept. */
  readonly onKept?: ((cluster: KeptCluster) => void) | undefined;
  /** Has the packets captured. It gets the path of their directory, followed by a line of remarks. */
  readonly onCapture?: ((note: string) => void) | undefined;
  /** Takes over the removal of the members' files when a real cluster closes. */
  readonly onMemberFiles?: ((files: EndedMemberFiles) => void) | undefined;
  /**
   * Receives the kernel's counters since time zero, once all members have stopped. Not called if they are unavailable.
   */
  readonly onCounters?: ((counters: KernelCounters) => void) | undefined;
  /** Ends a start that is under way, which then rejects with an InterruptedError. */
  readonly signal?: AbortSignal | undefined;
  /** Called whenever a member responds before time zero. */
  readonly onResponse?: (() => void) | undefined;
  /**
   * Path of a proxy socket through which local programs can reach members in another network (tcp-proxy.ts), if one is
   * needed.
   */
  readonly proxySocket?: string | undefined;
}

/** Sets up what must exist before time zero (processes, sockets). No protocol runs yet. */
export type OpenCluster = (options: ClusterOptions) => Cluster | Promise<Cluster>;

/**
 * The keys of a real system that a poll compares.
 * - `none`: the load keeps them apart.
 * - `auto`: the driver alternates between all keys and those that differed.
 * - Otherwise the poll is part of a comparison, and its digest has the form that `comparison-digest.ts` describes.
 */
export type PollScope = 'none' | 'auto' | ComparedKeys;
