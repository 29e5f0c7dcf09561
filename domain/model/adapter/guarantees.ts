import type { Declared } from './core.ts';

/** What the system guarantees, and so what a run checks. */
export interface GuaranteesCapability<Settings> extends Declared<Settings, 'claims' | 'converges' | 'retentionMs'> {
  /**
   * Claims that each key is linearizable, and that no acknowledged write is lost while a majority of members keeps or
   * has recovered its state. An entry in `claims` for either property can narrow that fault model.
   */
  readonly isLinearizable?: true | undefined;
  /**
   * How many of `n` members may be Byzantine while all claims hold for the others, such as
   * `(n) => Math.floor((n - 1) / 3)`. Defaults to 0.
   */
  readonly maxByzantine?: number | ((n: number, settings: Settings) => number) | undefined;
  /**
   * What the workload `broadcast` guarantees, even under faults. `reliable` claims `broadcast-safety`, and
   * `total-order` also claims the property of that name. The adapter keeps its other claims, or the default ones. An
   * entry in `claims` for either property takes precedence, for example to exclude a fault.
   *
   * A member keeps to the total order if it drops old values from its list, or delivers none of its own broadcasts. One
   * that delivers a value twice violates only `broadcast-safety`. One that swaps, skips or replaces a value violates
   * `total-order`, even in a replay or by rewriting its list.
   */
  readonly broadcast?: 'reliable' | 'total-order' | undefined;
  /** Switches off checks of data, each with a reason: `{ convergence: 'each member is a separate cache' }`. */
  readonly skipDataChecks?: SkippedDataChecks | ((settings: Settings) => SkippedDataChecks) | undefined;
  /** A regular expression for the log line of a deliberate shutdown, as by a split brain resolver. That is no crash. */
  readonly endsOnPurpose?: RegExp | undefined;
}

/** The default checks of a data workload that do not apply to a system, each with the reason, which reports show. */
export interface SkippedDataChecks {
  /** Why members may return different data forever. Their member lists are still compared. */
  readonly convergence?: string | undefined;
  /** Why a read may return a value that no client wrote. */
  readonly 'phantom-values'?: string | undefined;
}
