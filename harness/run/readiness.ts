/**
 * Decides when a member that a deployment started is ready, as a readiness probe would: it is up, it lists another member as alive if
 * members report statuses, and it serves clients if members report that.
 */
import type { Observation } from '../../impl/protocol.ts';

interface Progress {
  hasPeer: boolean;
  serves: boolean;
}

export class Readiness {
  readonly #onReady: (member: string, time: number) => void;
  /** The members that are up and not yet ready. */
  readonly #waiting = new Map<string, Progress>();
  /** What any member has reported so far, and every member must therefore report. */
  readonly #required: Progress = { hasPeer: false, serves: false };

  constructor(onReady: (member: string, time: number) => void) {
    this.#onReady = onReady;
  }

  up(member: string, time: number): void {
    this.#waiting.set(member, { hasPeer: false, serves: false });
    this.#check(member, time);
  }

  down(member: string): void {
    this.#waiting.delete(member);
  }

  observe(member: string, observation: Observation, time: number): void {
    const progress = this.#waiting.get(member);
    if (observation.kind === 'serves') {
      this.#required.serves = true;
      if (progress !== undefined) progress.serves = observation.serves;
    } else if (observation.kind === 'status' || observation.kind === 'recall') {
      this.#required.hasPeer = true;
      if (progress !== undefined && observation.status === 'alive' && observation.subject !== member)
        progress.hasPeer = true;
    }
    if (progress !== undefined) this.#check(member, time);
  }

  #check(member: string, time: number): void {
    const progress = this.#waiting.get(member);
    const required = this.#required;
    if (progress === undefined || (required.hasPeer && !progress.hasPeer) || (required.serves && !progress.serves))
      return;
    this.#waiting.delete(member);
    this.#onReady(member, time);
  }
}
