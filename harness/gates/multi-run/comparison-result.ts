/** What a comparison of two builds has found. */
import type { RunComparison } from '../../../domain/slo/compare.ts';
import type { Priority } from '../../../domain/slo/decision/levels.ts';
import type { PrimaryResult } from '../../../domain/slo/decision/primary.ts';
import type { OneSidedDiscards } from '../../../domain/slo/discarded-runs.ts';
import type { JudgedFailure } from '../../../domain/slo/summary.ts';
import type { ComparedEvents } from './compare-events.ts';

/** The finding for which further pairs of runs are worth most. */
export interface OpenFinding {
  readonly priority: Priority;
  readonly p: number;
  /** The number of a new run that showed it, unless any plan would. */
  readonly run?: number | undefined;
  /** Names the metrics or the event, if it is about certain ones. */
  readonly question?: string | undefined;
}

export type OpenFailure = JudgedFailure & { readonly priority: Priority | undefined };

export interface ComparedRuns extends RunComparison {
  /** The evidence still needed to conclude that there is no regression. Undefined if there is enough. */
  readonly missing: string | undefined;
  /** An estimate of the runs of each side that would give that evidence, if runs can. */
  readonly runsNeeded?: number | undefined;
  readonly open?: OpenFinding | undefined;
  /** Losses of data and panics that only the new build has, unless they are regressions. Older decisions lack it. */
  readonly newFailures?: readonly OpenFailure[] | undefined;
  readonly events: ComparedEvents;
  readonly primary: readonly PrimaryResult[];
  /** By the name of a missed SLO: says that the old build missed it too. */
  readonly missedBefore: Readonly<Record<string, string>>;
  readonly oneSided?: OneSidedDiscards | undefined;
  /** How many runs of the baseline were discarded. */
  readonly discardedBefore?: number | undefined;
  /** The members overloaded the host in most runs of both sides. */
  readonly isTooLarge?: boolean;
}
