/** The unit of a differential search: one plan and one schedule, run with both builds. */

import type { Plan } from '../../../domain/model/plan.ts';
import type { Margin } from '../../../domain/slo/margins.ts';

export interface Sides<T> {
  readonly old: T;
  readonly new: T;
}

/** A violation, or a property that could not be decided. */
export interface RunFailure {
  readonly verdict: 'invalid' | 'unknown';
  readonly property: string;
  readonly summary: string;
  /** When it happened, if its witness tells. */
  readonly atMs?: number | undefined;
  /** It was found by comparing the two runs, so that neither shows it alone. */
  readonly isRelative?: true | undefined;
}

/** A quantity of one run, of which less is better. */
export interface Measure extends Margin {
  readonly value: number;
  /** A run without a `count` has 0, and one without a `sample` has no value. A `log` is a count of one message. */
  readonly type: 'sample' | 'count' | 'log';
  /** For a count of errors, the text of the first. */
  readonly error?: string | undefined;
}

export interface RunOutcome {
  /** By signature, causes first. */
  readonly failures: ReadonlyMap<string, RunFailure>;
  /** By title. */
  readonly measures: ReadonlyMap<string, Measure>;
  /** In the order of their starts. */
  readonly calls: readonly { readonly action: string; readonly fromMs: number; readonly untilMs: number }[];
}

/** How a worker gets a trial's plan. */
export type Recipe =
  /** The plan of a plain search's trial with this number; `faults` leaves out its calls. */
  | { readonly type: 'sample'; readonly index: number }
  | { readonly type: 'faults'; readonly index: number }
  /** A cheap plan without calls, whose faults have been tried least. `tried` counts the trials by `faultFeaturesOf`. */
  | { readonly type: 'novel'; readonly tried: ReadonlyMap<string, number> }
  /** A short plan without faults. */
  | { readonly type: 'calls'; readonly actions: readonly string[] }
  | { readonly type: 'variant'; readonly parent: Plan; readonly clue: Clue }
  | { readonly type: 'given'; readonly plan: Plan };

export interface PlanSource {
  /** `end` gets the trial's first pair, or undefined if the recipe yielded no plan. */
  next(): { readonly recipe: Recipe; end(pair: Pair | undefined): void };
}

export interface PairTask {
  readonly recipe: Recipe;
  readonly trial: number;
  /** 0 runs the trial's plan as it was generated. Any other number gives it another seed. */
  readonly schedule: number;
  /** The old build runs only if the new one has a failure. */
  readonly isProbe?: boolean;
  /** The old build gets another seed than the new one. */
  readonly isIndependent?: boolean;
}

export interface Pair extends Pick<PairTask, 'trial' | 'schedule'>, Sides<RunOutcome> {
  /**
   * They differ in the settings of a new module, in versions if the new side runs both builds, or in independent seeds.
   */
  readonly plans: Sides<Plan>;
  readonly isMixed: boolean;
  /** The plan's kinds of fault and its options, by which trials are stratified. */
  readonly strata: readonly string[];
  /** The old build did not run, and `old` is `new`. */
  readonly isNewOnly: boolean;
  /** The time of the first line in which the histories differ. */
  readonly divergesAtMs: number | undefined;
  /** When the new build first ran each changed or nearby block, and the old build each deleted branch, ms. */
  readonly reached: ReadonlyMap<number, number>;
  /** Roughly proportional to the CPU time of its runs, but the same on every machine. */
  readonly cost: number;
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

/** Returns the plan from which both of a pair's follow. */
export const planOf = ({ plans, isMixed }: Example): Plan => (isMixed ? plans.new : plans.old);

export interface Finding extends Sides<number> {
  /** A failure's signature, or a measure's title. */
  readonly name: string;
  /** If it is set, `old` and `new` count the runs that had it. Otherwise they are means, in `unit`. */
  readonly failure?: RunFailure | undefined;
  /** For a count of errors, the text of one. */
  readonly error?: string | undefined;
  readonly unit: string;
  readonly pairs: number;
  /** Which pairs were compared: `all plans`, `plans with loss`, `the plan of trial 7`. */
  readonly scope: string;
  readonly example: Example;
}

export const ALL_PLANS = 'all plans';

/** What preceded an event of a run. */
export interface Clue {
  readonly atMs: number;
  /** When its cause acted, if that was earlier. */
  readonly causeMs?: number | undefined;
  /** Of the calls that were in progress or had just ended, or else of all earlier ones, the latest first. */
  readonly actions: readonly string[];
}
