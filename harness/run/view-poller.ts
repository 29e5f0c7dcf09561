/** Polls the members' views in numbered rounds, and records the responses. */

import { type ComparedKeys, secondsBetweenLines, type ViewLine } from '../../domain/model/history.ts';
import { copiedMembers } from '../../domain/model/plans/copied-members.ts';
import type { Data } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { RunState } from './run-state.ts';

export class ViewPoller {
  readonly #run: RunState;
  #round = 0;
  /** The full views of this read. Members of a preformed cluster share view objects, and each is written only once. */
  readonly #recordedViews = new Set<Data>();
  #onRead: (() => void) | undefined;
  #pauses = 0;
  /** By round. */
  readonly #listeners = new Map<number, (line: ViewLine) => void>();

  constructor(run: RunState) {
    this.#run = run;
  }

  /** Polls until the heal. Only progress and the report need these polls. */
  pollDuringLoad(): void {
    const run = this.#run;
    const { members, loadPollEveryMs = 1000 * secondsBetweenLines(members.length) } = run.plan;
    const pollAgain = (): void => {
      if (run.phase !== 'load') return;
      if (this.#pauses === 0) this.poll();
      run.after(loadPollEveryMs, pollAgain);
    };
    run.cluster?.at(loadPollEveryMs * NS_PER_MS, pollAgain);
  }

  /** Returns a function that resumes them. */
  pauseLoadPolls(): () => void {
    this.#pauses++;
    return () => void this.#pauses--;
  }

  /** Asks for digests that cover these keys too. Returns a function that stops listening. */
  compare(members: readonly string[], scope: ComparedKeys, onResponse: (line: ViewLine) => void): () => void {
    const round = ++this.#round;
    this.#listeners.set(round, onResponse);
    this.#run.quiescence.startRound(members);
    for (const name of members) this.#run.cluster?.poll(name, round, false, scope);
    return () => void this.#listeners.delete(round);
  }

  /** Asks for the digests of the views. */
  poll(): void {
    this.#startRound(false);
  }

  /** Asks for the full views, and calls `onRead` once all members have responded. */
  readFully(onRead: () => void): void {
    this.#recordedViews.clear();
    this.#onRead = onRead;
    this.#startRound(true);
  }

  /** `line` has no view, and `view` is undefined unless the full view was asked for. */
  respond(line: ViewLine, view: Data | undefined): void {
    const { plan, record, quiescence } = this.#run;
    const isKnown = view === undefined || (plan.hasFormed === true && this.#recordedViews.has(view));
    if (!isKnown) this.#recordedViews.add(view);
    record(isKnown ? line : { ...line, view });
    this.#listeners.get(line.round)?.(line);
    if (line.round === this.#round) quiescence.onResponse(line);
    if (this.#run.phase === 'final' && quiescence.isComplete) this.#onRead?.();
  }

  /** A real system's Byzantine member need not respond. The final read asks it if it does, as it may own a shard. */
  #awaited(isFull: boolean): string[] {
    const { plan, members } = this.#run;
    const copied = copiedMembers(plan);
    return this.#run
      .healedMembers()
      .filter((name) => !copied.has(name) || (isFull && members.processes?.silentSince(name) === undefined));
  }

  #startRound(isFull: boolean): void {
    const run = this.#run;
    this.#round++;
    const polled = run.phase === 'load' ? run.members.namesIn('up') : this.#awaited(isFull);
    run.quiescence.startRound(polled);
    const scope = run.plan.steps && (run.phase === 'load' ? 'none' : 'auto');
    for (const name of polled) run.cluster?.poll(name, this.#round, isFull, scope);
  }
}
