/** What members report to the history. Part of the contract in protocol.ts. */
import type { ApiObservation } from './api-observation.ts';

/** Plain data, as allowed in messages, persisted records, timers and history lines. */
export type Data = null | boolean | number | string | readonly Data[] | { readonly [key: string]: Data | undefined };

/** A member's state in the Akka Cluster membership life cycle. */
export type LifecycleStatus = 'joining' | 'weakly-up' | 'up' | 'leaving' | 'exiting' | 'down' | 'removed';

/** A member's status in a membership protocol's view (SWIM, section 4). */
export type MemberStatus = 'alive' | 'suspect' | 'dead' | 'left';

/** What a member saw or did, for the checkers. Written to the history before any datagram of the same step is sent. */
export type Observation =
  | ApiObservation
  /** What the member declares, as `Api` in domain/model/systems/api.ts. */
  | { readonly kind: 'api'; readonly actions: Data; readonly options: Data }
  /**
   * The observer's view of `subject` changed. `by` is the member that suspected it or declared it dead, if known. Lives
   * start at 1; a `subjectLife` of 0 means that the observer reports neither lives nor incarnations.
   */
  | {
      readonly kind: 'status';
      readonly subject: string;
      readonly subjectLife: number;
      readonly status: MemberStatus;
      readonly incarnation: number;
      readonly by?: string | undefined;
    }
  /**
   * A view entry restored unchanged from the life's records, after a restart with state. Shows in the history that the
   * new boot has it.
   */
  | {
      readonly kind: 'recall';
      readonly subject: string;
      readonly subjectLife: number;
      readonly status: MemberStatus;
      readonly incarnation: number;
    }
  /**
   * The observer removed its entry of `subject`, as it must after `retentionMs`. A later `status` lists the member
   * again.
   */
  | { readonly kind: 'forget'; readonly subject: string }
  /**
   * An entry of the observer's view appeared, changed or was removed. For views that have addresses, or several entries
   * for one member; report all entries, including the observer's own, and no `forget`. `id` is what the view is keyed
   * by, such as a name with a generation. `subject` is the member that the entry is or was about, if any. `address` is
   * where the observer would contact it; in its own entry, the address that it advertises. `host`: in its own entry,
   * the address at which hearsay runs it.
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
   * The lifecycle status of `subject` changed in the observer's view. `made`: the observer made the change itself;
   * otherwise it learned it by gossip, possibly as several changes in one. `converged`: it made the change as the
   * leader, on convergence.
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
  /**
   * Whether a read at a member of a real system `found` the write of `operation`, or a newer one. It arrived `after`
   * that time (ns), if an earlier read missed it. Written on each change; the last such line counts.
   */
  | {
      readonly kind: 'read-back';
      readonly operation: number;
      readonly found: boolean;
      readonly after?: number | undefined;
    }
  /** Members of a real system agreed on each of `keys` keys only once they had read it. */
  | { readonly kind: 'read-repair'; readonly keys: number }
  /** In the observer's view, `owner` now serves the shard `part`. A shard's name never changes. */
  | { readonly kind: 'owner'; readonly part: string; readonly owner: string }
  /** From now on the observer has these of its protocol's `memberRoles`, and no others. */
  | { readonly kind: 'roles'; readonly roles: readonly string[] }
  /**
   * Whether the member can serve clients, as the system itself reports. Written on each change, and about once a second
   * otherwise. `answers`: the number of polls since the previous such observation, including this one. All but the last
   * had the previous result.
   */
  | { readonly kind: 'serves'; readonly serves: boolean; readonly answers: number }
  /**
   * An operator action was performed on `subject`, for the planned fault with the id `fault`. `refused`: why it did not
   * take effect. `response`: how the system responded to such an action, if it did. `aborted`: it was stopped after the
   * planned number of commands.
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
  /**
   * A real system's effective configuration, compared with the imported one by key. `error`: why it could not be read.
   */
  | {
      readonly kind: 'config';
      readonly equal: readonly string[];
      readonly unreported: readonly string[];
      readonly differences: readonly string[];
      readonly error?: string | undefined;
    }
  /** The shared state was filled with `stored` of the plan's preloaded keys. `refused`: why there are not more. */
  | { readonly kind: 'preload'; readonly stored: number; readonly refused?: string | undefined }
  /**
   * A member that had lost its state returned all `keys` preloaded keys that were read. It came to do so between the
   * times `after` and `by`, in ns.
   */
  | { readonly kind: 'caught-up'; readonly keys: number; readonly after: number; readonly by: number }
  /** A broadcast was accepted at its origin, as instance `sequence` of this origin's life. */
  | { readonly kind: 'broadcast'; readonly operation: number; readonly sequence: number }
  /** A broadcast was delivered to the member's application. */
  | {
      readonly kind: 'deliver';
      readonly origin: string;
      readonly originLife: number;
      readonly sequence: number;
      readonly value: Data;
      /** Set if a poll found the delivery, which then occurred up to this long before. */
      readonly withinMs?: number | undefined;
    }
  /** A restarted process replayed a delivery, or a rewritten list has it again. Only `total-order` reads this. */
  | {
      readonly kind: 'redeliver';
      readonly origin: string;
      readonly originLife: number;
      readonly sequence: number;
      readonly value: Data;
    }
  /** The member rewrote its list of deliveries, so the next one does not follow the last. */
  | { readonly kind: 'relist' }
  /**
   * In the final read of the workload `kafka`, a poll of the log `key` from the offset `from` returned these messages.
   */
  | {
      readonly kind: 'poll';
      readonly key: string;
      /** An offset beyond 53 bits is a string of digits. */
      readonly from: number | string;
      readonly messages: readonly (readonly [offset: number | string, message: Data])[];
    }
  /** Consensus: a client's proposal was accepted for this instance, durably. */
  | { readonly kind: 'propose'; readonly operation: number; readonly instance: number }
  /**
   * Consensus: the member irrevocably decided an instance. This happens once per life, restarts with state included.
   */
  | { readonly kind: 'decide'; readonly instance: number; readonly value: Data }
  /**
   * Adaptive push-pull: the member changed how much it gossips. Has the probabilities of a push and of a pull per
   * round, the fanout, and the usefulness of its recent exchanges, which caused the change.
   */
  | {
      readonly kind: 'adapt';
      readonly pushProbability: number;
      readonly pullProbability: number;
      readonly fanout: number;
      readonly usefulness: number;
    }
  /**
   * Aggregation: the member joined an epoch with this input. `part`: its counting mass, from which the cluster size is
   * estimated.
   */
  | { readonly kind: 'epoch'; readonly epoch: number; readonly input: number; readonly part: number }
  /**
   * Aggregation: the member applied its side of an exchange and added this much to its mass: value, weight and counting
   * mass (`part`, summed over its instances). The two sides of an exchange add opposite amounts.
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
   * Aggregation: the member ended an epoch with this mass (`part` is the counting mass) and these estimates. `cycles`:
   * how many it took part in. `pending`: exchanges that it started and whose outcome is unknown.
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
