/**
 * What a subject declares about itself: its settings, its claims and their conditions. Protocols, Go services and real
 * systems all have a declaration. Part of the contract in protocol.ts.
 */

import type { Bounds, Conditions, Exemption, RunEvidence } from './conditions.ts';
import type { MemberStatus } from './observation.ts';
import type { PropertyName } from './property-name.ts';

/** One setting of a protocol or a system, with its unit and the source of its default. */
export interface Setting<T> {
  /** The value unless a profile or `--set` chooses another. */
  readonly default: T;
  /**
   * The value in the quick profile (shortened timings). The default plan uses it, so that 30 s suffice to detect
   * crashes and merge partitions.
   */
  readonly quick?: T;
  /** `ms`, `members`, `messages`, `rounds`, `probability`, `entries`, ... */
  readonly unit: string;
  /** A short description, such as `silence until a member is dead`. */
  readonly doc: string;
  /** A paper and section, a system and version, or `own` if there is no external source. */
  readonly source: string;
  /** For numbers: the smallest allowed value. */
  readonly min?: number;
  /** For numbers: the largest allowed value. */
  readonly max?: number;
  /**
   * The system itself raises a lower positive value to `min`. Such a value is accepted, and results say what it became.
   */
  readonly isRaisedToMin?: true;
  /** For numbers: whether only integers are allowed. */
  readonly integer?: boolean;
  /** For enumerations: every allowed value. */
  readonly values?: readonly T[];
  /** The setting only shapes the cluster when it is formed, so an upgrade cannot change it. */
  readonly isFixed?: true;
  /** Values for a search to try, for numbers that default to 0 and so cannot be scaled. */
  readonly alternatives?: readonly T[];
  /**
   * For a retention time or a cleanup interval: its maximum in trials that wait for the return to idle, which outlast
   * the sum of these.
   */
  readonly shortRetention?: number;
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

/** A view's entry of a member that is gone, or of an old incarnation. */
export interface DepartedEntry {
  /** The status that the entry has in the view. */
  readonly status: MemberStatus;
  /** The last operator step that was applied to the member while it was down, such as `forget`. */
  readonly step?: string | undefined;
  /**
   * The member left gracefully, and a process that still runs marked it `left`. The entry may have another status, if
   * it is stale.
   */
  readonly hasLeft?: boolean | undefined;
}

/** What a protocol or a system guarantees about one property. */
export interface Claim<Settings = unknown> {
  /**
   * Name of the property, as in `hearsay list`. If a real system reports incarnations above 0, a change of status must
   * not lower one, unless the member has restarted or the observer had dropped it. An adapter's own claim of
   * `refutation` adds SWIM's rule that only a higher incarnation clears a suspicion. `reinstatement` is the same claim
   * without that rule.
   */
  readonly property: PropertyName;
  /** `guaranteed` allows no violation, `probable` is tested statistically against `rate`, and `none` claims nothing. */
  readonly strength: 'guaranteed' | 'probable' | 'none';
  /** For probable claims: the expected violation rate per checked item (such as the residue), in [0, 1]. */
  readonly rate?: (settings: Settings, conditions: Conditions) => number;
  /** Shown to users: what is guaranteed, and under which faults. */
  readonly statement: string;
  /** Where the guarantee is stated, such as a paper and section, or a design document. */
  readonly source: string;
  /**
   * Returns why a plan is outside the claim's fault model, or undefined if it is inside. If it is outside, this is
   * called again for each interval of the run with the faults active then, and the claim is checked in the intervals
   * that are inside. Properties of the members' state, such as convergence, are checked only before the first that is
   * outside. A reason that holds without any fault means that the configuration lacks the guarantee.
   */
  readonly beyond?: (settings: Settings, conditions: Conditions) => string | undefined;
  /**
   * For `broadcast-safety`: whether a plan that is `beyond` can only keep broadcasts from being delivered, so that the
   * rest is checked.
   */
  readonly staysSafe?: (conditions: Conditions) => boolean;
  /**
   * For a real system's `refutation` or `reinstatement`: use the bound of convergence, because `refutationMs` covers
   * only how long a suspicion lasts, and not the return of a member that was marked dead.
   */
  readonly bound?: 'convergenceMs';
  /** Leaving the fault model has lasting effects, so the claim is not checked afterwards either. */
  readonly staysBeyond?: true;
  /**
   * Returns where the run left the fault model, judging by what occurred in it. Prefer this to `beyond` if a plan only
   * makes the condition possible.
   */
  readonly exemptions?: (settings: Settings, conditions: Conditions, run: RunEvidence) => readonly Exemption[];
  /**
   * An exemption that only the run reveals: the claim does not apply to a member whose exit reason, as the cluster
   * reports it, matches the pattern `said`. `why` is the explanation shown to users.
   */
  readonly except?: { readonly said: RegExp; readonly why: string };
}

/** The Byzantine behaviours that a protocol tolerates, and from how many members. */
export interface Tolerance<Settings = unknown> {
  /** Keys of `byzantineBehaviours`, or `all` for arbitrary behaviour. */
  readonly behaviours: 'all' | readonly string[];
  /**
   * Returns how many of n members may show these behaviours in this protocol simultaneously; 0 if the settings tolerate
   * none.
   */
  readonly byzantineMembers: (settings: Settings, n: number) => number;
  /** Claimed properties that still hold for the correct members. */
  readonly properties: readonly PropertyName[];
  /** Shown to users. */
  readonly statement: string;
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
  /** A short description. */
  readonly summary: string;
  /** The system and version that this was written for, or a paper and section. */
  readonly source: string;
  /** What kind of protocol it is. hearsay derives it for an adapter. */
  readonly role: ProtocolRole;
  /** Workloads that can drive it. */
  readonly workloads: readonly string[];
  /** The workloads that run without `--workload`. Defaults to all. */
  readonly usualWorkloads?: readonly string[];
  /**
   * In the workload `register`, each member writes only one key, named after it, as for metadata about itself. Probes
   * only read that key, so without `probeWrite` the workload's own writes measure write outages. The key of a member
   * that stays down may be empty at the others.
   */
  readonly hasKeyPerMember?: true;
  /** What `--set` can change. */
  readonly settings: SettingsSpec<Settings>;
  /** Whether the views of correct members must become equal after the heal. For an adapter, it defaults to true. */
  readonly converges: boolean;
  /**
   * Claims and bounds account for `Conditions.overlay`, so the protocol may run where members know only a few peers.
   */
  readonly sparse?: true;
  /**
   * Members can start in an already formed cluster (`Context.hasFormed`), which allows plans with thousands of them.
   * They then track their own peers, and `Context.peers` is empty.
   */
  readonly startsFormed?: true;
  /** The workload's last operations go to each member in turn, so that an unresponsive member is detected. */
  readonly endsWithAll?: true;
  /**
   * The settings that matter most to users, with the candidates that `tune` tries, as in `{ timeoutMs: [0.5, 2] }`. A
   * number multiplies the current value, anything else replaces it. Defaults to halving and doubling every setting in
   * ms.
   */
  readonly tuning?: { readonly [K in keyof Settings]?: readonly (number | string | boolean)[] };
  /**
   * Its periodic timers, each the name of a setting or a fixed period, in ms. Repeated runs shift their faults over the
   * longest. Defaults to every setting in ms of up to 5 minutes.
   */
  readonly timers?: readonly (string | number)[];
  /** Tells `capacity` by what factor the interval of full-state syncs grows at `n` members. Defaults to 1. */
  readonly syncIntervalScale?: (n: number) => number;
  /** Returns a one-line error, with a fix, if settings contradict each other. */
  readonly checkSettings?: (settings: Settings, n: number) => string | undefined;
  /**
   * Returns the settings that have no effect with these values and workloads, each with the reason. `--set` refuses
   * them.
   */
  readonly ignoredSettings?: (
    settings: Settings,
    workloads: readonly string[],
    context?: SettingContext,
  ) => IgnoredSettings;
  /**
   * The properties that it guarantees, each with its fault model. An adapter also has the claims that follow from its
   * workloads, bounds and guarantees. An entry here replaces only the one about its property.
   */
  readonly claims: readonly Claim<Settings>[];
  /** Returns the deadlines that it guarantees. */
  bounds(settings: Settings, conditions: Conditions): Bounds;
  /**
   * How long views keep the entry of a departed member or an old incarnation once it is known to be gone; Infinity if
   * forever. It may be a function of `(settings, { status, step, hasLeft }, conditions)`. Declaring it claims the
   * property `ghosts`. A run waits for up to 10 minutes of it. Protocols only: report each removal, as `forget` or
   * `entry`.
   */
  readonly retentionMs?: number | ((settings: Settings, entry: DepartedEntry, conditions: Conditions) => number);
  /** Byzantine behaviours, by name. */
  readonly byzantineBehaviours?: Readonly<Record<string, unknown>>;
  /**
   * A plan is outside a claim's fault model if no entry covers both its Byzantine behaviour and the claim's property.
   */
  readonly tolerates?: readonly Tolerance<Settings>[];
  /** Its own terms for reports. Omitted ones fall back to generic terms. */
  readonly words?: Words;
  /**
   * The roles that members can have, each briefly described: `{ leader: 'takes all writes' }`. Faults can target them,
   * as in `--kill leader`. Members report theirs in the observation `roles`.
   */
  readonly memberRoles?: { readonly [role: string]: string };
  /**
   * Operator actions on a running cluster, by name, such as `promote`. A protocol receives one as an operation: `f` is
   * the step's name, and `value` is `{ member }`, its target. It replies `ok` once the step has taken effect, and
   * `fail` to refuse it.
   */
  readonly operatorSteps?: { readonly [step: string]: OperatorStep };
  /**
   * How long a member may take to stop gracefully, restart and become ready. It sets the default length of a run with a
   * rollout, and how long a restarted Go program is watched for a crash (default: 12 s).
   */
  readonly restartMs?: number | undefined;
  /**
   * `{ maxBytes }` limits the values with which `--preload` fills the members' state. A real system with the workload
   * `register` is filled by writes, even without this. Protocols only: with this, each member receives the operation
   * `preload` with `{ keys, valueBytes }`, stores the same keys without reporting them, and replies with their number.
   */
  readonly sharedState?: { readonly maxBytes?: number };
  /** Returns a workload's largest value as `{ maxBytes, reason }`, if known. A larger `--message-size` is refused. */
  readonly messageLimit?: (settings: Settings, conditions: Conditions, workload: string) => MessageLimit | undefined;
  /** For a library: its program takes addresses from hearsay, and not from the members' indexes, so they can change. */
  readonly hasAddresses?: true;
  /**
   * By design, peers reject a known name at another address. Deployments in a search then keep addresses, or use new
   * names.
   */
  readonly bindsNameToAddress?: true;
  /**
   * Members cannot be added or lose their state, as in Raft without reconfiguration. A search in the simulator respects
   * that.
   */
  readonly hasFixedMembers?: true;
  /**
   * Returns what a wrapper or adapter does for it under these conditions, such as rejoining, so that results do not
   * credit it with that.
   */
  readonly assistance?: (settings: Settings, conditions: Conditions) => string | undefined;
  /**
   * What limits the meaning of all its results, such as a dependency that had to be replaced. Shown with each of them.
   */
  readonly caveat?: string;
  /** Members have no graceful leave. */
  readonly cannotLeave?: true;
  /**
   * How outages of the `register` workload are probed; `false` turns off probes and write-once keys. By default each
   * member is probed with a few keys.
   */
  readonly probing?: Probing<Settings> | false;
}

/** Starts each value of `--message-size`. */
export const SIZED_PREFIX = 'v.';

export interface MessageLimit {
  /** The size of the largest value. */
  readonly maxBytes: number;
  /** Names the limit, such as `a value must fit into one datagram`. */
  readonly reason: string;
}

export interface Probing<Settings> {
  /**
   * Returns the number of shards. Each is probed with one key, which a client's `ownerOf` selects. Protocols only: the
   * keys are k0, k1, ...
   */
  readonly shards?: (settings: Settings, n: number) => number;
  /** Protocols only: each operation is answered in the step that receives it, so a probe only tests for a response. */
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
   * Real systems only. `when-up`: the step waits until its target responds. `at-start`: it is part of each start of its
   * target while the fault is active, so `command` gets `member.step`, and `run` is called at the first such start.
   * `before-add`: its target may be a member that has yet to be added. By default it runs immediately.
   */
  readonly timing?: 'when-up' | 'at-start' | 'before-add';
  /**
   * Protocols only: who receives the step. `peer` is the first other running member, `peers` each of them in turn.
   * Defaults to the target.
   */
  readonly sentTo?: 'peer' | 'peers';
  /** Protocols only: the step counts only if its receiver also reports this status for the target. */
  readonly marks?: MemberStatus;
}

/** Any protocol or real system, as planning and checking see it. */
// biome-ignore lint/suspicious/noExplicitAny: the type of its settings stays inside each declaration
export type AnyDeclaration = Declaration<any>;

/**
 * Returns the default of every setting. In the quick profile (shortened timings), a setting's `quick` value takes
 * precedence.
 */
export function settingsOf<S>(spec: SettingsSpec<S>, profile: 'default' | 'quick'): S {
  const out: Record<string, unknown> = {};
  for (const [key, setting] of Object.entries<Setting<unknown>>(spec as Record<string, Setting<unknown>>)) {
    out[key] = profile === 'quick' && setting.quick !== undefined ? setting.quick : setting.default;
  }
  return out as S;
}
