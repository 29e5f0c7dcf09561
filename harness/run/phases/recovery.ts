/** The phases between the heal and the end of the final read: polling until there is no reason to wait, and reading. */

import type { FinalReads } from '../../../domain/facts/stored-keys.ts';
import { responseBoundMs } from '../../../domain/model/claims/channel-claims.ts';
import { withoutCopied } from '../../../domain/model/plans/copied-members.ts';
import { plannedStoredKeys, readBudgetMs } from '../../../domain/model/plans/stored-keys.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Load } from '../load.ts';
import type { Reactions } from '../reactions.ts';
import type { RunState } from '../run-state.ts';
import type { ViewPoller } from '../view-poller.ts';
import type { Coroutine } from './coroutine.ts';
import { decideWait, isPastDeadline, isResponseOverdue, STEADY_POLLS, type WaitState } from './wait-conditions.ts';

/** Timeout for a member's final read, which may cover many keys. */
const READ_TIMEOUT_MS = 10_000;
const MIN_REREAD_MS = 500;
/** Once its members agree, a real system gets only one of so many polls. */
const POLLS_PER_READ = 8;
/** The time that a busy driver gets for each read of a stored key, and for all of them. */
const DRIVER_MS = { perRead: 3, max: 60_000 } as const;

/**
 * `repeat`: the views differ again, for example by a short suspicion, or keys were unreadable, and there is time left.
 */
export type ReadOutcome = 'converged' | 'not-converged' | 'repeat';

export interface RecoveryParts {
  readonly run: RunState;
  readonly load: Pick<Load, 'hasPendingOperations' | 'isServicePending'>;
  readonly poller: ViewPoller;
  readonly reactions: Reactions;
  /** Undefined unless the run reads a real system's keys again until it has them all. */
  readonly finalReads: FinalReads | undefined;
}

export class Recovery {
  readonly #parts: RecoveryParts;
  readonly #healedAtMs: number;
  #steadyPolls = 0;
  /** How long after the heal a member was last starting. It postpones the deadline, at most doubling it. */
  #startingMs = 0;
  /** How long after the heal a member was last within its grace period. That limit counts from here. */
  #graceMs = 0;
  /** How long after the heal a condition last restarted the deadline. */
  #restartedMs = 0;

  /** `healedAtMs` is later than planned on a busy host. */
  constructor(parts: RecoveryParts, healedAtMs: number) {
    this.#parts = parts;
    this.#healedAtMs = healedAtMs;
  }

  /** Polls until no condition of wait-conditions.ts holds. */
  *wait(): Coroutine {
    const { run } = this.#parts;
    for (;;) {
      const state = this.#assessLastPoll();
      const wait = decideWait(state);
      if (wait === undefined) return;
      run.waitingFor = wait.reason;
      if (wait.restartsDeadline) this.#restartedMs = state.sinceHealMs;
      yield* this.#poll();
    }
  }

  /** Reads the full views. If the read is to be repeated, this includes the pause before the next poll. */
  *readFinal(): Coroutine<ReadOutcome> {
    const { run, finalReads } = this.#parts;
    if (!(yield* this.#readViews())) return 'not-converged';
    const clock = this.#clock();
    const { sinceHealMs, deadlineFromMs, limits } = clock;
    run.quiescence.endRound(sinceHealMs);
    const hasConverged = this.#isQuiescent(sinceHealMs);
    const mustReread = finalReads?.isIncomplete === true && this.#silentSinceMs().length === 0;
    if ((hasConverged && !mustReread) || isPastDeadline(clock)) return hasConverged ? 'converged' : 'not-converged';
    run.phase = 'heal';
    run.waitingFor = hasConverged ? 'reads' : 'agreement';
    // Reading all keys is expensive, so the pauses grow.
    const leftMs = deadlineFromMs + limits.deadlineMs - sinceHealMs;
    const pauseMs = hasConverged ? Math.min(leftMs, Math.max(MIN_REREAD_MS, sinceHealMs / 2)) : limits.pollEveryMs;
    yield (resume) => run.after(pauseMs, resume);
    return 'repeat';
  }

  /** Returns whether all members responded in time. */
  *#readViews(): Coroutine<boolean> {
    const { run, poller } = this.#parts;
    const timeoutMs = READ_TIMEOUT_MS + this.#storedKeysMs();
    run.phase = 'final';
    run.record({ type: 'phase', time: run.now(), phase: 'final' });
    let isComplete = false;
    yield (resume) => {
      poller.readFully(() => {
        isComplete = true;
        resume();
      });
      run.after(timeoutMs, resume);
    };
    return isComplete;
  }

  /** One driver reads for all members, and their budgets do not advance while it is behind. */
  #storedKeysMs(): number {
    const { plan, quiescence } = this.#parts.run;
    if (plan.systemData?.writeOnceKeys === undefined) return 0;
    const keys = plannedStoredKeys(plan);
    const reads = quiescence.context.cluster === 'sim' ? 0 : plan.members.length * (keys.writeOnce + keys.preload);
    return readBudgetMs(keys) + Math.min(DRIVER_MS.max, DRIVER_MS.perRead * reads);
  }

