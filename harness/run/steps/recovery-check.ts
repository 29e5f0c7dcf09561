/** The steps that wait for a recovery, and how long they wait. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { promisesConvergence } from '../../../domain/facts/recovery/guarantees.ts';
import { servingAmong } from '../../../domain/model/plans/groups.ts';
import type { RecoveryPart } from '../../../domain/model/results/recoveries.ts';
import { type Coroutine, runCoroutine } from '../phases/coroutine.ts';
import { elapsedMs, type Missing, sleep, waitFor } from './deadline.ts';
import { type Goal, type Pending, RecoveryWatch, type WatchParts } from './recovery-watch.ts';
import { ServiceRequests } from './service-requests.ts';

/** The final checks allow for the uncertain end of a fault. */
const MARGIN_MS = 500;

export interface CheckParts extends Omit<WatchParts, 'requests' | 'channels'> {
  /** Returns the claims and bounds under the faults so far. This is slow in a long run. */
  contextSoFar(): CheckContext;
}

export class RecoveryCheck {
  /** If a check gave up on agreement: how long the cluster had then been without faults and load. */
  overdueAfterMs = 0;
  readonly #parts: CheckParts & WatchParts;
  #context: CheckContext | undefined;
  /** Observes the last recovery while the steps sleep or wait. */
  #background: RecoveryWatch | undefined;

  constructor(parts: CheckParts) {
    const { run, load, log } = parts;
    const channels = run.quiescence.context.channels
      .filter(promisesConvergence)
      // An interactive run cannot pause its load, which keeps the data apart.
      .filter(({ role }) => run.plan.steps !== undefined || role === 'membership');
    this.#parts = { ...parts, channels, requests: new ServiceRequests(run, load, log) };
  }

  /** The step `check`. */
  *check(startupMs: number): Coroutine<Missing> {
    const { run, load, watch, log, requests } = this.#parts;
    const [resume, recovery] = [load.continuous?.pause(), this.#begin('check')];
    try {
      const givesUp = (pending: Pending, waitedMs: number): boolean => {
        const isOverdue = this.#isOverdue(pending, waitedMs);
        if (isOverdue && pending.part !== 'service') this.overdueAfterMs = waitedMs;
        return isOverdue;
      };
      const missing =
        (yield* waitFor(run, startupMs, () => watch.whyNotUp())) ?? (yield* recovery.run(givesUp))?.reason;
      if (missing === undefined && !log.service.hasBaseline)
        yield* requests.sendBaseline(servingAmong(run.plan, watch.expected));
      return missing;
    } finally {
      requests.nextCheck();
      resume?.();
    }
  }

  /** The check with which a checkpoint begins. Returns what it gave up on. The caller pauses the load. */
  checkForCheckpoint(): Coroutine<Pending | undefined> {
    return this.#begin('checkpoint').run((pending, waitedMs) => this.#isOverdue(pending, waitedMs));
  }

  /** How many members a comparison needs: a view can be wrong by itself, and data only beside other data. */
  get fewestCompared(): number | undefined {
    const { channels } = this.#parts;
    if (channels.length === 0) return undefined;
    return channels.some(({ role }) => role === 'membership') ? 1 : 2;
  }

  /** The wait `converged`, which may run under faults. */
  *converge(withinMs: number): Coroutine<Missing> {
    const { run, load } = this.#parts;
    const [resume, since] = [load.continuous?.pause(), run.now()];
    const wasWatching = this.#background?.isOver === false;
    const pending = yield* this.#begin('agreement', wasWatching).run(() => elapsedMs(run, since) >= withinMs);
    resume?.();
    if (wasWatching) this.watchRecovery();
    return pending?.reason;
  }

  /**
   * Call when faults have ended. Unless a check or another fault follows at once, this times the recovery of a real
   * system, whose data and service only requests show.
   */
  watchRecovery(): void {
    const { run, log, requests, watch } = this.#parts;
    if (requests.kinds.length === 0 || log.schedule.isBlocked) return;
    const recovery = this.#begin('recovery');
    this.#background = recovery;
    function* observe(): Coroutine {
      yield* sleep(run, 0);
      yield* waitFor(run, Infinity, () => (recovery.isOver ? undefined : watch.whyNotUp()));
      yield* recovery.run(() => false);
    }
    runCoroutine(observe(), () => run.phase !== 'load');
  }

  stopWatching(): void {
    if (this.#background !== undefined) this.#background.isOver = true;
  }

  #begin(goal: Goal, sendsRequests?: boolean): RecoveryWatch {
    this.stopWatching();
    return new RecoveryWatch(this.#parts, goal, sendsRequests);
  }

  /** The longest time that convergence may take after the faults so far. */
  get boundMs(): number {
    return this.#boundOf(this.#parts.contextSoFar(), 'data');
  }

  #boundOf(context: CheckContext, part: RecoveryPart, channel?: string): number {
    const { recoveryBounds } = this.#parts.run.quiescence;
    const channels = context.channels.filter(({ name }) => name === (channel ?? name));
    const bounds = channels.map((one) => recoveryBounds?.(context, one)[part] ?? context.plan.closing.deadlineMs);
    return Math.max(...bounds) + MARGIN_MS;
  }

  /** More faults can lengthen a bound, so one that has passed is computed again. */
  #isOverdue({ part, channel }: Pending, waitedMs: number): boolean {
    if (part === undefined) return false;
    const { contextSoFar } = this.#parts;
    const isPast = (context: CheckContext): boolean => waitedMs > this.#boundOf(context, part, channel);
    this.#context ??= contextSoFar();
    if (!isPast(this.#context)) return false;
    this.#context = contextSoFar();
    return isPast(this.#context);
  }
}
