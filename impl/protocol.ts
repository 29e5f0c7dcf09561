/**
 * The contract between a protocol and its host. A protocol is a pure state machine: it receives events, and all its effects go through a
 * context. It has no clock, socket or randomness of its own, so the same code runs in virtual time, as a process and in a container.
 */

/** A random stream, derived from the run's seed and a name. */
export interface Random {
  /** Uniform in [0, 1), 32 bits of resolution. */
  next(): number;
  /** Uniform integer in [0, bound). `bound` is at least 1. */
  int(bound: number): number;
  /** Up to `count` distinct items in random order; does not change `items`. */
  sample<T>(items: readonly T[], count: number): T[];
  /** Shuffles in place and returns the same array. */
  shuffle<T>(items: T[]): T[];
}

/** Plain data, as allowed in messages, persisted records, timers and history lines. */
export type Data = null | boolean | number | string | readonly Data[] | { readonly [key: string]: Data | undefined };

/** A member's state in the Akka Cluster membership life cycle. */
export type LifecycleStatus = 'joining' | 'weakly-up' | 'up' | 'leaving' | 'exiting' | 'down' | 'removed';

/** A member's status in a membership protocol's view (SWIM, section 4). */
export type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left';

/** What a member saw or did, for the checkers. Written to the history before any datagram of the same step is sent. */
export type Observation =
  /**
   * The observer's view of `subject` changed. `by` is the member that suspected it or declared it dead, if known. Lives start at 1; a
   * `subjectLife` of 0 means that the observer reports neither lives nor incarnations.
   */
  | {
      readonly kind: 'status';
      readonly subject: string;
      readonly subjectLife: number;
      readonly status: MemberStatus;
      readonly incarnation: number;
      readonly by?: string | undefined;
    }
  /** A view entry restored unchanged from the life's records, after a restart with state. Shows in the history that the new boot has it. */
  | {
      readonly kind: 'recall';
      readonly subject: string;
      readonly subjectLife: number;
      readonly status: MemberStatus;
      readonly incarnation: number;
    }
  /** The observer removed its entry of `subject`, as it must after `retentionMs`. A later `status` lists the member again. */
  | { readonly kind: 'forget'; readonly subject: string }
  /**
   * An entry of the observer's view appeared, changed or was removed. For views that have addresses, or several entries for one member;
   * report all entries, including the observer's own, and no `forget`. `id` is what the view is keyed by, such as a name with a generation.
   * `subject` is the member that the entry is or was about, if any. `address` is where the observer would contact it; in its own entry,
   * the address that it advertises. `host`: in its own entry, the address at which hearsay runs it.
   */
  | {
      readonly kind: 'entry';
      readonly id: string;
      readonly subject?: string | undefined;
      readonly status: MemberStatus | 'removed';
      readonly address?: string | undefined;
      readonly host?: string | undefined;
    }
  /**
   * The lifecycle status of `subject` changed in the observer's view. `made`: the observer made the change itself; otherwise it learned it
   * by gossip, possibly as several changes in one. `converged`: it made the change as the leader, on convergence.
   */
  | {
      readonly kind: 'lifecycle';
      readonly subject: string;
      readonly subjectLife: number;
      readonly incarnation: number;
      readonly status: LifecycleStatus;
      readonly made?: true | undefined;
      readonly converged?: true | undefined;
    }
  /** The member raised its incarnation to refute an update about itself. */
  | { readonly kind: 'refute'; readonly incarnation: number; readonly against: 'suspect' | 'dead' | 'left' }
  /**
   * A versioned map accepted a version of a key. `version` orders by hybrid logical time, then writer, and is unique
   * per write. `operation`: set only where the member applies a client's own write.
   */
  | {
      readonly kind: 'apply';
      readonly key: string;
      readonly version: string;
      readonly deleted?: true | undefined;
      readonly operation?: number | undefined;
    }
  /** In the observer's view, `owner` now serves the shard `part`. A shard's name never changes. */
  | { readonly kind: 'owner'; readonly part: string; readonly owner: string }
  /** From now on the observer has these of its protocol's `memberRoles`, and no others. */
  | { readonly kind: 'roles'; readonly roles: readonly string[] }
  /**
   * Whether the member can serve clients, as the system itself reports. Written on each change, and about once a second otherwise.
   * `answers`: the number of polls since the previous such observation, including this one. All but the last had the previous result.
   */
  | { readonly kind: 'serves'; readonly serves: boolean; readonly answers: number }
  /**
   * An operator action was performed on `subject`, for the planned fault with the id `fault`. `refused`: why it did not take effect.
   * `response`: how the system responded to such an action, if it did. `aborted`: it was stopped after the planned number of commands.
   */
  | {
      readonly kind: 'operator';
      readonly fault: string;
      readonly subject: string;
      readonly refused?: string | undefined;
      readonly response?: 'accepted' | 'rejected' | undefined;
      readonly aborted?: true | undefined;
    }
  /** A real system or its adapter rejected the member's planned leave, or its join after a start without state. */
  | { readonly kind: 'refusal'; readonly action: 'leave' | 'join'; readonly error: string }
  /** The shared state was filled with `stored` of the plan's preloaded keys. `refused`: why there are not more. */
  | { readonly kind: 'preload'; readonly stored: number; readonly refused?: string | undefined }
  /** A broadcast was accepted at its origin, as instance `sequence` of this origin's life. */
  | { readonly kind: 'broadcast'; readonly operation: number; readonly sequence: number }
  /** A broadcast was delivered to the member's application. */
  | {
      readonly kind: 'deliver';
      readonly origin: string;
      readonly originLife: number;
      readonly sequence: number;
      readonly value: Data;
    }
  /** In the final read of the workload `kafka`, a poll of the log `key` from the offset `from` returned these messages. */
  | {
      readonly kind: 'poll';
      readonly key: string;
      readonly from: number;
      readonly messages: readonly (readonly [offset: number, message: Data])[];
    }
  /** Consensus: a client's proposal was accepted for this instance, durably. */
  | { readonly kind: 'propose'; readonly operation: number; readonly instance: number }
  /** Consensus: the member irrevocably decided an instance. This happens once per life, restarts with state included. */
  | { readonly kind: 'decide'; readonly instance: number; readonly value: Data }
  /**
   * Adaptive push-pull: the member changed how much it gossips. Has the probabilities of a push and of a pull per round, the fanout, and
   * the usefulness of its recent exchanges, which caused the change.
   */
  | {
      readonly kind: 'adapt';
      readonly pushProbability: number;
      readonly pullProbability: number;
      readonly fanout: number;
      readonly usefulness: number;
    }
  /** Aggregation: the member joined an epoch with this input. `part`: its counting mass, from which the cluster size is estimated. */
  | { readonly kind: 'epoch'; readonly epoch: number; readonly input: number; readonly part: number }
  /**
   * Aggregation: the member applied its side of an exchange and added this much to its mass: value, weight and counting mass (`part`,
   * summed over its instances). The two sides of an exchange add opposite amounts.
   */
  | {
      readonly kind: 'transfer';
      readonly epoch: number;
      readonly initiator: string;
      readonly initiatorLife: number;
      readonly responder: string;
      readonly exchange: number;
      readonly value: number;
      readonly weight: number;
      readonly part: number;
    }
  /**
   * Aggregation: the member ended an epoch with this mass (`part` is the counting mass) and these estimates. `cycles`: how many it took
   * part in. `pending`: exchanges that it started and whose outcome is unknown.
   */
  | {
      readonly kind: 'estimate';
      readonly epoch: number;
      readonly cycles: number;
      readonly pending: number;
      readonly value: number;
      readonly weight: number;
      readonly part: number;
      readonly average: number;
      readonly sum: number | null;
      readonly count: number | null;
      readonly max: number;
      readonly min: number;
    };

