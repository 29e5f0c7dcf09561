/**
 * The contract for a fault's file, which defines one kind of fault. What applies to all faults goes through this
 * interface. Planners, checkers and extensions also test for particular types, so search for a type's name before you
 * change its meaning.
 */
import type * as Zod from 'zod';
import type { AnyDeclaration, FaultEffect, Random } from '../../impl/protocol.ts';
import type { Capability } from './capabilities.ts';
import type { FaultBase } from './fault.ts';

/** One message in transit on a directed link. The rules of the link's faults modify it in turn. */
export interface MessageTransit {
  /** The message's sequence number on its link, from 0. */
  index: number;
  bytes: number;
  /** Of a datagram. It differs from `bytes` only for a packet in the kernel, whose size includes its headers. */
  payloadBytes: number;
  nowNs: number;
  /** Sent over a reliable stream, not as a datagram. */
  isStream: boolean;
  isLost: boolean;
  /** Bits were flipped in transit, so the receiver's checksum rejects the message. */
  isCorrupt: boolean;
  delayNs: number;
  copies: number;
  /** A uniform random number in [0, 1) for the current rule. Deterministic for a given link and index. */
  random: number;
  /** The current rule's state for this link, carried over from the previous message. Initially 0. */
  ruleState: number;
  /** Set by the rule of a limit: how much of the resource this message needs (`EffectTally.peak`). */
  demand?: number | undefined;
}

/** Applies a fault to a message. Returns whether it affected the message. */
export type LinkRule = (message: MessageTransit) => boolean;

/** A packet filter rule that drops or duplicates a fraction (`share`) of the packets. */
export interface FilterRule {
  readonly verdict: 'drop' | 'copy';
  readonly share: number;
}

/** Which side of an upgrade a member runs. All begin with `old`. */
export type Version = 'old' | 'new';

/**
 * How a member's process starts, ends or pauses. `back`: how the member restarts after the fault. `runsOn`: the member
 * has left, but its process keeps running. `moves`: the member returns at another address. `graceMs`: a kill begins
 * with SIGTERM, and SIGKILL follows after this long.
 */
export type ProcessFault =
  | { readonly action: 'pause' }
  | { readonly action: 'add'; readonly version?: Version | undefined; readonly addressOf?: ProcessEnd['addressOf'] }
  | ProcessEnd;

export interface ProcessEnd {
  readonly action: 'kill' | 'leave';
  readonly back: 'with-state' | 'without-state' | 'never';
  readonly runsOn?: true | undefined;
  readonly moves?: true | undefined;
  /** The member's host fails too, so nothing tells its peers. */
  readonly isSilent?: true | undefined;
  /** A planned restart, which no member has to detect. */
  readonly isMaintenance?: true | undefined;
  readonly graceMs?: number | undefined;
  readonly version?: Version | undefined;
  /** See nemesis/addresses.ts. */
  readonly addressOf?: { readonly [target: string]: string } | undefined;
  readonly foreignMember?: true | undefined;
}

/** Building blocks for the schema of a plan file. */
export interface FieldSchemas {
  readonly z: typeof Zod;
  /** A probability above 0. */
  readonly probability: Zod.ZodType;
  readonly name: Zod.ZodType;
  readonly channel: Zod.ZodType;
  readonly links: Zod.ZodType;
  readonly blocks: Zod.ZodType;
  readonly targets: Zod.ZodType;
}

export interface FaultProblem {
  readonly at: string;
  readonly what: string;
  readonly given: string | undefined;
  readonly hint: string;
}

export interface RateLimit {
  readonly bitsPerSecond: number;
  /** A packet that would wait longer is dropped. */
  readonly queueMs: number;
}

/**
 * How a fault acts on the messages of its links. Without `filter`, `netem` or `rate`, the kernel queues packets to user
 * space for `rule`.
 */
interface LinkInjection<Fault> {
  /** The fault blocks its links, also for streams, and needs no rule. */
  readonly isPartition?: true;
  /** Creates the fault's message rule. All links share it, so per-link state belongs in the message's `ruleState`. */
  rule?(fault: Fault): LinkRule;
  filter?(fault: Fault): FilterRule;
  /** Returns arguments for tc's netem. */
  netem?(fault: Fault): string;
  /** Returns each link's limit, for tc's HTB. */
  rate?(fault: Fault): RateLimit;
}

/** How a fault acts on its targets' clocks. */
interface ClockInjection<Fault> {
  /** Returns the wall clock error after the fault has been active for `onForNs`. */
  wallErrorMs?(fault: Fault, onForNs: number): number;
  /** Returns how many seconds the wall clock gains per second. */
  wallDrift?(fault: Fault): number;
  /** Returns the interval between jumps of the wall clock. */
  jumpEveryMs?(fault: Fault): number;
  /** Returns the speed of the monotonic clock, and so of all timers, relative to real time. */
  timerFactor?(fault: Fault): number;
}

