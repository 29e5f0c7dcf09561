import type { Observation } from '../../impl/protocol.ts';

/** Tracks whether every member has taken part in a full epoch since the heal. */
export class EpochTracker {
  readonly #members: ReadonlySet<string>;
  readonly #begun = new Map<string, number>();
  readonly #ended = new Set<string>();

  constructor(members: ReadonlySet<string>) {
    this.#members = members;
  }

  observe(member: string, observation: Observation): void {
    if (observation.kind === 'epoch') this.#begun.set(member, observation.epoch);
    if (observation.kind === 'estimate' && this.#begun.get(member) === observation.epoch) this.#ended.add(member);
  }

  get isComplete(): boolean {
    return [...this.#members].every((name) => this.#ended.has(name));
  }
}