/** The result of a client operation, as in Jepsen: `ok`, `fail` (definitely no effect) or `info` (indeterminate). */
export type Outcome =
  | { readonly type: 'ok'; readonly value?: Data | undefined }
  /** `nothingToDo`: the operation was a no-op, such as deleting a missing key. It has no client impact. */
  | { readonly type: 'fail'; readonly error: string; readonly nothingToDo?: true }
  | { readonly type: 'info'; readonly error: string };

/** The inputs of a protocol's state machine. */
export type ProtocolEvent<Message> =
  /**
   * The first event of each boot. `restored` has this life's records in write order, and is undefined for a new life. `seeds` are the
   * members to join through; it may be empty, and never includes this member.
   */
  | { readonly type: 'start'; readonly restored: readonly Data[] | undefined; readonly seeds: readonly string[] }
  /** `from` and `fromLife` are the sender's, as its frame states them (authentic where `authenticated` is set). */
  | { readonly type: 'message'; readonly from: string; readonly fromLife: number; readonly message: Message }
  /** A timer set earlier in this boot fired. Timers cannot be cancelled: the data must show when one is stale. */
  | { readonly type: 'timer'; readonly timer: Data }
  /** A client operation. Respond with `ctx.reply(id, ...)`, now or later, at most once. */
  | { readonly type: 'operation'; readonly id: number; readonly f: string; readonly value: Data }
  /** The member's membership protocol reports that another member may be contacted, or no longer. */
  | { readonly type: 'membership'; readonly member: string; readonly life: number; readonly up: boolean }
  /** The member is about to leave permanently and should notify the others. The process ends shortly afterwards. */
  | { readonly type: 'leave' };

