/**
 * What claims and bounds know about a plan, and what exemptions know about a run. Part of the contract in protocol.ts.
 */
import type { MemberStatus } from './observation.ts';

/** What a fault does, in the worst case. A field is undefined if the fault has no such effect. */
export interface FaultEffect {
  /** The fraction of messages that are lost on its links, in (0, 1]. It is 1 for a partition. */
  readonly lossRate?: number | undefined;
  /** The mean number of consecutive losses. Undefined if losses are independent. */
  readonly lossBurst?: number | undefined;
  /** Added one-way latency. */
  readonly delayMs?: number | undefined;
  /** The fraction of messages that arrive twice. */
  readonly duplicateRate?: number | undefined;
  /** The longest time for which a running target neither sends nor receives. */
  readonly stallMs?: number | undefined;
  /** The largest error of a target's wall clock, in either direction. */
  readonly wallErrorMs?: number | undefined;
  /** |factor - 1| of the speed of a target's timers. */
  readonly timerDrift?: number | undefined;
  /** What happens to the targets' processes. `kill` includes graceful stops; `Conditions.absences` has the details. */
  readonly process?: 'kill' | 'leave' | 'pause' | 'add' | undefined;
  /** The targets' lookups of their seeds are wrong or slow. */
  readonly disturbsSeeds?: true | undefined;
  /** The operator step that is applied to the targets. */
  readonly operatorStep?: string | undefined;
  /** The targets deviate from the protocol. */
  readonly isByzantine?: true | undefined;
  /**
   * System calls fail: only on `sockets`, or also on `files`. Its loss or stall occurs only if members make these
   * calls.
   */
  readonly failsCalls?: 'sockets' | 'files' | undefined;
  /** Its loss is confined to single TCP connections. Datagrams and other connections are unaffected. */
  readonly connection?: 'reset' | 'silenced' | undefined;
  /** The only transport that it affects. Undefined if it affects both. */
  readonly transport?: 'tcp' | 'udp' | undefined;
  /** The only ports that it affects. Undefined if it affects all. */
  readonly ports?: readonly number[] | undefined;
  /** The server of `dependsOn` that it acts on. Its targets are the members that it affects that way. */
  readonly server?: string | undefined;
  /** It changes only how members notice other faults, and impairs nobody. */
  readonly isPassive?: true | undefined;
  /** The fault caps a resource. Its loss or stall occurs only if members reach the cap. */
  readonly limit?: { readonly resource: 'datagram-bytes' | 'queue-ms' | 'cpu' | 'disk'; readonly max: number };
}

/** The effect of one fault of a plan. */
export interface PlannedEffect extends FaultEffect {
  /** The fault's ID, for messages. */
  readonly fault: string;
  /** When the fault begins, since the start of the run. */
  readonly atMs: number;
  /** When it ends. */
  readonly untilMs: number;
  /** The members that it acts on. Empty for a fault on links. */
  readonly targets: readonly string[];
}

/** The load that one kind of operation puts on a protocol. */
export interface PlannedLoad {
  /** Peak operations in any one second. */
  readonly perSecond: number;
  /** Size of the largest value: UTF-8 for strings, JSON for everything else. */
  readonly valueBytes: number;
}

/** An interval in which a plan takes members down or pauses them. */
export interface Absence {
  /** The members' roster indexes. */
  readonly places: readonly number[];
  /** When they stop, since the start of the run. */
  readonly atMs: number;
  /** When the interval ends. */
  readonly untilMs: number;
  /** The members are restarted at the end, rather than resumed. */
  readonly restarts: boolean;
  /** The outage is permanent: the members never return. */
  readonly isForGood?: true | undefined;
  /** The members get SIGTERM and time to shut down. */
  readonly isGraceful?: true | undefined;
  /** With `isGraceful`: the time until SIGKILL. */
  readonly graceMs?: number | undefined;
  /** It began only when the members of the step before were ready. */
  readonly isGated?: true | undefined;
  /** The members' hosts fail too, and may lose what was not synced. */
  readonly isSilent?: true | undefined;
  /** The members return at new addresses. */
  readonly moves?: true | undefined;
  /** The role that the fault targeted, if any. */
  readonly role?: string | undefined;
}

/** A member that a fault adds. */
export interface AddedMember {
  /** Its unique name. */
  readonly name: string;
  /** Its roster index. */
  readonly place: number;
  /** The member that is removed in its favour. `place` is that of the first member in this line of succession. */
  readonly replaces?: { readonly name: string; readonly place: number } | undefined;
}

