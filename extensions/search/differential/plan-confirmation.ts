/**
 * A group-sequential test of whether the new build is worse under one plan. It uses only fresh schedules, and stops
 * early for futility.
 */
import { mannWhitneyP } from '../../../domain/slo/rank-tests.ts';
import { type Difference, DifferenceSums, type Differences } from './differences.ts';
import { sequentialSignP } from './error-rates.ts';
import type { Example, Finding } from './pair.ts';

/** The numbers of pairs at which the rank test is read. With fewer than the first, it cannot reach its level. */
const LOOKS = [11, 16, 24, 40];
/** A suspect is dropped unless its worse pairs outnumber its better ones by more than this fraction of all. */
const FUTILITY = 0.4;

interface Suspect {
  readonly first: Difference;
  readonly fresh: Difference[];
  readonly sums: DifferenceSums;
}

export class PlanConfirmation {
  readonly example: Example;
  readonly #suspects = new Map<string, Suspect>();
  readonly #level: number;
  #pairs = 0;

  constructor(example: Example, suspects: Differences, level: number) {
    this.example = example;
    for (const [name, first] of suspects) this.#suspects.set(name, { first, fresh: [], sums: new DifferenceSums() });
    // Bonferroni's correction for the suspects, the looks and the sign test.
    this.#level = level / suspects.size / (LOOKS.length + 1);
  }

  get isOver(): boolean {
    return this.#suspects.size === 0 || this.#pairs >= Math.max(...LOOKS);
  }

  /** Returns the suspects that this pair confirms. */
  add(differences: Differences): Finding[] {
    this.#pairs++;
    return [...this.#suspects].flatMap(([name, suspect]) => {
      const { first, fresh, sums } = suspect;
      const { failure, unit, error } = first;
      const difference = differences.get(name) ?? (failure && { ...first, new: 0, sign: 0 });
      if (difference !== undefined) {
        fresh.push(difference);
        sums.add(difference);
      }
      const isConfirmed = this.#isConfirmed(suspect);
      if (isConfirmed || sums.worse - sums.better <= FUTILITY * this.#pairs) this.#suspects.delete(name);
      if (!isConfirmed) return [];
      const values = { ...sums.means, ...(failure && { failure, old: sums.old, new: sums.new }) };
      return [
        { name, unit, error, ...values, scope: `the plan of trial ${this.example.trial}`, example: this.example },
      ];
    });
  }

  #isConfirmed({ first, fresh, sums }: Suspect): boolean {
    if (sums.new - sums.old <= sums.tolerance) return false;
    if (sequentialSignP(sums.worse, sums.better, 0.5) <= this.#level) return true;
    if (!LOOKS.includes(fresh.length)) return false;
    // A small shift is real after any change of timing, so the null hypothesis allows for one.
    const shift = first.failure === undefined ? sums.tolerance / sums.pairs / 2 : 0;
    const [before, after] = [fresh.map(({ old }) => old + shift), fresh.map((each) => each.new)];
    return mannWhitneyP(before, after) <= this.#level;
  }
}