/** How a fault holds up targets that keep running. */
interface StallInjection<Fault> {
  /** Returns how long after the fault a target may still be working off its backlog. */
  catchUpMs(fault: Fault): number;
  /** Returns the time until which a member's sends and receives are blocked, or `nowNs` if they are not. */
  blockedUntilNs?(fault: Fault, nowNs: number): number;
}

/** How a fault is injected. A kind has one of these parts, or none if its `effect` says it all, as for a full disk. */
interface Injection<Fault> {
  readonly link?: LinkInjection<Fault>;
  readonly clock?: ClockInjection<Fault>;
  readonly stall?: StallInjection<Fault>;
  process?(fault: Fault): ProcessFault;
  /** Returns the targets' Byzantine behaviour and the protocol that it applies to. */
  byzantineBehaviour?(fault: Fault): { readonly channel: string; readonly behaviour: string };
}

/** One kind of fault. Its methods receive only faults of this kind. */
export interface FaultKind<Fault extends FaultBase = FaultBase> extends Injection<Fault> {
  readonly type: Fault['type'];
  /** Colour of the fault's windows in the report, as `#rrggbb`. Must be distinct and readable on white. */
  readonly colour: string;
  /** The unit of the fault's effect counts, in the plural: `messages`, `clock readings`. */
  readonly counts: string;
  /** The fields in a plan file, in addition to type, id and window. */
  fields(schemas: FieldSchemas): Zod.ZodRawShape;
  /**
   * Validates a fault beyond its schema. `byzantineBehaviours` lists the behaviours that each planned protocol
   * supports.
   */
  problem?(fault: Fault, byzantineBehaviours: ReadonlyMap<string, readonly string[]>): FaultProblem | undefined;
  /** Describes the fault's intensity, such as `10 %, bursts of 5`. Empty if it has none. */
  strength(fault: Fault): string;
  /**
   * Returns what the fault does and how much, in the worst case. Claims, bounds and checkers read this, never the
   * fault's type.
   */
  effect(fault: Fault): FaultEffect;
  /** Returns how long after its end the fault may still hold up messages. Defaults to the delay of its effect. */
  drainMs?(fault: Fault): number;
  /**
   * What the backend and the subject must support for every fault of this kind. `needsOf` adds what a fault's fields
   * ask for.
   */
  readonly needs: readonly Capability[];
  /** Returns weaker variants for shrinking, best first. Each must be strictly weaker, so that shrinking terminates. */
  weaker?(fault: Fault): readonly Fault[];
}

/** From `atMs` until, but excluding, `untilMs`. */
export type TimeWindow = Pick<FaultBase, 'atMs' | 'untilMs'>;

/** How the platform of an attached cluster deploys its members. */
export interface RolloutDefaults {
  readonly graceMs: number;
  /** The members whose own grace period is shorter. */
  readonly shorterGraceMs?: ReadonlyMap<string, number>;
  readonly minReadyMs: number;
  /** An estimate of what the platform adds to the duration of each step. */
  readonly overheadMs: number;
  readonly keepsAddresses: boolean;
}

export interface NemesisContext {
  readonly members: readonly string[];
  /** Each member's region. By default, the prefix of a name such as `eu-3`. */
  readonly regions?: ReadonlyMap<string, string> | undefined;
  /** Each member's group. The first members have the groups in their declared order. */
  readonly groups?: ReadonlyMap<string, string> | undefined;
  /** The channel of the real system that members run, if any. */
  readonly system?: string | undefined;
  /** End of load, ms. */
  readonly timeMs: number;
  /** Seeded with the name of the nemesis, so that other faults do not change its random choices. */
  readonly random: Random;
  /**
   * Fault windows in time order, within [0, timeMs]. They follow --fault-every and --fault-for, or the default of the
   * nemesis.
   */
  readonly windows: readonly TimeWindow[];
  /** The protocols that each Byzantine behaviour applies to. Empty if no protocol supports any. */
  readonly behaviours: ReadonlyMap<string, readonly string[]>;
  /**
   * How many members with this behaviour the protocol tolerates while keeping all of its claims, and while keeping some
   * of them.
   */
  readonly tolerated: (channel: string, behaviour: string) => { readonly all: number; readonly some: number };
  /** By protocol, the behaviours of `count` Byzantine members if the user names none. Defaults to all. */
  readonly defaultAttacks?: (count: number) => ReadonlyMap<string, readonly string[]>;
  /** The roles that members can have. */
  readonly roles: readonly string[];
  /** The system's operator actions, by name. */
  readonly operatorSteps: NonNullable<AnyDeclaration['operatorSteps']>;
  /** --restart-without-state was given. */
  readonly withoutState: boolean;
  /** Replaced members always lose their state, whatever the options say. */
  readonly isVolatile?: boolean | undefined;
  /** Members do not support a graceful leave. */
  readonly cannotLeave?: boolean | undefined;
  /** Members identify each other by address, which can change. */
  readonly haveAddresses?: boolean | undefined;
  /** The time from SIGTERM to SIGKILL, if --grace or the members' platform sets it. */
  readonly graceMs?: number | undefined;
  readonly rollout?: RolloutDefaults | undefined;
  /** A rollout changes the members' version. */
  readonly isUpgrade?: boolean | undefined;
  /** No protocol of the run joins through seeds. */
  readonly ignoreSeeds?: boolean | undefined;
  /** For a nemesis with `followsStarts`: the windows of the other faults that start members. */
  readonly starts?: readonly TimeWindow[] | undefined;
  /** `members`, and those that other nemeses add. */
  readonly takenNames?: readonly string[] | undefined;
}

