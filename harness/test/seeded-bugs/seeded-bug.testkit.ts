/**
 * The end-to-end test of a checker: a flawed member runs and violates a property, and the same plan passes without the
 * flaw. Each file `*.bugs.testkit.ts`, anywhere in the tree, exports a list `BUGS`, which a test beside it passes to
 * `testSeededBugs`. every-property.test.ts requires a bug for each property.
 */
import { expect, it } from 'vitest';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { failuresOf } from '../e2e/scenario.testkit.ts';

export interface SeededBug {
  /** What is wrong, as in "a member that keeps a departed member in its view". */
  readonly flaw: string;
  readonly violates: readonly string[];
  /**
   * The verdict of those properties with the flaw. `unknown` is for properties of the test itself, which blame no
   * member.
   */
  readonly verdict?: 'invalid' | 'unknown';
  /** Runs the same plan with or without the flaw, and returns what the standard checkers found. */
  readonly run: (isFlawed: boolean) => readonly PropertyResult[] | Promise<readonly PropertyResult[]>;
}

export function testSeededBugs(bugs: readonly SeededBug[], test: typeof it.concurrent = it): void {
  for (const { flaw, violates, verdict = 'invalid', run } of bugs) {
    const namesOf = (results: readonly PropertyResult[], wanted: string): string[] =>
      results.filter((result) => result.verdict === wanted).map(({ name }) => name);

    test(`${violates.join(', ')}: catches ${flaw}, and passes without the flaw`, async () => {
      const flawed = await run(true);
      expect(namesOf(flawed, verdict)).toEqual(expect.arrayContaining([...violates]));

      const control = await run(false);
      expect(failuresOf(control)).toEqual([]);
      expect(namesOf(control, 'valid')).toEqual(expect.arrayContaining([...violates]));
    });
  }
}