/** The peers that a protocol may contact: supplied by the membership protocol if one runs, otherwise the rest of the roster. */
export interface Peers {
  /** Number of peers, excluding self. */
  readonly count: number;
  /** Up to `count` distinct peers, uniformly at random, excluding self and `except`. */
  sample(count: number, except?: string): string[];
  has(name: string): boolean;
}

/** The result of a lookup of seeds, which may be empty or outdated. `pending`: there is no response yet, so ask again later. */
export type SeedAnswer = readonly string[] | 'failed' | 'pending';

/** A protocol's interface to its host. All effects of one event are applied together, in call order. */
export interface Context<Message, Settings = unknown> {
  readonly self: string;
  readonly life: number;
  /** All members of the plan, including self, in plan order. It is static: use it for quorums, never for liveness. */
  readonly roster: readonly string[];
  readonly settings: Settings;
  /** All members already know each other at the start, each in its first life. Set only for protocols with `startsFormed`. */
  readonly hasFormed?: true | undefined;
  readonly random: Random;
  readonly peers: Peers;
  /** The member's wall clock, in ms since the epoch. May be skewed, jump and drift. */
  now(): number;
  /** The member's monotonic clock, in ms. Use it for durations. */
  monotonic(): number;
  /** Sends one datagram, which is delivered at most once. The message must not be mutated afterwards. */
  send(to: string, message: Message): void;
  /** Sends over a reliable, ordered stream, for messages too large for a datagram. Lost if the peer is partitioned or down. */
  stream(to: string, message: Message): void;
  /** Fires a `timer` event with this data after `delayMs` of the member's monotonic time. */
  setTimer(delayMs: number, timer: Data): void;
  /** Present if the plan has a key directory, as it does for protocols with the `signed` setting. */
  readonly signer?: Signer | undefined;
  /**
   * Makes a record durable before any datagram of this step is sent; a restart with state gets it back. While the disk is full, the replies
   * and observations of this and later steps are delayed, and their messages are lost.
   */
  persist(record: Data): void;
  reply(operation: number, outcome: Outcome): void;
  emit(observation: Observation): void;
  /** Membership protocols only: notifies this member's other protocols whether `member` may be contacted. */
  announce(member: string, life: number, up: boolean): void;
  /** Looks up the seeds again, without blocking. The answer can differ from the start event's. Every cluster provides this. */
  lookUpSeeds?(): SeedAnswer;
  /** Reports that one of the protocol's `sometimes` conditions was reached. Only searches count this; it is not in the history. */
  reach(condition: string): void;
}