/** The facts about a plan's faults and load that claims and bounds depend on. Derived from the plan alone. */
export interface Conditions {
  /** Number of members. */
  readonly n: number;
  /** The members' names, by roster index. */
  readonly roster?: readonly string[] | undefined;
  /** Those of the `n` members that a fault adds. */
  readonly added?: readonly AddedMember[] | undefined;
  /** Members that are Byzantine at any time. */
  readonly byzantine: readonly string[];
  /** The planned Byzantine behaviours, sorted, by protocol. */
  readonly behaviours?: ReadonlyMap<string, readonly string[]>;
  /** Members that permanently lose their state: killed and never restarted, restarted without state, or left. */
  readonly livesLost: readonly string[];
  /**
   * For an interval of a real system's run: the subset of `livesLost` that has yet to rejoin and serve writes again.
   * Defaults to all of them. Count `unrecovered ?? livesLost` if the system restores a member's data before it serves
   * again.
   */
  readonly unrecovered?: readonly string[] | undefined;
  /** The subset of `livesLost` that may stay down until the end. Defaults to all of them. */
  readonly stayDown?: readonly string[] | undefined;
  /**
   * Roster indexes of members that are down or paused simultaneously: one list for each moment at which members stop.
   */
  readonly away?: readonly (readonly number[])[] | undefined;
  /** The intervals in which members are down or paused. */
  readonly absences?: readonly Absence[] | undefined;
  /** Members that never have seeds (`--discovery founder`), so that only others can find them. */
  readonly seedless?: readonly string[] | undefined;
  /** What each fault does, and how much. */
  readonly effects: readonly PlannedEffect[];
  /** The types of the plan's faults, sorted. Prefer `effects`: a type says nothing about a fault's size. */
  readonly kinds: readonly string[];
  /**
   * These conditions describe an interval that follows other faults, whose effects may persist, such as which member
   * has which role.
   */
  readonly isLater?: true | undefined;
  /** Roles that a member took over during this interval or soon after. Undefined if unknown. */
  readonly newRoles?: readonly string[] | undefined;
  /** Duration of the longest network fault. Undefined if unknown. */
  readonly longestLinkFaultMs?: number;
  /** Largest |factor - 1| of any planned timer drift. */
  readonly timerDrift: number;
  /** Largest wall clock error that skew and drift can add up to. */
  readonly wallErrorMs: number;
  /** Largest one-way latency of a healthy link, ms. */
  readonly linkLatencyMs: number;
  /** The part of `linkLatencyMs` that the plan adds, as with `--rtt`. Undefined if it adds none. */
  readonly addedLatencyMs?: number | undefined;
  /** Allowance for scheduling delay on a real host; 0 in `sim`. */
  readonly schedulingMs: number;
  /** UTF-8 length of the longest member name. */
  readonly nameBytes: number;
  /** For each kind of operation (`f`) in the plan, the load on the busiest protocol. */
  readonly load: ReadonlyMap<string, PlannedLoad>;
  /**
   * The neighbours that each member, in plan order, may sample; undefined for a full mesh. Only `sparse` protocols run
   * on an overlay.
   */
  readonly overlay?: Overlay | undefined;
  /** For a real system: the lines that it gets from the user's configuration file. Undefined without one. */
  readonly config?: readonly string[] | undefined;
}

/** Each member's neighbours. The graph is directed: a may be able to sample b but not vice versa. */
export type Overlay = ReadonlyMap<string, readonly string[]>;

/** A period in which one process of `observer` did not list `subject` as alive. */
export interface ObservedSuspicion {
  /** The member whose view it is. */
  readonly observer: string;
  /** The member that was suspected. */
  readonly subject: string;
  /** When the observer stopped listing it as alive. */
  readonly fromMs: number;
  /** When the subject was marked dead. Undefined if it was only suspected, or had left. */
  readonly deadAtMs: number | undefined;
  /** When it was listed as alive again, or the observer's process or the run ended. */
  readonly untilMs: number;
  /** The last status of the period. */
  readonly status: MemberStatus;
  /** The subject's process was up, if perhaps paused, when it was marked dead, or else when it was first suspected. */
  readonly wasUp: boolean;
}

/** One process of a member. */
export interface ObservedProcess {
  /** The member's name. */
  readonly member: string;
  /** Starts at 1, and grows with each restart without state. */
  readonly life: number;
  /** When it was up. */
  readonly fromMs: number;
  /** When it ended or was permanently isolated. Infinity if it ran until the end. */
  readonly untilMs: number;
  /** When it was told to leave or got SIGTERM, if it did. */
  readonly leftAtMs: number | undefined;
  /** When it reported a new incarnation of itself. */
  readonly renewedAtMs: readonly number[];
}

/** A client's attempt to change data. */
export interface ObservedWrite {
  /** The member that got the request. */
  readonly member: string;
  /** Empty if the workload has no keys. */
  readonly key: string;
  /** Whether it deletes the key. */
  readonly isDelete: boolean;
  /** When the request was sent. */
  readonly fromMs: number;
  /** When it completed. */
  readonly untilMs: number;
  /** `fail` if it certainly had no effect, and `info` if it is indeterminate. */
  readonly outcome: 'ok' | 'fail' | 'info';
  /** Why it did not succeed. */
  readonly error: string | undefined;
}

