/**
 * Test support: random plans must expose each mutant. The failing plan must shrink to a readable size, and shrinking it
 * again must change nothing. By default three mutants are tested; HEARSAY_SEEDS tests all, with up to that many trials
 * each. HEARSAY_PREFIX selects other seeds, since the generator may be overfitted to the default ones.
 */
import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { MUTANTS, READABLE_SIZE, sizeAllowanceOf } from '../../../harness/test/e2e/mutants.testkit.ts';
import { IS_THOROUGH, seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import { violatedBy } from '../shrink/oracle.testkit.ts';
import { behaviourLookup, quickSettings } from '../shrink/oracle.ts';
import { shrink } from '../shrink/shrink.ts';
import { findBug } from './find-bug.testkit.ts';

const MAX_TRIALS = seedCount(150, 400);
const PREFIX = process.env.HEARSAY_PREFIX ?? 'hunt';
/** One mutant each of a membership, a replicated-map and a broadcast protocol. */
const DEFAULT_MUTANTS = ['swimForgetsDead', 'antiEntropyResurrects', 'brachaKeyedByValue'];
/** Protocols with all-to-all messages for each value, whose trials take longest. */
export const AGREEMENT_PROTOCOLS: ReadonlySet<string> = new Set(['bracha', 'consensus']);
const TIMEOUT_MS = 300_000;

/** Declares one search-and-shrink test for each mutant of the selected protocols. */
export function testMutantSearch(isSelected: (protocol: string) => boolean): void {
  const all = MUTANTS.filter(({ of }) => isSelected(of));
  const selected = all.filter(({ name }) => IS_THOROUGH || DEFAULT_MUTANTS.includes(name));
  it('selects at least one mutant', () => {
    expect(selected.length).toBeGreaterThan(0);
  });
  it.each(selected)(
    'finds $name with random plans and shrinks it to a small plan that the correct protocol passes',
    async (bug) => {
      const found = await findBug(bug, PREFIX, MAX_TRIALS);
      expect(found, `within ${MAX_TRIALS} trials`).toBeDefined();
      if (found === undefined) return;
      const { property, deps, trials } = found;
      const shrinkFrom = (plan: Plan) =>
        shrink({
          plan,
          fails: (candidate) => violatedBy(candidate, deps, PLAN_CATALOG).includes(property),
          defaultSettings: quickSettings(deps.protocols),
          behavioursOf: behaviourLookup(deps.protocols),
          maxRuns: 3000,
        });
      const { plan, runs, minimal } = shrinkFrom(found.plan);
      console.log(
        `${bug.name}: ${property} after ${trials} trials; ${found.plan.faults.length} faults and ${found.plan.operations.length} ` +
          `operations at ${found.plan.members.length} members shrunk to ${plan.faults.length}, ${plan.operations.length}, ` +
          `${plan.members.length} in ${runs} runs`,
      );
      expect(minimal).toBe(true);
      expect(violatedBy(plan, deps, PLAN_CATALOG)).toContain(property);
      for (const part of ['faults', 'operations', 'members'] as const) {
        expect(plan[part].length, part).toBeLessThanOrEqual(
          sizeAllowanceOf(bug.name, property)?.[part] ?? READABLE_SIZE[part],
        );
      }
      expect(shrinkFrom(plan).plan).toEqual(plan);
      expect(violatedBy(plan, ANALYZER_DEPENDENCIES, PLAN_CATALOG)).toEqual([]);
    },
    TIMEOUT_MS,
  );
}
