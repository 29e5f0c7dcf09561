/** Answers one process's lookups of its seeds, and counts those that a fault affected. */

import { type Discovery, discoveryFaultOn, seedsOf, staleSeedsOf } from '../../domain/model/plans/seeds.ts';
import type { SeedAnswer } from '../../impl/protocol.ts';
import type { Effects } from '../../nemesis/contract/effects.ts';

export class SeedResolver {
  readonly #member: string;
  readonly #roster: readonly string[];
  readonly #effects: Effects;
  /** When the lookup that a `late` fault delays was made, ms. */
  #pendingSinceMs: number | undefined;
  /** The last answer without a fault. Members look up their seeds in every sync period. */
  #healthy: { readonly discovery: Discovery; readonly seeds: readonly string[] } | undefined;

  constructor(member: string, roster: readonly string[], effects: Effects) {
    this.#member = member;
    this.#roster = roster;
    this.#effects = effects;
  }

  /**
   * Returns the seeds of the start event, which does not wait for a late answer. `healthy` are those without a fault.
   */
  atStart(discovery: Discovery, nowMs: number, healthy: readonly string[]): readonly string[] {
    if (discoveryFaultOn(discovery, this.#member) === undefined) return healthy;
    const answer = this.lookUp(discovery, nowMs);
    return typeof answer === 'string' ? [] : answer;
  }

  lookUp(discovery: Discovery, nowMs: number): SeedAnswer {
    if (this.#healthy?.discovery === discovery) return this.#healthy.seeds.slice();
    const fault = discoveryFaultOn(discovery, this.#member);
    const sinceMs = this.#pendingSinceMs;
    this.#pendingSinceMs = undefined;
    this.#healthy = undefined;
    if (fault === undefined) {
      this.#healthy = { discovery, seeds: this.#present(discovery) };
      return this.#healthy.seeds.slice();
    }
    if (fault.mode === 'late' && sinceMs !== undefined) {
      if (nowMs - sinceMs >= (fault.delayMs ?? 0)) return this.#present(discovery);
      this.#pendingSinceMs = sinceMs;
      return 'pending';
    }
    this.#effects.count(fault.id, true);
    switch (fault.mode) {
      case 'late':
        this.#pendingSinceMs = nowMs;
        return 'pending';
      case 'failing':
        return 'failed';
      case 'stale':
        return staleSeedsOf(this.#member, discovery);
      default:
        return [];
    }
  }

  #present({ absent }: Discovery): string[] {
    return seedsOf(this.#member, this.#roster, new Set(absent));
  }
}