/** A member's report of who serves a shard: its first after a start, or a change. */
export interface ObservedOwner {
  /** The member that reported it. */
  readonly observer: string;
  /** The shard's key in the observation `owners`. */
  readonly shard: string;
  /** The member that serves the shard. */
  readonly owner: string;
  /** When it was reported. */
  readonly atMs: number;
}

/** A period in which one process of a member reported a role. */
export interface ObservedRole {
  /** The member's name. */
  readonly member: string;
  /** A key of the adapter's `memberRoles`. */
  readonly role: string;
  /** When it first reported the role. */
  readonly fromMs: number;
  /** When the period ended. Infinity if it never did. */
  readonly untilMs: number;
}

/** What a run's history shows. Times are ms since its start. */
export interface RunEvidence {
  /** When the run ended. */
  readonly endMs: number;
  /** When the final reads began. Real members are stopped between then and the end. */
  readonly finalAtMs: number;
  /** The size of the values that were stored before the run. */
  readonly preloadBytes: number;
  /** Returns the suspicions of the membership protocol, in the order in which they began. */
  suspicions(): readonly ObservedSuspicion[];
  /** Returns the members' processes, in the order in which they started. */
  processes(): readonly ObservedProcess[];
  /**
   * Returns the faults that began, in order and with their actual times. A kill lasts until its members are up again. A
   * limit that was never reached has no loss or stall.
   */
  faults(): readonly PlannedEffect[];
  /**
   * Returns the protocol's writes, in the order in which they began. Keys from before the run count as writes at time
   * 0.
   */
  writes(): readonly ObservedWrite[];
  /** Returns a real system's reports of shard owners, in order. */
  owners(): readonly ObservedOwner[];
  /** Returns the roles that a real system's members reported, in the order in which they began. */
  roles(): readonly ObservedRole[];
  /**
   * Returns the members that run at the end, in groups whose processes never got to know each other. The largest comes
   * first.
   */
  groups(): readonly (readonly string[])[];
  /** Returns the members of which a view still has a departed process at the end, with any status. */
  ghosts(): readonly string[];
}

/**
 * Members and an interval to which a claim does not apply, because of something that occurred in the run. What is still
 * checked depends on the property:
 * - Other members and other times: convergence, detection, accuracy, refutation, reinstatement, ghosts, graceful-leave,
 *   failover, service, and a map's lost-writes.
 * - The times at which no member is exempt: linearizability, log, estimate, and a system's lost-writes and stale-reads.
 * - Violations outside the exemption, although the property cannot pass: survival, needless-failover,
 *   join-before-serving, membership-legality, broadcast-safety, total-order, and a map's version-order and stale-reads.
 * - Violations before the first exemption: delivery, consensus-safety, and a system's phantom-values.
 * - Deadlines that were missed between faults and outside the exemption: consensus-termination.
 * - Nothing: all others.
 */
export interface Exemption {
  /** What occurred, and why the claim does not cover it. Results add the members and the interval. */
  readonly why: string;
  /** Defaults to all. A check that involves one of them, as observer or as subject, is exempt. */
  readonly members?: readonly string[] | undefined;
  /** When the exemption begins, since the start of the run. */
  readonly fromMs: number;
  /** Time bounds restart then. If it is undefined, the exemption never ends. */
  readonly untilMs?: number | undefined;
  /**
   * For a system's lost-writes and stale-reads: only the writes from `sinceMs` until its end may be lost, and with
   * `key` only those of that key. By default all writes may be lost that began before the cluster had recovered.
   */
  readonly writes?: { readonly sinceMs: number; readonly key?: string } | undefined;
}

/**
 * Liveness bounds that apply once all faults are healed. A missed bound makes the run invalid. Those of built-in
 * subjects are derived from settings and theory, never tuned, so that correct code exceeds any of them with probability
 * below 1e-9 per run.
 */
export interface Bounds {
  /** From the heal until all correct members have equal views. */
  readonly convergenceMs?: number;
  /** From a crash until every correct, connected member has declared the member dead. */
  readonly detectionMs?: number;
  /**
   * From when a live, reachable member is marked suspect or dead until the member that marked it sees the refutation.
   * It is also the bound of `accuracy`. Without it, a real system's `refutation` uses `convergenceMs`.
   */
  readonly refutationMs?: number;
  /**
   * From the broadcast, or from the heal if later, until delivery at every correct member. For an adapter, it defaults
   * to 10 s.
   */
  readonly deliveryMs?: number;
  /** From the crash of a shard's owner until every correct member sees a new owner. */
  readonly failoverMs?: number;
  /** From a crash until clients can write through every member that is up. */
  readonly serviceMs?: number;
  /**
   * From the end of any other fault, or a member's return, until clients can write everywhere. Defaults to `serviceMs`.
   */
  readonly backInServiceMs?: number;
}
