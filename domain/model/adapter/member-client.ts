import type { Data, MemberStatus, Outcome } from '../../../impl/protocol.ts';

/**
 * A member's view: the status of each member that it knows, including itself, by name. A name that disappears counts as
 * dead.
 */
export type MemberView = { readonly [name: string]: MemberStatus };

/** One entry of a member's view, as the system stores it. */
export interface ListedEntry {
  /**
   * What the system identifies the entry by, such as a node id, or a name with a generation. It must be the same in all
   * views.
   */
  readonly id: string;
  /**
   * The member that the entry is or was about. Defaults to `id`. An entry that matches no member is a ghost, except
   * with `--attach`.
   */
  readonly member?: string | undefined;
  /** `alive`, `suspect`, `dead` or `left`. */
  readonly status: MemberStatus;
  /**
   * The address that the view has for the member, without a port. After the heal it must be the one in the member's own
   * entry; if that has none, the address at which the member runs. A stale address violates `convergence`.
   */
  readonly address?: string | undefined;
}

/** Everything that one call of `view()` has read from a member. */
export interface MemberObservation {
  /** The status of each member that this one knows, by name. */
  members: MemberView;
  /**
   * The raw entries of the view, whatever their status, including the member's own and those of old incarnations.
   * Defaults to one entry for each name in `members`.
   */
  entries?: readonly ListedEntry[] | undefined;
  /** The member that serves each shard of the data. Probing several shards also needs the client's `ownerOf`. */
  owners?: { readonly [part: string]: string };
  /** Each member's incarnation number, by name. With these, `refutation` also checks their order. */
  incarnations?: { readonly [member: string]: number };
  /**
   * The roles that the member reports for itself, from the adapter's `memberRoles`, such as `['server', 'leader']`. A
   * fault that targets a role chooses among the members that have it when the fault begins.
   */
  roles?: readonly string[];
  /** Whether the member reports that it can serve clients. */
  serves?: boolean | undefined;
  /**
   * The member's readiness probe, for which a rollout waits. If omitted, a member is ready when it lists another one as
   * alive and `serves` is not false.
   */
  isReady?: boolean | undefined;
}

export type ViewResult = MemberView | MemberObservation;

/**
 * A read-only client for one member. It must connect lazily, and reject calls that fail. Each field of the observation
 * but `members` may instead be a property that `view()` updates, as in `this.roles = ['leader']`. A property that is
 * not undefined takes precedence, so a client can override the observation of one that it wraps.
 */
export interface MemberReader<Result = MemberView> extends Omit<MemberObservation, 'members'> {
  /**
   * Returns the member's observation, or only its `members`. Called several times a second, never concurrently. A
   * system without a member list omits it, and has only the workload `broadcast`. Its run starts when a value from each
   * member has reached all others, or after 15 s.
   */
  view(): Promise<Result>;
  /** Closes the connection, even while a call is pending. A later call must reconnect. */
  close(): void;
}

/** A client that can also modify the member or its data. */
export interface MemberClient<Result = MemberView> extends MemberReader<Result> {
  /**
   * Runs a client operation on this member. `hearsay list` shows `f` and `value` for the system's workloads. Resolve to
   * `{ type: 'ok', value }`, or to `{ type: 'fail', error }` if the operation certainly had no effect. Reject if the
   * outcome is indeterminate. Omit if `membership` is the only workload.
   */
  operate?(f: string, value: Data): Promise<Outcome>;
  /** Returns the member in `owners` that serves a key, so that each gets a probe. Omit if the data is not sharded. */
  ownerOf?(key: string): string | undefined;
  /**
   * Tests whether a write of `key` would be accepted, without storing anything. If omitted, probes write through
   * `operate`.
   */
  probeWrite?(key: string): Promise<Outcome>;
  /** Returns the numbers that clients have added, in ascending order (workload `g-set`). */
  numbers?(): Promise<readonly number[]>;
  /**
   * Set if every member has all client data. One that fails the read of a key then differs from those that return it.
   * Otherwise a member may fail the read of another shard's key.
   */
  readonly holdsAllData?: true;
  /**
   * Returns all values that this process has delivered so far, oldest first and duplicates included (workload
   * `broadcast`). It is polled. Values of other workloads and of earlier runs are ignored.
   */
  deliveries?(): Promise<readonly Data[]>;
  /**
   * Subscribes to the member's deliveries, which gives exact times, unlike `deliveries`. Called once for each process,
   * after its first view if it has one, and again as long as it rejects. The client is then closed only when the
   * process has ended.
   */
  onDelivery?(deliver: (value: Data) => void): unknown;
  /**
   * Asks the member to leave the cluster permanently. Its process may then exit by itself. The alternative is
   * `leaveSignal`.
   */
  leave?(): Promise<void>;
}

export type ObservingClient = MemberClient<MemberObservation>;
export type AnyClient = MemberClient<ViewResult>;
