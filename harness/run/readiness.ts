/**
 * Decides when a member that a deployment started is ready. A real system has a readiness probe. A protocol is ready when it is up and, if
 * members report statuses, lists another member as alive.
 */
import type { Observation } from '../../impl/protocol.ts';

export class Readiness {
  readonly #onReady: (member: string, time: number) => void;
  /** The members that are up and not yet ready. */
  readonly #waiting = new Set<string>();
  /** What members have reported so far, and every member must therefore report. */
  #evidence: 'none' | 'peer' | 'probe';

  /** `mayAllBeAlone`: no member may have reported a peer yet, because none has found one. */
  constructor(onReady: (member: string, time: number) => void, mayAllBeAlone = false) {
    this.#evidence = mayAllBeAlone ? 'peer' : 'none';
    this.#onReady = onReady;
  }

  up(member: string, time: number): void {
    if (this.#evidence === 'none') this.#onReady(member, time);
    else this.#waiting.add(member);
  }

  down(member: string): void {
    this.#waiting.delete(member);
  }

  probed(member: string, isReady: boolean, time: number): void {
    this.#evidence = 'probe';
    if (isReady) this.#pass(member, time);
  }

  observe(member: string, observation: Observation, time: number): void {
    if (this.#evidence === 'probe' || (observation.kind !== 'status' && observation.kind !== 'recall')) return;
    this.#evidence = 'peer';
    if (observation.status === 'alive' && observation.subject !== member) this.#pass(member, time);
  }

  #pass(member: string, time: number): void {
    if (this.#waiting.delete(member)) this.#onReady(member, time);
  }
}
