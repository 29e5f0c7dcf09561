/** The state of a recorded run at one time. Seeks forwards and backwards by applying or undoing changes. */
import { at } from '../../../reports/circle/at.ts';
import { DEAD, DOWN, STATES } from '../../../reports/circle/states.ts';
import type { Recording } from './recording.ts';

export class PlaybackState {
  readonly run: Recording;
  readonly n: number;
  /**
   * The view matrix, row-major: the status that each observer (row) has for each subject (column). One column for a
   * rumor.
   */
  readonly views: Uint8Array;
  /** Indexed by status, then subject: the number of other members that have this status for the subject. */
  readonly statusCounts: readonly Uint16Array[];
  /** Each member's real state: DOWN, RUNNING or PAUSED. */
  readonly truth: Uint8Array;
  ms = 0;
  readonly #width: number;
  #nextChange = 0;
  #nextTransition = 0;

  constructor(run: Recording) {
    this.run = run;
    this.n = run.members.length;
    this.#width = run.tracksRumor ? 1 : this.n;
    this.views = new Uint8Array(this.n * this.#width);
    this.truth = new Uint8Array(this.n);
    this.statusCounts = STATES.map(() => new Uint16Array(this.n));
  }

  seek(ms: number): void {
    const { changedAt, truth, state, previous } = this.run;
    while (this.#nextChange < changedAt.length && at(changedAt, this.#nextChange) <= ms)
      this.#set(this.#nextChange++, state);
    while (this.#nextChange > 0 && at(changedAt, this.#nextChange - 1) > ms) this.#set(--this.#nextChange, previous);
    while (this.#nextTransition < truth.length && at(truth, this.#nextTransition).ms <= ms) {
      const { member, next } = at(truth, this.#nextTransition++);
      this.truth[member] = next;
    }
    while (this.#nextTransition > 0 && at(truth, this.#nextTransition - 1).ms > ms) {
      const undone = at(truth, --this.#nextTransition);
      this.truth[undone.member] = undone.previous;
    }
    this.ms = ms;
  }

  #set(change: number, to: Uint8Array): void {
    const { observer, subject } = this.run;
    const [observerIndex, subjectIndex, next] = [at(observer, change), at(subject, change), at(to, change)];
    const cell = observerIndex * this.#width + subjectIndex;
    if (observerIndex !== subjectIndex && !this.run.tracksRumor) {
      const [before, after] = [at(this.statusCounts, at(this.views, cell)), at(this.statusCounts, next)];
      before[subjectIndex] = at(before, subjectIndex) - 1;
      after[subjectIndex] = at(after, subjectIndex) + 1;
    }
    this.views[cell] = next;
  }

  /** Returns the status of `subject` in the view of `observer`. For a rumor, `subject` is ignored. */
  viewOf(observer: number, subject: number): number {
    return at(this.views, observer * this.#width + (this.run.tracksRumor ? 0 : subject));
  }

  name(member: number): string {
    return at(this.run.members, member);
  }

  /** Returns the members whose real state is `state`: DOWN, RUNNING or PAUSED. */
  membersIn(state: number): number[] {
    return Array.from(this.truth.keys()).filter((member) => this.truth[member] === state);
  }

  /** Returns the members that are not down but that at least one other member marks dead. */
  falsePositives(): number[] {
    const dead = at(this.statusCounts, DEAD);
    return Array.from(dead.keys()).filter((member) => at(dead, member) > 0 && this.truth[member] !== DOWN);
  }
}
