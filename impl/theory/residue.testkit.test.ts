import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { pushResidue } from './dissemination.ts';
import {
  antiEntropyStep,
  residueOfCounter,
  residueOfTraffic,
  solveResidue,
  trafficOfResidue,
} from './residue.testkit.ts';

describe('residue', () => {
  it('solves s = e^-(k+1)(1-s): k = 1 leaves 20%, k = 2 leaves 6% (Demers et al., section 1.4)', () => {
    expect(residueOfCounter(1)).toBeCloseTo(0.2032, 4);
    expect(residueOfCounter(2)).toBeCloseTo(0.0595, 4);
    for (let k = 1; k < 12; k++) {
      const s = residueOfCounter(k);
      expect(Math.abs(s / Math.exp(-(k + 1) * (1 - s)) - 1)).toBeLessThan(1e-9);
    }
  });

  it('is the limit of the exact Markov chain', () => {
    const exact = pushResidue(3000, { stop: 'counter', feedback: 'feedback', k: 2 });
    expect(Math.abs(exact / residueOfCounter(2) - 1)).toBeLessThan(0.01);
  });

  it('solves s = e^-c(1-s) for any c, with a root below 1 once c exceeds 1', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0, max: 40, noNaN: true }), (c) => {
        const s = solveResidue(c);
        expect(s).toBeGreaterThan(0);
        expect(s).toBeLessThanOrEqual(1);
        expect(Math.abs(s - Math.exp(-c * (1 - s)))).toBeLessThan(1e-6);
        if (c > 1.01) expect(s).toBeLessThan(0.99);
      }),
    );
  });

  it('trafficOfResidue inverts residueOfTraffic', () => {
    expect(trafficOfResidue(residueOfTraffic(3.3))).toBeCloseTo(3.3, 12);
  });

  it("in anti-entropy's tail, pull squares the uninformed fraction and push divides it by e", () => {
    expect(antiEntropyStep('pull', 0.01)).toBeCloseTo(1e-4, 12);
    expect(antiEntropyStep('push', 1e-4)).toBeCloseTo(1e-4 / Math.E, 7);
    expect(antiEntropyStep('push-pull', 0.01)).toBeLessThan(antiEntropyStep('pull', 0.01));
  });
});
