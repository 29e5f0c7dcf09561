/**
 * Counts false positives, suspicions and informed members over time, and records the key moments at which they change.
 */
import { at } from '../../../reports/circle/at.ts';
import { ALIVE, DEAD, DOWN, STATES, SUSPECT } from '../../../reports/circle/states.ts';
import { Curve } from './curve.ts';
import type { KeyMoment } from './recording.ts';

export class PlaybackTally {
  readonly moments: KeyMoment[] = [];
  readonly #members: readonly string[];
  readonly #tracksRumor: boolean;
  /** Indexed by status, then subject: the number of other members that have this status for the subject. */
  readonly #statusCounts: readonly Int32Array[];
  readonly #truth: Uint8Array;
  /** Pairs in which a running member is marked dead. For a rumor, this counts the informed members instead. */
  readonly #falsePositives = new Curve();
  readonly #suspected = new Curve();
  /** Pairs in which a member that is down is marked dead. */
  readonly #detected = new Curve();
  /** Whether bootstrap has completed: at some point all members saw each other as alive. */
  #isFormed = false;

  constructor(members: readonly string[], tracksRumor: boolean) {
    this.#members = members;
    this.#tracksRumor = tracksRumor;
    this.#statusCounts = STATES.map(() => new Int32Array(members.length));
    this.#truth = new Uint8Array(members.length);
  }

  /** Records that a member received the rumor, or lost it. */
  onRumor(ms: number, member: number, hasRumor: boolean): void {
    this.#falsePositives.add(ms, hasRumor ? 1 : -1);
    if (!hasRumor) return;
    const [informed, n] = [this.#falsePositives.value, this.#members.length];
    if (informed === 1) this.#addMoment(ms, `${this.#name(member)} makes the first delivery`);
    if (informed === Math.ceil(n / 2)) this.moments.push({ ms, text: 'half have received it', coverage: 'half' });
    if (informed === n) this.moments.push({ ms, text: 'all have received it', coverage: 'all' });
  }

  /** Records that the status of `subject` in the view of `observer` changed from `before` to `next`. */
  onViewChange(ms: number, observer: number, subject: number, before: number, next: number): void {
    this.#count(before, subject, -1);
    this.#count(next, subject, 1);
    this.#suspected.add(ms, Number(next === SUSPECT) - Number(before === SUSPECT));
    const isDown = this.#truth[subject] === DOWN;
    const dead = isDown ? this.#detected : this.#falsePositives;
    dead.add(ms, Number(next === DEAD) - Number(before === DEAD));
    if (next === SUSPECT && this.#suspected.value === 1 && this.#isFormed)
      this.moments.push({ ms, text: `${this.#name(observer)} suspects ${this.#name(subject)}`, isSuspicion: true });
    if (next === DEAD && isDown && at(at(this.#statusCounts, DEAD), subject) === 1)
      this.#addMoment(ms, `${this.#name(observer)} detects the crash of ${this.#name(subject)}`);
    if (next === DEAD && !isDown && dead.value === 1)
      this.#addMoment(ms, `${this.#name(observer)} falsely marks ${this.#name(subject)} dead`);
    if (before === DEAD && !isDown && dead.value === 0) this.#addMoment(ms, 'no false positives remain');
    if (!this.#isFormed && next === ALIVE) this.#checkFormed(ms);
  }

  /** Records a change of a member's real state: down, running or paused. */
  onStateChange(ms: number, member: number, next: number): void {
    const before = at(this.#truth, member);
    this.#truth[member] = next;
    if (this.#tracksRumor || (before === DOWN) === (next === DOWN)) return;
    // A crash turns the member's false positives into correct detections, and a restart does the reverse.
    const flipped = at(at(this.#statusCounts, DEAD), member) * (next === DOWN ? 1 : -1);
    this.#detected.add(ms, flipped);
    this.#falsePositives.add(ms, -flipped);
  }

  /** Returns the counts over time as fractions of `maxCount`. */
  curves(endMs: number, maxCount: number): Float32Array[] {
    return [this.#falsePositives, this.#suspected, this.#detected].map((curve) => curve.fractions(endMs, maxCount));
  }

  #checkFormed(ms: number): void {
    if (at(this.#statusCounts, ALIVE).some((count) => count < this.#members.length - 1)) return;
    this.#isFormed = true;
    this.#addMoment(ms, 'the cluster has formed');
  }

  #count(state: number, subject: number, delta: number): void {
    const counts = at(this.#statusCounts, state);
    counts[subject] = at(counts, subject) + delta;
  }

  #addMoment(ms: number, text: string): void {
    this.moments.push({ ms, text });
  }

  #name(member: number): string {
    return at(this.#members, member);
  }
}
