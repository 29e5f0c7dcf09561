/**
 * The time after each step that has a name (`as`), for the scope `after:STEP/`, and the time in which an upgrade's
 * versions are mixed. Times are in ns.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';

export const stepScope = (name: string): string => `after:${name}`;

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
