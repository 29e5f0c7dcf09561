import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DisseminationModel, meanFieldMissing } from './coverage.ts';
import { meanFieldResult } from './expectations.testkit.ts';

const meanFieldCoverage = (model: DisseminationModel, rounds: number): number[] =>
  meanFieldMissing(model, rounds).map((missing) => 1 - missing / (model.n - (model.absent ?? 0)));

const MODEL: DisseminationModel = {
  n: 1000,
  mode: 'push',
  stop: 'never',
  feedback: 'feedback',
  k: 1,
  fanout: 1,
  loss: 0,
};

const models: fc.Arbitrary<DisseminationModel> = fc.record({
  n: fc.integer({ min: 2, max: 5000 }),
  mode: fc.constantFrom('push', 'pull', 'push-pull'),
  stop: fc.constantFrom('coin', 'counter', 'rounds', 'never'),
  feedback: fc.constantFrom('feedback', 'blind'),
  k: fc.integer({ min: 1, max: 8 }),
  fanout: fc.integer({ min: 1, max: 8 }),
  loss: fc.double({ min: 0, max: 0.9, noNaN: true }),
});

describe('mean field', () => {
  it('coverage starts at one member, never decreases and never exceeds 1', async () => {
    await fc.assert(
      fc.property(models, (model) => {
        const coverage = meanFieldCoverage(model, 40);
        expect(coverage[0]).toBeCloseTo(1 / model.n, 12);
        for (let round = 1; round < coverage.length; round++) {
          expect(coverage[round]).toBeGreaterThanOrEqual((coverage[round - 1] ?? 0) - 1e-12);
          expect(coverage[round]).toBeLessThanOrEqual(1 + 1e-12);
        }
      }),
    );
  });

  it('loss and down members never increase coverage', async () => {
    await fc.assert(
      fc.property(models, fc.double({ min: 0, max: 0.09, noNaN: true }), (model, more) => {
        // Lost feedback keeps a rumor hot for longer, which can offset lost pushes, so compare only members that never
        // stop.
        const endless: DisseminationModel = { ...model, stop: 'never' };
        const missing = meanFieldMissing(endless, 20);
        const lossier = meanFieldMissing({ ...endless, loss: model.loss + more }, 20);
        for (let round = 0; round <= 20; round++) {
          expect(lossier[round]).toBeGreaterThanOrEqual((missing[round] ?? 0) - 1e-9);
        }
        if (model.n < 10) return;
        const down = meanFieldCoverage({ ...endless, absent: Math.floor(model.n / 3) }, 20);
        const up = meanFieldCoverage(endless, 20);
        expect(down[20]).toBeLessThanOrEqual((up[20] ?? 0) + 1 / model.n + 1e-9);
      }),
    );
  });

  it('the commonly quoted formula 1 - e^(-fanout 2^k / n) is far off', () => {
    const quotedFormula = (round: number): number => 1 - Math.exp(-(3 * 2 ** round) / 1000);
    const coverage = meanFieldCoverage({ ...MODEL, fanout: 3 }, 6);
    // With fanout 3, six rounds reach 93%; the commonly quoted formula predicts 17%.
    expect(coverage[6]).toBeGreaterThan(0.92);
    expect(quotedFormula(6)).toBeLessThan(0.18);
  });

  it.each([
    [1, 0.174, 1.745, 16.81],
    [2, 0.037, 3.3, 16.96],
    [3, 0.011, 4.533, 17.3],
    [4, 0.00354, 5.637, 17.57],
    [5, 0.00125, 6.682, 17.71],
  ])('reproduces table 1 of Demers et al., k = %i', (k, residue, traffic, lastArrival) => {
    const end = meanFieldResult({ ...MODEL, stop: 'counter', k });
    expect(Math.abs(end.residue / residue - 1)).toBeLessThan(residue < 0.01 ? 0.15 : 0.05);
    expect(Math.abs(end.traffic / traffic - 1)).toBeLessThan(0.005);
    expect(Math.abs(end.lastArrival / lastArrival - 1)).toBeLessThan(0.05);
  });

  it.each([
    [2, 0.205, 1.591],
    [3, 0.06, 2.82],
    [4, 0.02, 3.92],
    [5, 0.0071, 4.965],
  ])('reproduces table 2, k = %i', (k, residue, traffic) => {
    const end = meanFieldResult({ ...MODEL, stop: 'coin', feedback: 'blind', k });
    expect(Math.abs(end.residue / residue - 1)).toBeLessThan(0.05);
    expect(Math.abs(end.traffic / traffic - 1)).toBeLessThan(0.01);
  });

  it('blind pushes satisfy s = e^-m', () => {
    for (const k of [2, 3, 5]) {
      const end = meanFieldResult({ ...MODEL, n: 100_000, stop: 'counter', feedback: 'blind', k });
      expect(Math.abs(end.residue / Math.exp(-end.traffic) - 1)).toBeLessThan(0.02);
    }
  });
});