/** One setting of a protocol, with its unit and the source of its default. */
export interface Setting<T> {
  readonly default: T;
  /**
   * The value in the quick profile (shortened timings). The default plan uses it, so that 30 s suffice to detect crashes and merge
   * partitions.
   */
  readonly quick?: T;
  /** `ms`, `members`, `messages`, `rounds`, `probability`, `entries`, ... */
  readonly unit: string;
  readonly doc: string;
  /** A paper and section, a system and version, or `own` if there is no external source. */
  readonly source: string;
  /** For numbers: the sensible range. */
  readonly min?: number;
  readonly max?: number;
  readonly integer?: boolean;
  /** For enumerations: every allowed value. */
  readonly values?: readonly T[];
  /** The setting was added after some plans were stored. Plans that omit it get the default. */
  readonly isLater?: true;
  /** The setting only shapes the cluster when it is formed, so an upgrade cannot change it. */
  readonly isFixed?: true;
  /** Values for a search to try, for numbers that default to 0 and so cannot be scaled. */
  readonly alternatives?: readonly T[];
  /** Which trials of a search may vary it. By default all. */
  readonly variedIn?: 'none' | 'deployments';
}

/** By setting, why it has no effect, such as `downing is off`. Undefined if it has one. */
export type IgnoredSettings = { readonly [key: string]: string | undefined };

/** What else decides whether a setting can affect a run. */
export interface SettingContext {
  /** Number of members. */
  readonly n: number;
  /** If the members were already running: the settings that they reported, as text. */
  readonly attached?: { readonly [name: string]: string } | undefined;
}

export type SettingsSpec<S> = { readonly [K in keyof S]: Setting<S[K]> };

/** The load that one kind of operation puts on a protocol. */
export interface PlannedLoad {
  /** Peak operations in any one second. */
  readonly perSecond: number;
  /** Size of the largest value: UTF-8 for strings, JSON for everything else. */
  readonly valueBytes: number;
}

/** An interval in which a plan takes members down or pauses them. `places` are their roster indexes. */
export interface Absence {
  readonly places: readonly number[];
  readonly atMs: number;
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
  /** The role that the fault targeted, if any. */
  readonly role?: string | undefined;
}

/** A member that a fault adds. `place` is its roster index. */
export interface AddedMember {
  readonly name: string;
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
  /** The subset of `livesLost` that may stay down until the end. Defaults to all of them. */
  readonly stayDown?: readonly string[] | undefined;
  /** Roster indexes of members that are down or paused simultaneously: one list for each moment at which members stop. */
  readonly away?: readonly (readonly number[])[] | undefined;
  /** The intervals in which members are down or paused. */
  readonly absences?: readonly Absence[] | undefined;
  /** Members that never have seeds (`--discovery founder`), so that only others can find them. */
  readonly seedless?: readonly string[] | undefined;
  /** Kinds of faults in the plan, sorted. */
  readonly kinds: readonly string[];
  /** These conditions describe an interval that follows other faults, whose effects may persist, such as which member has which role. */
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
  /** Allowance for scheduling delay on a real host; 0 in `sim`. */
  readonly schedulingMs: number;
  /** UTF-8 length of the longest member name. */
  readonly nameBytes: number;
  /** For each kind of operation (`f`) in the plan, the load on the busiest protocol. */
  readonly load: ReadonlyMap<string, PlannedLoad>;
  /** The neighbours that each member, in plan order, may sample; undefined for a full mesh. Only `sparse` protocols run on an overlay. */
  readonly overlay?: Overlay | undefined;
  /** For a real system: the lines that it gets from the user's configuration file. Undefined without one. */
  readonly config?: readonly string[] | undefined;
}