/** A fault without its id, which is assigned when all faults are merged. */
export type FaultWithoutId<Fault extends FaultBase> = Fault extends unknown ? Omit<Fault, 'id'> : never;

/** How a nemesis is requested on the command line. */
interface NemesisFlag<Argument> {
  /** The flag in commander's syntax: `--loss <p>`, `--partition [shape]`. */
  readonly flag: string;
  /** A few words for `--help`; `doc` is the full text, for `hearsay list`. */
  readonly summary: string;
  readonly doc: string;
  /** Describes how the fault is healed. */
  readonly heal: string;
  /** The flag does not take `at TARGETS`, or `parse` reads that itself. */
  readonly hasOwnTargets?: true;
  /** Parses the flag's value, which is `true` if none was given. Throws UserError. */
  parse(text: string | true): Argument;
  /** By capability, a value that does not need it. A refusal suggests it. */
  readonly fallbacks?: Partial<Record<Capability, string>>;
  /** Returns the other flags that change what it plans for this value. */
  modifiers?(argument: Argument): readonly ('--grace' | '--restart-without-state')[];
}

/**
 * A nemesis whose steps follow one another. The default length of the run leaves time for them. It may add members, so
 * it is planned first.
 */
interface Deployment<Argument> {
  steps(argument: Argument, members: number): number;
  /** Returns how long each step waits on purpose. */
  waitMs?(argument: Argument): number;
  /** Whether a run may last beyond a given `--time` until the steps are done. */
  extendsTime?(argument: Argument): boolean;
}

/** How faults are planned from the value of a flag. */
export interface RequestedNemesis<Fault extends FaultBase = FaultBase, Argument = unknown>
  extends NemesisFlag<Argument> {
  /** The name of the flag, and the type of the faults that it plans. */
  readonly type: string;
  /**
   * Selects the default window: most of the load for `link`; the middle of it for `process`, `clock` and `behaviour`.
   */
  readonly family: 'link' | 'partition' | 'process' | 'clock' | 'behaviour';
  /** Start and end of the default window as fractions of the load, overriding that of the family. */
  readonly defaultWindow?: readonly [number, number];
  /** The time between its events, if the user chose it. Shorter windows are then meant for the other faults. */
  ownPeriodMs?(argument: Argument): number | undefined;
  /** What it needs with any value. It is not planned for a subject that lacks this. */
  readonly needs: readonly Capability[];
  readonly deployment?: Deployment<Argument>;
  /** It acts on members as they start, so it is planned after the others. */
  readonly followsStarts?: true;
  /** What differs if the subject is a real system. */
  readonly forSystem?: Pick<RequestedNemesis<FaultBase, Argument>, 'needs' | 'defaultWindow' | 'plan'>;
  plan(argument: Argument, context: NemesisContext): readonly FaultWithoutId<Fault>[];
}

/** A nemesis that a randomized search also generates, for any protocol. */
export interface Nemesis<Fault extends FaultBase = FaultBase, Argument = unknown>
  extends RequestedNemesis<Fault, Argument> {
  /** Generates a random argument for a search. */
  sample(random: Random, members: readonly string[]): Argument;
  /** Like `sample`, for a user's program, whose limits are unknown. Defaults to `sample`. */
  sampleForProgram?(random: Random, members: readonly string[]): Argument;
  /** The fault affects only members that are busy or store data, so a search plans more load for it. */
  readonly needsLoad?: true;
}

/** A fault kind together with the nemesis that plans it: what the module of a fault with its own flag exports. */
export type FaultDefinition<Fault extends FaultBase, Argument> = FaultKind<Fault> & Nemesis<Fault, Argument>;
