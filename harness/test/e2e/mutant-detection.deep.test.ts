/**
 * Each defect of defects.testkit.ts runs in the simulator, and the standard checkers must detect it. The control, the
 * correct protocol and cluster on the same plans, must pass. Mutants that only rare plans expose are covered by
 * corpus.deep.test.ts.
 */
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { DEFECTS, throwing } from './defects.testkit.ts';
import { planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

const failuresIn = (properties: readonly PropertyResult[]): string[] =>
  properties
    .filter((property) => property.verdict === 'invalid' || property.verdict === 'unknown')
    .map((property) => `${property.name}: ${property.verdict}, ${property.reason}`);

/** Results of the correct protocols, cached by plan because many mutants share their plans. */
const checked = new Map<string, readonly PropertyResult[]>();

function runControl(plan: Plan): readonly PropertyResult[] {
  const key = JSON.stringify(plan);
  const properties = checked.get(key) ?? runOnSim(plan).properties;
  checked.set(key, properties);
  return properties;
}

describe.each(DEFECTS)('$defect, with $faults', ({ scenario, control, faults, options, minInvalidRuns, seeds }) => {
  const plans: Plan[] = Array.from({ length: seeds }, (_, seed) => planOf(`conviction ${seed}`, faults, options));

  it(`is detected within ${seeds} seeds`, async () => {
    const flawed = await scenario();
    const runs = plans.map((plan) => runOnSim(plan, flawed).properties);
    for (const [name, minRuns] of Object.entries(minInvalidRuns)) {
      const invalid = runs.map((properties) =>
        properties.find((property) => property.name === name && property.verdict === 'invalid'),
      );
      const found = invalid.filter((property) => property !== undefined);
      expect(found.length, `${name} in ${seeds} seeds`).toBeGreaterThanOrEqual(minRuns);
      for (const property of found) {
        expect(property.beyondClaims).toBeUndefined();
        expect(property.witness?.summary, `${name} names what it has seen`).toMatch(/\bn\d\b/);
        expect(property.witness?.lines.length).toBeGreaterThan(0);
      }
    }
  });

  it('is not reported for the correct version on the same plans', () => {
    for (const plan of plans) {
      const properties = control === undefined ? runControl(plan) : runOnSim(plan, control).properties;
      expect(failuresIn(properties)).toEqual([]);
      const valid = properties.filter(({ verdict }) => verdict === 'valid').map(({ name }) => name);
      expect(valid).toEqual(expect.arrayContaining(Object.keys(minInvalidRuns)));
    }
  });
});

it('reports the member whose protocol throws, with the exception', () => {
  const plan = planOf('thrown', {}, { protocols: ['swim', 'rumor'] });
  const { witness } = propertyOf(runOnSim(plan, { swap: { rumor: throwing(rumor, 'n3') } }).properties, 'no-crash');
  expect(witness?.summary).toContain('n3 crashed at');
  expect(witness?.summary).toContain('RangeError: seeded bug');
});
