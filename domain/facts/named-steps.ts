/**
 * The time after each step that has a name (`as`), for the scope `after:STEP/`, and the time in which an upgrade's
 * versions are mixed. Times are in ns.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { FAULT_KINDS } from '../../nemesis/registry.ts';

export const stepScope = (name: string): string => `after:${name}`;

/** For a metric that has the scopes `after:FAULT/` and `after:load/`, these name no step. */
export const isAfterFault = (scope: string): boolean =>
  scope === stepScope('load') || FAULT_KINDS.some(({ type }) => scope === stepScope(type));

/** Members of both versions are running. */
export const MIXED = 'during:mixed';

/** Returns the parts of `scopes` that lie within MIXED, if `at` has it. An SLO with a scope applies to its part. */
export const partsWhileMixed = (scopes: readonly string[], at: readonly string[]): string[] =>
  at.includes(MIXED) ? scopes.flatMap((scope) => (scope === '' || scope === MIXED ? [] : `${MIXED}/${scope}`)) : [];

/** The time after a name lasts from the end of a step with that name until such a step begins again. */
export class NamedSteps {
  /** By scope, in order. */
  readonly #periods = new Map<string, { readonly from: number; until: number }[]>();

  close(scope: string, time: number): void {
    const last = this.#periods.get(scope)?.at(-1);
    if (last !== undefined) last.until = Math.min(last.until, time);
  }

  open(scope: string, time: number): void {
    const periods = this.#periods.getOrInsertComputed(scope, () => []);
    if (periods.at(-1)?.until !== Infinity) periods.push({ from: time, until: Infinity });
  }

  get isEmpty(): boolean {
    return this.#periods.size === 0;
  }

  /** By scope, in order. */
  get periods(): ReadonlyMap<string, readonly { readonly from: number; readonly until: number }[]> {
    return this.#periods;
  }

  /** Returns a function that adds to `scopes` those of the parts in which an event occurred. Equal lists are one object. */
  scopesWith(scopes: readonly string[], isPart = (_: string) => true): (time: number) => readonly string[] {
    const lists = new Map<string, readonly string[]>();
    return (time) => {
      if (this.isEmpty) return scopes;
      // A fault that follows a step may begin at the very moment at which that ends.
      const parts = this.scopesOf(time, time + 1).filter(isPart);
      return lists.getOrInsertComputed(parts.join(), () => [...scopes, ...parts, ...partsWhileMixed(scopes, parts)]);
    };
  }

  /** Returns the scopes within which a span lies entirely. The moment at which a step ends is not yet after it. */
  scopesOf(since: number, time: number): string[] {
    const scopes: string[] = [];
    for (const [scope, periods] of this.#periods) {
      const period = periods[countBefore(periods.length, (at) => (periods[at]?.until ?? 0) < time)];
      if (period !== undefined && period.from <= since && period.from < time) scopes.push(scope);
    }
    return scopes;
  }
}
