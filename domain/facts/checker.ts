/** The checker contract: turns the facts derived from a history into property results. */
import type { Conditions, Observation } from '../../impl/protocol.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type { HistoryLine, LineType, ObserveLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import type { RecoveryPart } from '../model/results/recoveries.ts';
import type { PropertyResult } from '../model/verdict.ts';
import type { Facts } from './facts.ts';
import type { ProbedMember } from './final-probes.ts';
import type { AmountName } from './metrics/declarations/amounts.ts';
import type { Stalls } from './timeline/stalls.ts';
import type { Timeline } from './timeline.ts';

export interface CheckContext {
  readonly plan: PlanWithoutOps;
  /** The kinds of operation (`f`) in the plan, by protocol. The operations themselves are in the history. */
  readonly planned: ReadonlyMap<string, ReadonlySet<string>>;
  /** The cluster type (`sim`, `local`, ...), from the history's header or the run in progress. */
  readonly cluster: string;
  readonly channels: readonly CheckedChannel[];
  readonly conditions: Conditions;
  /** The facts of the history so far. Each line is added to them before a checker sees it. */
  readonly facts: Facts;
  /** The part of the facts that most checkers use. */
  readonly timeline: Timeline;
}

/** What is known before a run. */
export type PlanContext = Omit<CheckContext, 'facts' | 'timeline'>;

/** Classifies a history line: an observation by its kind, any other line by its type. */
export type LineKind = Exclude<LineType, 'observe'> | Observation['kind'];

export function lineKindOf(line: HistoryLine): LineKind {
  return line.type === 'observe' ? line.kind : line.type;
}

/**
 * Memory may grow with what is checked (operations, suspicions), but not with the number of lines. Each line costs O(1)
 * amortised.
 */
export interface Checker {
  /** The kinds of line to pass to `line`. Request only what the facts do not already record. */
  readonly lineKinds?: readonly LineKind[];
  /** Must not retain lines, except those that can become a witness. */
  line?(line: HistoryLine): void;
  /** Called after the last line. Returns any number of property results, in display order. */
  end(): readonly PropertyResult[];
  /**
   * Counts failures after the last line, without regard to claims and exemptions. Not called unless the run is
   * measured.
   */
  amounts?(): Iterable<CountedAmount>;
}

/** Amounts of the same name are added up. One with `of` at 0 was due, but could not be counted. */
export type CountedAmount = readonly [name: AmountName, count: number, of: number];

/** The result for one property. Undefined if the protocol makes no claim about it. */
export type MaybeResult = PropertyResult | undefined;

/**
 * Keeps a run going, up to its deadline, while a checker lacks evidence. It sees observations at once; on real clusters
 * the facts lag.
 */
export interface EvidenceWatch {
  readonly reason: 'epoch' | 'calls' | 'suspicions';
  observe(line: ObserveLine): void;
  /** Called only after the heal. */
  isPending(context: CheckContext): boolean;
}

/** Whether a real system's final probes must go on. `probed` and `stalls` are ahead of the context's facts. */
export type NeedsProbes = (context: CheckContext, probed: readonly ProbedMember[], stalls: Stalls) => boolean;

export interface NamedChecker {
  readonly name: string;
  readonly create: CreateChecker;
  /** Returns undefined if the plan does not wait for this checker. */
  watch?(context: CheckContext): EvidenceWatch | undefined;
  readonly needsProbes?: NeedsProbes;
  readonly recoveryBounds?: RecoveryBounds;
}

/** Returns how long a `check` step must wait for each part, in ms, before the final checks can call it late. */
export type RecoveryBounds = (context: CheckContext, channel: CheckedChannel) => Readonly<Record<RecoveryPart, number>>;

export type CreateChecker = (context: CheckContext) => Checker;