/** Each member's neighbours. The graph is directed: a may be able to sample b but not vice versa. */
export type Overlay = ReadonlyMap<string, readonly string[]>;

/**
 * Liveness bounds that apply once all faults are healed. Correct code exceeds any of them with probability below 1e-9 per run. They are
 * derived from settings and theory, never tuned.
 */
export interface Bounds {
  /** From the heal until all correct members have equal views. */
  readonly convergenceMs?: number;
  /** From a crash until every correct, connected member has declared the member dead. */
  readonly detectionMs?: number;
  /** From when a live, reachable member is marked suspect or dead until the member that marked it sees the refutation. */
  readonly refutationMs?: number;
  /** From the broadcast, or from the heal if later, until delivery at every correct member. */
  readonly deliveryMs?: number;
  /** From the crash of a shard's owner until every correct member sees a new owner. */
  readonly failoverMs?: number;
  /** From a crash until clients can write through every member that is up. */
  readonly serviceMs?: number;
  /** From the end of any other fault, or a member's return, until clients can write everywhere. Defaults to `serviceMs`. */
  readonly backInServiceMs?: number;
}

/** A view's entry of a member that is gone, or of an old incarnation. */
export interface DepartedEntry {
  readonly status: MemberStatus;
  /** The last operator step that was applied to the member while it was down, such as `forget`. */
  readonly step?: string | undefined;
  /** The member left gracefully, and a process that still runs marked it `left`. The entry may have another status, if it is stale. */
  readonly hasLeft?: boolean | undefined;
}

/** What a protocol guarantees about one property. */
export interface Claim<Settings = unknown> {
  /** Name of the property, as in `hearsay list`. */
  readonly property: string;
  readonly strength: 'guaranteed' | 'probable' | 'none';
  /** For probable claims: the expected violation rate per checked item (such as the residue), in [0, 1]. */
  readonly rate?: (settings: Settings, conditions: Conditions) => number;
  /** Shown to users: what is guaranteed, and under which faults. */
  readonly statement: string;
  readonly source: string;
  /**
   * Returns why a plan is outside the claim's fault model, or undefined if it is inside. If it is outside, this is called again for each
   * interval of the run with the faults active then, and the claim is checked in the intervals that are inside.
   */
  readonly beyond?: (settings: Settings, conditions: Conditions) => string | undefined;
  /** Leaving the fault model has lasting effects, so the claim is not checked afterwards either. */
  readonly staysBeyond?: true;
  /**
   * An exemption that only the run reveals: the claim does not apply to a member whose exit reason, as the cluster reports it, matches the
   * pattern `said`. `why` is the explanation shown to users.
   */
  readonly except?: { readonly said: RegExp; readonly why: string };
}

/** A message that a Byzantine member sends, and its recipient. */
export interface OutgoingMessage<Message> {
  readonly to: string;
  readonly message: Message;
  /** Send over a stream instead of as a datagram. */
  readonly stream?: boolean | undefined;
}

/** @public The released name of `OutgoingMessage`. */
export type Told<Message> = OutgoingMessage<Message>;

/** What a Byzantine behaviour can use. It knows what its protocol knows, and can sign only as itself. */
export interface BehaviourContext<Settings = unknown> {
  readonly self: string;
  readonly life: number;
  readonly roster: readonly string[];
  readonly settings: Settings;
  readonly random: Random;
  readonly signer: Signer | undefined;
  /** The member's monotonic clock, ms. */
  monotonic(): number;
}

/**
 * A running Byzantine behaviour, which intercepts the messages of an unmodified protocol. Everything it sends must pass `decode`, because
 * other messages would have no effect.
 */
