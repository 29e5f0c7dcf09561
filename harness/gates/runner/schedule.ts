/** Decides when each run of an experiment starts, and which runs are repeated. It knows no plans, clusters or files. */
import { asDiskFull } from '../../../domain/model/disk-full.ts';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { isStartFailure } from '../../../util/errors.ts';
import type { Host } from './host.ts';
import { Wakeup } from './wakeup.ts';

/** An overloaded run is kept after this many retries. */
const MAX_RETRIES = 6;
/**
 * After this many overloaded retries in a row without another cluster, the host is too slow, and retries stop until a
 * run counts.
 */
const MAX_FUTILE_RETRIES = 3;
/** Up to this many arms start together, so that they meet the same noise. */
const MAX_SIDE_BY_SIDE = 3;
/** How much a run without overload raises the concurrency. A long one is more evidence, and ends less often. */
const INCREASE = { min: 0.5, max: 2, msPerRun: 25_000 };
/** What an overloaded run multiplies the concurrency by. One that is kept has wasted no time. */
const DECREASE = { repeated: 0.5, kept: 0.7 };

export interface Attempt {
  readonly isOverloaded: boolean;
  /** What waited for a CPU, and for how long, if that is known. */
  readonly overload?: string | undefined;
  /** Its result holds whatever the load, so an overloaded run is not repeated. */
  readonly isConclusive: boolean;
}

export interface Schedule<Arm, Result extends Attempt> {
  /** Each runs once per round, so that a slow period of the host affects all of them. Rounds may overlap. */
  readonly arms: readonly Arm[];
  /** The numbers of the rounds, in the order in which they start and are reported. */
  readonly rounds: readonly number[];
  /** A round or a retry starts only if it is expected to finish by this value of `performance.now()`. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  readonly host: Host;
  /** The most runs that may be under way while this arm runs. */
  concurrencyOf(arm: Arm): number;
  /** Whether the host carries more. Not asked if no run is under way. */
  hasRoom(arm: Arm): boolean;
  /**
   * Once the host has been overloaded, the runs of a round start this far apart, so that their bursts of work do not
   * coincide.
   */
  readonly staggerMs?: number;
  /** Other runs of these arms are under way or have ended, so the load may be why a cluster does not start. */
  readonly isLater?: boolean;
  /** Returns the result of a run that need not be executed. */
  reuse(arm: Arm, round: number): Result | undefined;
  /** Resolves to undefined if aborted. */
  run(arm: Arm, round: number, signal: AbortSignal): Promise<Result | undefined>;
  /**
   * Receives the results in the order of `arms`, without runs that threw. Rounds after an incomplete one are not
   * reported.
   */
  onRound(results: readonly Result[], round: number): void;
  /**
   * Receives a run's error, and the schedule goes on. If unset, any error ends it; a full disk or a first round without
   * a result always does.
   */
  readonly onError?: ((error: unknown, arm: Arm) => void) | undefined;
  /** Receives an attempt's result or error, just before the run is queued again. */
  onDiscard?(
    attempt: { readonly result?: Result | undefined; readonly error?: unknown },
    arm: Arm,
    round: number,
  ): void;
  log(line: string): void;
}

export type StopReason = 'all' | 'budget' | 'interrupted' | 'error';

interface Task<Arm, Result> {
  readonly arm: Arm;
  readonly round: number;
  retries: number;
  outcome?: { readonly result?: Result | undefined; readonly error?: unknown } | undefined;
}

export function runSchedule<Arm, Result extends Attempt>(schedule: Schedule<Arm, Result>): Promise<StopReason> {
  const { host, arms, rounds } = schedule;
  host.remaining.set(schedule, arms.length * rounds.length);
  return new Scheduler(schedule).run().finally(() => host.remaining.delete(schedule));
}

