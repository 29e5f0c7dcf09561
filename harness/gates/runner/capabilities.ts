/** What a command may add to an experiment. */
import type { BatchRunOptions } from '../../app/execution/run-once.ts';

export interface ExecutedRun<Result> {
  readonly result: Result;
  readonly isOverloaded?: boolean | undefined;
}

/** Executes single runs in another way than `runOnce`. The runner still decides which, when and how often. */
export interface Executor<A, Result> {
  /** How many simulations it can run at once. Defaults to one. */
  readonly threads?: number;
  /** Resolves to undefined if aborted. */
  execute(
    options: BatchRunOptions,
    task: { readonly arm: A; readonly run: number; readonly directory: string | undefined },
  ): Promise<ExecutedRun<Result> | undefined>;
}

/** Hears of each executed run at once, and not when its round is complete. */
export interface RunObserver<A, Result> {
  finished(result: Result, arm: A, run: number): void;
  discarded?(reason: string, arm: A): void;
}

/** For a command that keeps files of its own in a run's directory. */
export interface RunRecords<Result> {
  /** Replaces the check of a finished run's plan and history. A run without a result is repeated. */
  resultIn(directory: string): Result | undefined;
}
