/** Executes the jobs of one track with the runner, and reports each build's runs in the order of their numbers. */
import { existsSync } from 'node:fs';
import { SIDES, type Side } from '../../../domain/slo/decision/signal.ts';
import { isMemberStartFailure, isStartFailure } from '../../../util/errors.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import { type Arm, concurrencyOf } from '../runner/arm.ts';
import { type Experiment, Runner } from '../runner/experiment.ts';
import { planNumberIn } from '../runner/finished-runs.ts';
import { RunDurations } from './run-durations.ts';
import type { SharedBudget } from './shared-budget.ts';
import type { Counts, Job, Model, TrackRuns, Want } from './track.ts';

type StoredArm = Arm & Required<Pick<Arm, 'directoryOf'>>;

export interface TrackExperiment<A extends StoredArm, Result>
  extends Pick<
    Experiment<A, Result>,
    'measure' | 'isConclusive' | 'onDiscard' | 'parallel' | 'output' | 'log' | 'logDetail'
  > {
  /** See `Experiment`. */
  showsFailure(result: Result, arm: A): boolean;
  readonly arms: { readonly before?: A | undefined; readonly after: A };
  readonly budget: SharedBudget;
  readonly signal: AbortSignal;
  /** How long a run takes at least. */
  readonly leastMs: number;
  /** An old build whose first cluster does not start is left out, and does not end the track. */
  onControlFailure?(error: Error): void;
  onStart?(run: number, model: Model | undefined): void;
  onResult(result: Result, arm: A, run: number): void;
}

export class StoredTrackRuns<A extends StoredArm, Result> implements TrackRuns {
  readonly started = { before: 0, after: 0 };
  /** The runs that were reported, without gaps. */
  readonly finished = { before: 0, after: 0 };
  /** The highest number of each side's stored runs. */
  readonly #stored = { before: 0, after: 0 };
  readonly #experiment: TrackExperiment<A, Result>;
  readonly #runner: Runner<A, Result>;
  readonly #failure = new AbortController();
  readonly #waiting = { before: new Map<number, Result>(), after: new Map<number, Result>() };
  readonly #underWay = new Set<{ readonly startMs: number }>();
  readonly #durations = new RunDurations();
  #hasControl: boolean;
  /** How many runs of the new build had finished when the time limit ended the others. */
  #afterAtLimit = Infinity;