class Scheduler<Arm, Result extends Attempt> {
  readonly #schedule: Schedule<Arm, Result>;
  readonly #failure = new AbortController();
  readonly #signal: AbortSignal;
  readonly #groupSize: number;
  readonly #running = new Set<Task<Arm, Result>>();
  readonly #queue: Task<Arm, Result>[] = [];
  readonly #unreported: { round: number; tasks: Task<Arm, Result>[]; startMs?: number }[] = [];
  readonly #host: Host;
  #turn = 0;
  #futileRetries = 0;
  #longestRoundMs = 0;
  #hasResult: boolean;
  readonly #wakeup = new Wakeup();

  constructor(schedule: Schedule<Arm, Result>) {
    this.#schedule = schedule;
    this.#host = schedule.host;
    this.#hasResult = schedule.isLater === true;
    this.#signal = AbortSignal.any([schedule.signal, this.#failure.signal]);
    this.#groupSize = schedule.arms.length <= MAX_SIDE_BY_SIDE ? schedule.arms.length : 1;
  }

  async run(): Promise<StopReason> {
    let ended: StopReason = 'all';
    for (const round of this.#schedule.rounds) {
      if (!(await this.#startRound(round))) {
        ended = this.#signal.aborted ? 'interrupted' : 'budget';
        break;
      }
    }
    while (this.#running.size > 0 || (this.#queue.length > 0 && !this.#signal.aborted)) {
      if (!this.#startSome()) await this.#wakeup.next();
    }
    this.#failure.signal.throwIfAborted();
    return this.#unreported.length > 0 ? 'interrupted' : ended;
  }

  /** Resolves once all runs of the round have started, or to false if they never will. */
  async #startRound(round: number): Promise<boolean> {
    const { arms, reuse } = this.#schedule;
    const tasks = arms.map((arm): Task<Arm, Result> => {
      const result = reuse(arm, round);
      return { arm, round, retries: 0, outcome: result && { result } };
    });
    // Rotate, so that no arm always starts first.
    const first = this.#turn++ % tasks.length;
    const missing = [...tasks.slice(first), ...tasks.slice(0, first)].filter(({ outcome }) => outcome === undefined);
    const entry = { round, tasks };
    this.#unreported.push(entry);
    this.#queue.push(...missing);
    this.#countDone(tasks.length - missing.length);
    this.#report();
    while (this.#queue.length > 0 && !this.#signal.aborted) {
      if (missing.length > 0 && !('startMs' in entry) && !this.#fitsBudget(this.#longestRoundMs)) {
        this.#queue.splice(-missing.length);
        this.#unreported.pop();
        return false;
      }
      if (!this.#startSome()) await this.#wakeup.next();
    }
    return this.#queue.length === 0;
  }

  #countDone(runs: number): void {
    const { remaining } = this.#host;
    remaining.set(this.#schedule, (remaining.get(this.#schedule) ?? 0) - runs);
  }

  #fitsBudget(ms: number): boolean {
    return performance.now() + ms <= this.#schedule.deadlineMs;
  }

  /** Starts the next run together with the others of its round, if there is room for them. */
  #startSome(): boolean {
    const { concurrencyOf, hasRoom } = this.#schedule;
    const [next] = this.#queue;
    if (next === undefined || this.#signal.aborted) return false;
    const peers = this.#queue.slice(0, this.#groupSize).filter(({ round }) => round === next.round);
    const { running } = this.#host;
    const tolerated = [...running.values(), ...peers.map(({ arm }) => concurrencyOf(arm))];
    const limit = Math.min(this.#host.limitFor(peers.length), ...tolerated);
    const group = peers.slice(0, limit);
    // A retry is queued just before its attempt ends.
    if (group.some((task) => this.#running.has(task))) return false;
    if (running.size > 0 && (running.size + group.length > limit || !hasRoom(next.arm))) return false;
    const entry = this.#unreported.find(({ round }) => round === next.round);
    if (entry !== undefined) entry.startMs ??= performance.now();
    const { staggerMs = 0 } = this.#host.decreases > 0 ? this.#schedule : {};
    for (const [place, task] of group.entries()) {
      this.#queue.splice(this.#queue.indexOf(task), 1);
      this.#running.add(task);
      running.set(task, concurrencyOf(task.arm));
      void this.#execute(task, place * staggerMs)
        .catch((error: unknown) => this.#failure.abort(error))
        .finally(() => {
          this.#running.delete(task);
          running.delete(task);
          this.#wakeup.notify();
        });
    }
    return true;
  }

  async #execute(task: Task<Arm, Result>, delayMs: number): Promise<void> {
    const { run, onError, log } = this.#schedule;
    // Yield to the event loop: short simulations never do, so Ctrl-C would be handled only after the last one.
    await new Promise((resolve) => (delayMs > 0 ? setTimeout(resolve, delayMs) : setImmediate(resolve)));
    if (this.#signal.aborted) return;
    const [startMs, decreases, wasAlone] = [performance.now(), this.#host.decreases, this.#host.limit < 2];
    const outcome: Task<Arm, Result>['outcome'] = await run(task.arm, task.round, this.#signal).then(
      (result) => ({ result }),
      (error: unknown) => ({ error }),
    );
    const { result, error } = outcome;
    if (result === undefined && error === undefined) return;
    this.#hasResult ||= result !== undefined;
    // Among the first runs, a failed start is the subject's fault. Later, the runs that were added may have caused it.
    const mayBeLoad = this.#hasResult || task.retries > 0 || task.round !== this.#unreported[0]?.round;
    const isOverloaded = result?.isOverloaded === true || (mayBeLoad && isStartFailure(error));
    if (!isOverloaded)
      this.#host.limit += Math.min(
        INCREASE.max,
        Math.max(INCREASE.min, (performance.now() - startMs) / INCREASE.msPerRun),
      );
    else if (decreases === this.#host.decreases) {
      // Arms whose results stand under load stay side by side.
      const [floor, factor] = result?.isConclusive === true ? [this.#groupSize, DECREASE.kept] : [1, DECREASE.repeated];
      this.#host.limit = Math.max(floor, Math.ceil(Math.min(this.#host.limit, this.#host.running.size) * factor));
      this.#host.decreases++;
    }
    const isDiscarded = isOverloaded && result?.isConclusive !== true;
    this.#futileRetries = isDiscarded ? this.#futileRetries + Number(task.retries > 0 && wasAlone) : 0;
    const mayRetry = task.retries < MAX_RETRIES && this.#futileRetries < MAX_FUTILE_RETRIES;
    if (isDiscarded && mayRetry && this.#fitsBudget(performance.now() - startMs)) {
      const concurrency = this.#schedule.concurrencyOf(task.arm);
      const warning =
        error instanceof Error
          ? `repeating a run: ${error.message}`
          : this.#host.overloadWarning(result?.overload ?? OVERLOADED, performance.now() - startMs, concurrency);
      if (warning !== undefined) log(warning);
      this.#schedule.onDiscard?.(outcome, task.arm, task.round);
      task.retries++;
      // The most retried run goes first, while the concurrency is lowest.
      this.#queue.splice(this.#queue.filter(({ retries }) => retries >= task.retries).length, 0, task);
      return;
    }
    if (error !== undefined && (onError === undefined || asDiskFull(error) !== undefined)) throw error;
    task.outcome = outcome;
    this.#countDone(1);
    this.#report();
  }

  #report(): void {
    try {
      while (!this.#failure.signal.aborted && this.#unreported[0]?.tasks.every(({ outcome }) => outcome)) {
        const { round, tasks, startMs = performance.now() } = this.#unreported[0];
        this.#unreported.shift();
        this.#longestRoundMs = Math.max(this.#longestRoundMs, performance.now() - startMs);
        const results = tasks.flatMap(({ outcome }) => outcome?.result ?? []);
        for (const { arm, outcome } of tasks) {
          if (outcome?.error === undefined) continue;
          if (!this.#hasResult && results.length === 0) throw outcome.error;
          this.#schedule.onError?.(outcome.error, arm);
        }
        this.#schedule.onRound(results, round);
      }
    } catch (error) {
      this.#failure.abort(error);
    }
  }
}