  /** A poll that reads a real system's data may outlast the interval. It is awaited, so that reads do not pile up. */
  *#poll(): Coroutine {
    const { run, poller } = this.#parts;
    const { closing: limits, systemData, operationTimeoutMs } = run.plan;
    const isReading = (): boolean =>
      systemData?.isCompared === true && run.quiescence.awaitsResponse((name) => run.members.isUp(name));
    // A real system's statuses arrive anyway, and the final read compares everything again.
    const isSteady = this.#steadyPolls >= STEADY_POLLS && run.hasAdapter && run.cluster?.kind !== 'sim';
    if (!isSteady || this.#steadyPolls % POLLS_PER_READ === 0) poller.poll();
    const timeoutAt = run.now() + operationTimeoutMs * NS_PER_MS;
    do yield (resume) => run.after(limits.pollEveryMs, resume);
    while (isReading() && run.now() < timeoutAt);
  }

  #assessLastPoll(): WaitState {
    const { run, load, reactions } = this.#parts;
    const { members, quiescence } = run;
    const clock = this.#clock();
    const isAwaited = (name: string): boolean => {
      const since = members.processes?.silentSince(name);
      return !members.nonCoreMembers.has(name) && (since === undefined || !isResponseOverdue(clock, since / NS_PER_MS));
    };
    const isStarting = withoutCopied(run.plan, [...members.namesIn('starting'), ...members.restarting]).some(isAwaited);
    run.quiescence.endRound(clock.sinceHealMs);
    const isSteady = this.#isQuiescent(clock.sinceHealMs) && !isStarting && !load.hasPendingOperations;
    this.#steadyPolls = isSteady ? this.#steadyPolls + 1 : 0;
    if (members.restarting.length > 0) {
      const periods = run.plan.faults.map((fault) => ('graceMs' in fault ? (fault.graceMs ?? 0) : 0));
      this.#graceMs = Math.min(clock.sinceHealMs, Math.max(0, ...periods));
    }
    // The time bounds begin after the last start, and for a real system after its last operation.
    if (isStarting || (members.processes !== undefined && load.hasPendingOperations))
      this.#startingMs = Math.min(clock.sinceHealMs, this.#graceMs + clock.limits.deadlineMs);
    return {
      ...clock,
      startingMs: this.#startingMs,
      deadlineFromMs: this.#deadlineFromMs,
      steadyPolls: this.#steadyPolls,
      silentSinceMs: this.#silentSinceMs(),
      isReactionPending: !quiescence.endsEarly && reactions.isAnyPending,
      quiescence,
    };
  }

  get #deadlineFromMs(): number {
    return Math.max(this.#startingMs, this.#restartedMs);
  }

  /** Its time does not advance during stalls of the host, so that the subject gets all of its bounds. */
  #clock() {
    const { run } = this.#parts;
    const nowNs = run.now() - run.stalls.postponement(this.#healedAtMs * NS_PER_MS, run.now());
    return {
      nowNs,
      healedAtMs: this.#healedAtMs,
      sinceHealMs: nowNs / NS_PER_MS - this.#healedAtMs,
      deadlineFromMs: this.#deadlineFromMs,
      graceMs: this.#graceMs,
      limits: run.plan.closing,
      responseBoundMs: responseBoundMs(run.quiescence.context),
    };
  }

  #isQuiescent(sinceHealMs: number): boolean {
    const { quiescence, members } = this.#parts.run;
    if (this.#parts.load.isServicePending(this.#healedAtMs * NS_PER_MS)) return false;
    return quiescence.isQuiescent(sinceHealMs) && !members.isAwaitingReadiness;
  }

  #silentSinceMs(): number[] {
    const { plan, members } = this.#parts.run;
    const { processes, nonCoreMembers } = members;
    if (processes === undefined) return [];
    return withoutCopied(plan, [...members.namesIn('starting'), ...members.namesIn('up')])
      .filter((name) => !nonCoreMembers.has(name))
      .flatMap((name) => processes.silentSince(name) ?? [])
      .map((sinceNs) => sinceNs / NS_PER_MS);
  }
}
