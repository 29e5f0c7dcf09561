/**
 * The contract between a protocol and its host. A protocol is a pure state machine: it receives events, and all its
 * effects go through a context. It has no clock, socket or randomness of its own, so the same code runs in virtual
 * time, as a process and in a container.
 */
import type { Declaration } from './declaration.ts';
import type { Data, Observation } from './observation.ts';

export type * from './conditions.ts';
export * from './declaration.ts';
export type * from './observation.ts';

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

/** The result of a client operation, as in Jepsen: `ok`, `fail` (definitely no effect) or `info` (indeterminate). */
export type Outcome =
  | { readonly type: 'ok'; readonly value?: Data | undefined }
  /** `nothingToDo`: the operation was a no-op, such as deleting a missing key. It has no client impact. */
  | { readonly type: 'fail'; readonly error: string; readonly nothingToDo?: true }
  | { readonly type: 'info'; readonly error: string };

/** The inputs of a protocol's state machine. */
export type ProtocolEvent<Message> =
  /**
   * The first event of each boot. `restored` has this life's records in write order, and is undefined for a new life.
   * `seeds` are the members to join through; it may be empty, and never includes this member.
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

/**
 * The peers that a protocol may contact: supplied by the membership protocol if one runs, otherwise the rest of the
 * roster.
 */
export interface Peers {
  /** Number of peers, excluding self. */
  readonly count: number;
  /** Up to `count` distinct peers, uniformly at random, excluding self and `except`. */
  sample(count: number, except?: string): string[];
  has(name: string): boolean;
}

/**
 * The result of a lookup of seeds, which may be empty or outdated. `pending`: there is no response yet, so ask again
 * later.
 */
export type SeedAnswer = readonly string[] | 'failed' | 'pending';

/** A protocol's interface to its host. All effects of one event are applied together, in call order. */
export interface Context<Message, Settings = unknown> {
  readonly self: string;
  readonly life: number;
  /** All members of the plan, including self, in plan order. It is static: use it for quorums, never for liveness. */
  readonly roster: readonly string[];
  readonly settings: Settings;
  /**
   * All members already know each other at the start, each in its first life. Set only for protocols with
   * `startsFormed`.
   */
  readonly hasFormed?: true | undefined;
  readonly random: Random;
  readonly peers: Peers;
  /** The member's wall clock, in ms since the epoch. May be skewed, jump and drift. */
  now(): number;
  /** The member's monotonic clock, in ms. Use it for durations. */
  monotonic(): number;
  /** Sends one datagram, which is delivered at most once. The message must not be mutated afterwards. */
  send(to: string, message: Message): void;
  /**
   * Sends over a reliable, ordered stream, for messages too large for a datagram. Lost if the peer is partitioned or
   * down.
   */
  stream(to: string, message: Message): void;
  /** Fires a `timer` event with this data after `delayMs` of the member's monotonic time. */
  setTimer(delayMs: number, timer: Data): void;
  /** Present if the plan has a key directory, as it does for protocols with the `signed` setting. */
  readonly signer?: Signer | undefined;
  /**
   * Makes a record durable before any datagram of this step is sent; a restart with state gets it back. While the disk
   * is full, the replies and observations of this and later steps are delayed, and their messages are lost.
   */
  persist(record: Data): void;
  reply(operation: number, outcome: Outcome): void;
  emit(observation: Observation): void;
  /** Membership protocols only: notifies this member's other protocols whether `member` may be contacted. */
  announce(member: string, life: number, up: boolean): void;
  /**
   * Looks up the seeds again, without blocking. The answer can differ from the start event's. Every cluster provides
   * this.
   */
  lookUpSeeds?(): SeedAnswer;
  /**
   * Reports that one of the protocol's `sometimes` conditions was reached. Only searches count this; it is not in the
   * history.
   */
  reach(condition: string): void;
}

/** A message that a Byzantine member sends, and its recipient. */
export interface OutgoingMessage<Message> {
  readonly to: string;
  readonly message: Message;
  /** Send over a stream instead of as a datagram. */
  readonly stream?: boolean | undefined;
}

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
 * A running Byzantine behaviour, which intercepts the messages of an unmodified protocol. Everything it sends must pass
 * `decode`, because other messages would have no effect.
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

/** Ed25519 over strings: signs with this member's private key, and verifies with any member's public key. */
export interface Signer {
  /** Returns this member's signature, 86 characters long. */
  sign(text: string): string;
  verify(member: string, text: string, signature: string): boolean;
}

/**
 * A read or write that only tests availability. `id` is negative, unlike that of a client operation. `key` numbers the
 * probed keys.
 */
export interface Probe {
  readonly id: number;
  readonly f: 'read' | 'write';
  readonly key: number;
  /** It only samples a further shard, so a real system without shards need not get it. */
  readonly isOptional?: true;
}

export interface Protocol<State, Message, View extends Data, Settings> extends Declaration<Settings> {
  /** Requires authenticated links: on real clusters, frames carry a MAC keyed per pair of members. */
  readonly authenticated?: boolean;
  init(ctx: Context<Message, Settings>): State;
  /** May mutate `state`. Must not throw on a message that `decode` accepted. */
  handle(state: State, event: ProtocolEvent<Message>, ctx: Context<Message, Settings>): void;
  /**
   * Returns a canonical projection of the state that is equal at members that agree: sorted, and without local
   * counters. A frozen view must be deeply immutable, because the same object is not compared again.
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
