/**
 * Makes drawn victims take turns. Each step goes through all members by itself, so that steps which alternate do not
 * each keep one victim. Among equals, it takes the member that all such steps have drawn least.
 */
import type { Selection } from '../../../domain/model/plans/steps.ts';

export interface Turns {
  /** Sorts first the member whose turn it is. */
  compare(a: string, b: string): number;
  take(members: readonly string[]): void;
}

export class VictimTurns {
  readonly #counts = new Map<string, Map<string, number>>();

  of(step: string, selection: Selection): Turns {
    // Who holds a role differs between the builds of a pair, and must not change the victims of other steps.
    const pool = JSON.stringify('shape' in selection ? {} : { ...selection.members, howMany: undefined });
    const counts = [step + pool, pool].map((key) =>
      this.#counts.getOrInsertComputed(key, () => new Map<string, number>()),
    );
    return {
      compare: (a, b) => counts.reduce((order, own) => order || (own.get(a) ?? 0) - (own.get(b) ?? 0), 0),
      take(members) {
        for (const own of counts) for (const name of members) own.set(name, (own.get(name) ?? 0) + 1);
      },
    };
  }
}