export interface ActiveBehaviour<Message> {
  /** Send hook: returns the messages to send in place of one that the protocol sends. */
  tell(to: string, message: Message, stream: boolean): readonly OutgoingMessage<Message>[];
  /** Receive hook: observes each incoming message before the protocol does. */
  readonly hear?: (from: string, fromLife: number, message: Message) => void;
  /** Interval at which the timer hook `act` is called to generate unsolicited messages. */
  readonly everyMs?: number;
  readonly act?: () => readonly OutgoingMessage<Message>[];
}

/** Creates a running instance of a Byzantine behaviour. */
export type ByzantineBehaviour<Message, Settings = unknown> = (
  context: BehaviourContext<Settings>,
) => ActiveBehaviour<Message>;

/** The Byzantine behaviours that a protocol tolerates, and from how many members. */
export interface Tolerance<Settings = unknown> {
  /** Keys of `byzantineBehaviours`, or `all` for arbitrary behaviour. */
  readonly behaviours: 'all' | readonly string[];
  /** Returns how many of n members may show these behaviours in this protocol simultaneously; 0 if the settings tolerate none. */
  readonly byzantineMembers: (settings: Settings, n: number) => number;
  /** Claimed properties that still hold for the correct members. */
  readonly properties: readonly string[];
  /** Shown to users. */
  readonly statement: string;
}

/** Ed25519 over strings: signs with this member's private key, and verifies with any member's public key. */
export interface Signer {
  /** Returns this member's signature, 86 characters long. */
  sign(text: string): string;
  verify(member: string, text: string, signature: string): boolean;
}

export type ProtocolRole = 'membership' | 'dissemination' | 'map' | 'reliable-broadcast' | 'aggregation' | 'consensus';

/** A system's own terms for its members and data, used in reports. Omitted terms fall back to generic ones. */
export interface Words {
  /** The term for a member that serves a shard, such as `master`. */
  readonly owner?: string;
  /** Terms for what clients write, if it is not a key with a value. */
  readonly data?: {
    /** The noun for one item, such as `silence`. */
    readonly item: string;
    /** The past participle for each operation, such as `{ write: 'set', delete: 'ended' }`. */
    readonly done: { readonly write: string; readonly delete: string };
    /** The adjective for an item that is not deleted, such as `active`. */
    readonly there: string;
    /** The response that acknowledges a write, such as `"200 OK"`. */
    readonly answer: string;
  };
}