  constructor(experiment: TrackExperiment<A, Result>) {
    const { arms, budget, signal } = experiment;
    this.#experiment = experiment;
    this.#hasControl = arms.before !== undefined;
    const all = { ...experiment, arms: SIDES.flatMap((side) => arms[side] ?? []), runs: 1, replacesOtherBuilds: true };
    const ends = AbortSignal.any([signal, budget.cutOff, this.#failure.signal]);
    budget.cutOff.addEventListener('abort', () => {
      this.#afterAtLimit = this.finished.after + this.#waiting.after.size;
    });
    this.#runner = new Runner({ ...all, keepsFewPages: budget.limit !== undefined }, budget.host, ends, budget.cutOff);
  }

  /** Finds the runs of an earlier call. They all count, whatever is wanted now. */
  async resume(maxRuns: number): Promise<Want> {
    for (const [arm, run] of await this.#runner.readStored(maxRuns)) {
      const side = this.#sideOf(arm);
      this.#stored[side] = Math.max(this.#stored[side], run);
    }
    return { priority: 'first', before: this.#stored.before, after: Math.max(this.#stored.before, this.#stored.after) };
  }

  get isBusy(): boolean {
    return this.#underWay.size > 0;
  }

  get isClosed(): boolean {
    return this.#failure.signal.aborted;
  }

  expectedMs(): number {
    const spentMs = [...this.#underWay].map(({ startMs }) => performance.now() - startMs);
    return this.#durations.expectedMs(Math.max(this.#experiment.leastMs, ...spentMs));
  }

  hasRoom({ sides }: Job): boolean {
    const { budget, parallel, arms } = this.#experiment;
    const fresh = this.#armsOf(sides).filter((arm) => !this.#runner.isStored(arm, this.started[this.#sideOf(arm)] + 1));
    return fresh.length === 0 || budget.host.admits(fresh.length, concurrencyOf(arms.after.target, parallel));
  }

  start({ sides, model }: Job): void {
    const [run = 0] = sides.map((side) => ++this.started[side]);
    const [job, arms] = [{ startMs: performance.now() }, this.#armsOf(sides)];
    if (arms.length === 0) return;
    const isFresh = arms.some((arm) => !this.#runner.isStored(arm, run));
    this.#underWay.add(job);
    void this.#run(arms, run, sides.includes('after') ? model : undefined)
      .then((ended) => {
        const ms = performance.now() - job.startMs;
        const isCutOff = ended !== 'all' || this.#experiment.budget.cutOff.aborted;
        if (!isCutOff && isFresh) this.#durations.addFinished(ms);
        if (isCutOff && sides.includes('after')) this.#durations.addCutOff(ms);
      })
      .catch((error: unknown) => this.#failure.abort(error))
      .finally(() => {
        this.#underWay.delete(job);
        this.#experiment.budget.wakeup.notify();
      });
  }

  async #run(arms: readonly A[], run: number, model: Model | undefined) {
    if (model !== undefined) {
      // An earlier call may have moved the model to a lower number.
      const origin = planNumberIn(this.#experiment.arms.after.directoryOf(model.run) ?? '') ?? model.run;
      if (origin < run) this.#experiment.onStart?.(run, { ...model, run: origin });
    }
    return this.#runner.runAdmitted(arms, run, {
      onResult: (result, arm) => {
        const side = this.#sideOf(arm);
        this.#waiting[side].set(run, result);
        this.#reportInOrder(side);
      },
      onError: (error, arm) => {
        const { onControlFailure } = this.#experiment;
        const isTolerated = arm.isControl && this.finished.before === 0 && this.#waiting.before.size === 0;
        if (!(isTolerated && onControlFailure && isMemberStartFailure(error))) throw error;
        if (this.#hasControl) onControlFailure(error);
        this.#hasControl = false;
      },
    });
  }

  #reportInOrder(side: Side): void {
    while (this.#waiting[side].has(this.finished[side] + 1)) this.#report(side, this.finished[side] + 1);
  }

  #report(side: Side, run: number): void {
    const result = this.#waiting[side].get(run) as Result;
    this.#waiting[side].delete(run);
    this.#experiment.onResult(result, this.#experiment.arms[side] as A, ++this.finished[side]);
  }

  #armsOf(sides: readonly Side[]): A[] {
    return sides.flatMap((side) => (side === 'before' && !this.#hasControl ? [] : (this.#experiment.arms[side] ?? [])));
  }

  #sideOf(arm: A): Side {
    return arm.isControl ? 'before' : 'after';
  }

  /**
   * Reports the runs that wait for an earlier one that has no result, and writes the reports. Rejects with the error
   * that ended the track, unless a cluster could not run after others had: their failures outrank that `error`.
   */
  async end(): Promise<{ readonly cutOff: Counts; readonly isOverdue: boolean; readonly error: Error | undefined }> {
    const { arms, signal, output } = this.#experiment;
    const error: Error | undefined = this.#failure.signal.reason;
    if (error && !this.#runner.hasRuns && !arms.after.target.keepsLogs) output?.discard();
    if (error && !(this.#runner.hasRuns && isStartFailure(error))) throw error;
    const cutOff = { before: 0, after: 0 };
    for (const arm of this.#armsOf(SIDES)) {
      if (signal.aborted || error) this.#reportFailures(arm);
      else cutOff[this.#sideOf(arm)] = this.#closeGaps(arm);
    }
    await this.#runner.writeReports();
    const isOverdue = this.started.after > this.#afterAtLimit && this.#durations.isOverdue;
    return { cutOff, isOverdue, error: error ?? this.#runner.keptError };
  }

  /** Removes the runs that the time limit ended without a failure, and returns how many. Later ones take their numbers. */
  #closeGaps(arm: A): number {
    const side = this.#sideOf(arm);
    const last = Math.max(this.started[side], this.#stored[side]);
    for (let run = this.finished[side] + 1; run <= last || existsSync(arm.directoryOf(run) ?? ''); run++) {
      if (this.#waiting[side].has(run)) this.#reportAsNext(arm, run);
      else removeResults(arm.directoryOf(run) ?? '');
    }
    return this.started[side] - this.finished[side];
  }

  /** The other runs keep their numbers, so that the command can resume. */
  #reportFailures(arm: A): void {
    const side = this.#sideOf(arm);
    for (const [run, result] of [...this.#waiting[side]].sort(([a], [b]) => a - b)) {
      if (!this.#waiting[side].has(run) || !this.#experiment.showsFailure(result, arm)) continue;
      removeResults(arm.directoryOf(this.finished[side] + 1) ?? '');
      this.#reportAsNext(arm, run);
      this.#reportInOrder(side);
    }
  }

  #reportAsNext(arm: A, run: number): void {
    const side = this.#sideOf(arm);
    this.#runner.renumber(arm, run, this.finished[side] + 1);
    this.#report(side, run);
  }
}
