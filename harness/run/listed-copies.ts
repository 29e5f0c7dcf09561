/**
 * A view may list a copy apart from its member, by its address or a new ID. The copy is killed at the heal, so views
 * can then be equal but wrong until its crash has been detected.
 */
import type { Observation } from '../../impl/protocol.ts';

export class ListedCopies {
  readonly #roster: ReadonlySet<string>;
  /** By observer: the names outside the roster that its current process lists as alive or suspect. */
  readonly #listed = new Map<string, Set<string>>();

  constructor(roster: readonly string[]) {
    this.#roster = new Set(roster);
  }

  observe(member: string, observation: Observation): void {
    if (observation.kind !== 'status' || this.#roster.has(observation.subject)) return;
    const listed = this.#listed.getOrInsertComputed(member, () => new Set<string>());
    if (observation.status === 'alive' || observation.status === 'suspect') listed.add(observation.subject);
    else listed.delete(observation.subject);
  }

  onBoot(member: string): void {
    this.#listed.delete(member);
  }

  isAnyListedBy(observers: ReadonlySet<string>): boolean {
    return [...this.#listed].some(([observer, listed]) => listed.size > 0 && observers.has(observer));
  }
}
