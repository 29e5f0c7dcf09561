/** The unit of a differential search: one plan and one schedule, run with both builds. */

import type { Plan } from '../../../harness/model/plan.ts';
import type { Simplification } from './simplifications.ts';

export interface Sides<T> {
  readonly old: T;
  readonly new: T;
}

/** A violation, or a property that could not be decided. */
export interface RunFailure {
  readonly verdict: 'invalid' | 'unknown';
  readonly property: string;
  readonly summary: string;
}

/** A quantity of one run, of which less is better. */
export interface Measure {
  readonly value: number;
  readonly unit: string;
  /** The smallest absolute change that counts. */
  readonly least: number;
  /** Multiplies the smallest relative change that counts. */
  readonly margin: number;
  /** A run without a `count` has 0, and one without a `sample` has no value. A `log` is a count of one message. */
  readonly type: 'sample' | 'count' | 'log';
}

export interface RunOutcome {
  readonly historyHash: string;
  /** Roughly proportional to its CPU time, but the same on every machine. */
  readonly cost: number;
  /** By signature. */
  readonly failures: ReadonlyMap<string, RunFailure>;
  /** By title. */
  readonly measures: ReadonlyMap<string, Measure>;
}

export interface PairTask {
  readonly simplification?: Simplification | undefined;
  readonly trial: number;
  /** 0 runs the trial's plan as it was generated. Any other number gives it another seed. */
  readonly schedule: number;
}

export interface Pair extends PairTask, Sides<RunOutcome> {
  /** They differ only if the new side runs both builds side by side. */
  readonly plans: Sides<Plan>;
  readonly isMixed: boolean;
  /** The plan's kinds of fault and its options, by which trials are stratified. */
  readonly strata: readonly string[];
}

/** A pair that shows a finding. */
export type Example = Pick<Pair, 'trial' | 'schedule' | 'plans' | 'isMixed' | 'strata'>;

export const exampleOf = ({ trial, schedule, plans, isMixed, strata }: Example): Example => ({
  trial,
  schedule,
  plans,
  isMixed,
  strata,
});

export interface Finding extends Sides<number> {
  /** A failure's signature, or a measure's title. */
  readonly name: string;
  /** If it is set, `old` and `new` count the runs that had it. Otherwise they are means, in `unit`. */
  readonly failure?: RunFailure | undefined;
  readonly unit: string;
  readonly pairs: number;
  /** Which pairs were compared: `all plans`, `plans with loss`, `the plan of trial 7`. */
  readonly scope: string;
  readonly example: Example;
}

export const costOf = (pair: Sides<RunOutcome>): number => pair.old.cost + pair.new.cost;

export const ALL_PLANS = 'all plans';