/** Everything that planning and checking need to know about a protocol or a real system, without its implementation. */
export interface Declaration<Settings> {
  /** As in `--protocol NAME` or `--system NAME`; also the name of its channel. */
  readonly name: string;
  readonly summary: string;
  /** A paper and section, or a system and version. */
  readonly source: string;
  readonly role: ProtocolRole;
  /** Workloads that can drive it. */
  readonly workloads: readonly string[];
  readonly settings: SettingsSpec<Settings>;
  /** True if the views of correct members are claimed to become equal after the heal. */
  readonly converges: boolean;
  /** Claims and bounds account for `Conditions.overlay`, so the protocol may run where members know only a few peers. */
  readonly sparse?: true;
  /**
   * Members can start in an already formed cluster (`Context.hasFormed`), which allows plans with thousands of them. They then track their
   * own peers, and `Context.peers` is empty.
   */
  readonly startsFormed?: true;
  /** The workload's last operations go to each member in turn, so that an unresponsive member is detected. */
  readonly endsWithAll?: true;
  /**
   * The settings that matter most to users, with the candidates that `hearsay tune` tries: a number multiplies the current value, anything
   * else replaces it. Defaults to halving and doubling every setting in ms.
   */
  readonly tuning?: { readonly [K in keyof Settings]?: readonly (number | string | boolean)[] };
  /**
   * Its periodic timers, each the name of a setting or a fixed period, in ms. Repeated runs shift their faults over the longest. Defaults
   * to every setting in ms of up to 5 minutes.
   */
  readonly timers?: readonly (string | number)[];
  /** The factor by which it lengthens the interval of its full-state sync at a cluster size, for `capacity`. Defaults to 1. */
  readonly syncIntervalScale?: (n: number) => number;
  /** Returns a one-line error, with a fix, if settings contradict each other. */
  readonly checkSettings?: (settings: Settings, n: number) => string | undefined;
  /** Returns the settings that have no effect with these values and workloads, each with the reason. `--set` refuses them. */
  readonly ignoredSettings?: (
    settings: Settings,
    workloads: readonly string[],
    context?: SettingContext,
  ) => IgnoredSettings;
  readonly claims: readonly Claim<Settings>[];
  bounds(settings: Settings, conditions: Conditions): Bounds;
  /**
   * How long views keep the entry of a departed member or an old incarnation once it is known to be gone; Infinity if forever. Declaring it
   * claims the property `ghosts`. A run waits for up to 10 minutes of it. A protocol reports each removal, as `forget` or `entry`.
   */
  readonly retentionMs?: number | ((settings: Settings, entry: DepartedEntry, conditions: Conditions) => number);
  /** Byzantine behaviours, by name. */
  readonly byzantineBehaviours?: Readonly<Record<string, unknown>>;
  /** A plan is outside a claim's fault model if no entry covers both its Byzantine behaviour and the claim's property. */
  readonly tolerates?: readonly Tolerance<Settings>[];
  readonly words?: Words;
  /**
   * The roles that members can have, each briefly described: `{ leader: 'takes all writes' }`. Faults can target them, as in `--kill
   * leader`. Members report their roles with the `roles` observation; an adapter returns them as `roles` from its reader.
   */
  readonly memberRoles?: { readonly [role: string]: string };
  /**
   * Operator actions on a running cluster, by name, such as `promote`. A protocol receives one as an operation: `f` is the step's name,
   * and `value` is `{ member }`, its target. It replies `ok` once the step has taken effect, and `fail` to refuse it.
   */
  readonly operatorSteps?: { readonly [step: string]: OperatorStep };
  /**
   * How long a member may take to stop gracefully, restart and become ready. It sets the default length of a run with a rollout, and how
   * long a restarted Go program is watched for a crash (default: 12 s).
   */
  readonly restartMs?: number | undefined;
  /**
   * The members share state that `--preload` can fill, with up to `maxBytes` of values. Each member of a protocol receives the operation
   * `preload` with `{ keys, valueBytes }`, stores the same keys without reporting them, and replies with their number. A real system with
   * the workload `register` is filled by writes, and needs this only for the limit.
   */
  readonly sharedState?: { readonly maxBytes?: number };
  /** For a library: its program takes addresses from hearsay, and not from the members' indexes, so they can change. */
  readonly hasAddresses?: true;
  /** By design, peers reject a known name at another address. Deployments in a search then keep addresses, or use new names. */
  readonly bindsNameToAddress?: true;
  /** Its members are a fixed set that must keep their state, as in Raft without reconfiguration. A search in the simulator respects that. */
  readonly hasFixedMembers?: true;
  /** Returns what a wrapper or adapter does for it under these conditions, such as rejoining, so that results do not credit it with that. */
  readonly assistance?: (settings: Settings, conditions: Conditions) => string | undefined;
  /** What limits the meaning of all its results, such as a dependency that had to be replaced. Shown with each of them. */
  readonly caveat?: string;
  /** The protocol has no graceful leave. */
  readonly cannotLeave?: true;
  /** How outages of the `register` workload are probed; `false` turns probes off. By default each member is probed with a few keys. */
  readonly probing?: Probing<Settings> | false;
}

/** A read or write that only tests availability. `id` is negative, unlike that of a client operation. `key` numbers the probed keys. */
export interface Probe {
  readonly id: number;
  readonly f: 'read' | 'write';
  readonly key: number;
}

export interface Probing<Settings> {
  /** Returns the number of shards. Each is probed with one key: k0, k1, ... of a protocol; see `ownerOf` for a real system. */
  readonly shards?: (settings: Settings, n: number) => number;
  /** A protocol answers every operation in the step that receives it, so a probe only tests that the member responds. */
  readonly answersLocally?: true;
  /** Probes of a real system cause no traffic between its members. Otherwise only runs with faults are probed. */
  readonly addsNoTraffic?: true;
}

export interface OperatorStep {
  /** A short description, such as `makes a replica the master`. */
  readonly summary: string;
  /** The role of the members that the step applies to. Defaults to any member. */
  readonly role?: string;
  /** The step applies to members that are down. Generated plans restart them in this mode. */
  readonly whileDown?: 'with-state' | 'without-state';
  /** Set to keep the step out of generated plans, for example because it needs a certain setting. */
  readonly isGenerated?: false;
  /**
   * Real systems only. `when-up`: the step waits until its target responds. `at-start`: it is part of each start of its target while the
   * fault is active, so `command` gets `member.step`, and `run` is called at the first such start. By default it runs immediately.
   */
  readonly timing?: 'when-up' | 'at-start';
  /** Protocols only: who receives the step. `peer` is the first other running member, `peers` each of them in turn. Defaults to the target. */
  readonly sentTo?: 'peer' | 'peers';
  /** Protocols only: the step counts only if its receiver also reports this status for the target. */
  readonly marks?: MemberStatus;
}

export interface Protocol<State, Message, View extends Data, Settings> extends Declaration<Settings> {
  /** Requires authenticated links: on real clusters, frames carry a MAC keyed per pair of members. */
  readonly authenticated?: boolean;
  init(ctx: Context<Message, Settings>): State;
  /** May mutate `state`. Must not throw on a message that `decode` accepted. */
  handle(state: State, event: ProtocolEvent<Message>, ctx: Context<Message, Settings>): void;
  /**
   * Returns a canonical projection of the state that is equal at members that agree: sorted, and without local counters. A frozen view must
   * be deeply immutable, because the same object is not compared again.
   */
  view(state: State): View;
  /** Validates an incoming message's shape and ranges; returns undefined if it is not one of the protocol's. */
  decode(raw: unknown): Message | undefined;
  /** Returns the kind of a message, for traffic accounting: `ping`, `ack`, `digest`, ... A small closed set. */
  kindOf(message: Message): string;
  readonly byzantineBehaviours?: Readonly<Record<string, ByzantineBehaviour<Message, Settings>>>;
  /** Keyed by the name passed to `ctx.reach`. */
  readonly sometimes?: Readonly<Record<string, Sometimes>>;
}

/** A rare condition that a search should reach at least once ("sometimes assertions", as in Antithesis). */
export interface Sometimes {
  readonly doc: string;
  /** The condition counts only while a fault of one of these kinds is active. */
  readonly during?: readonly string[];
}

/** A protocol with its type parameters erased, for registries and clusters. */
// biome-ignore lint/suspicious/noExplicitAny: the types of state and message stay inside each protocol
export type AnyProtocol = Protocol<any, any, any, any>;

/** Any protocol or real system, as planning and checking see it. */
// biome-ignore lint/suspicious/noExplicitAny: as above
export type AnyDeclaration = Declaration<any>;

/** Returns the default of every setting. In the quick profile (shortened timings), a setting's `quick` value takes precedence. */
export function settingsOf<S>(spec: SettingsSpec<S>, profile: 'default' | 'quick'): S {
  const out: Record<string, unknown> = {};
  for (const [key, setting] of Object.entries<Setting<unknown>>(spec as Record<string, Setting<unknown>>)) {
    out[key] = profile === 'quick' && setting.quick !== undefined ? setting.quick : setting.default;
  }
  return out as S;
}
