import { describe, expect, it } from 'vitest';
import { expectedCoverage, meanFieldResult } from '../../../impl/theory/expectations.testkit.ts';
import { residueOfCounter } from '../../../impl/theory/residue.testkit.ts';
import { roundsUntilAll } from '../../../impl/theory/rounds-distribution.ts';
import { FastRandom } from './fast-random.ts';
import { LockStep } from './lock-step.ts';
import { type DisseminationRequest, simulateDissemination } from './monte-carlo.ts';

const BASE: DisseminationRequest = {
  n: 300,
  mode: 'push',
  stop: 'never',
  feedback: 'feedback',
  k: 1,
  fanout: 1,
  loss: 0,

  runs: 300,
  seed: 'test',
};

const simulate = (overrides: Partial<DisseminationRequest>) => simulateDissemination({ ...BASE, ...overrides });
const meanOf = (moments: { mean: number | null }): number => moments.mean ?? Number.NaN;

describe('lock-step', () => {
  it('is deterministic for a given request', () => {
    expect(simulate({ loss: 0.2, stop: 'coin', k: 3 })).toEqual(simulate({ loss: 0.2, stop: 'coin', k: 3 }));
    expect(simulate({})).not.toEqual(simulate({ seed: 'other' }));
  });

  it('takes one cycle and one message for two members in every mode', () => {
    for (const mode of ['push', 'pull', 'push-pull'] as const) {
      const summary = simulate({ n: 2, mode });
      expect([summary.roundsToAll.mean, summary.roundsToAll.sd]).toEqual([1, 0]);
      expect(summary.residue.mean).toBe(0);
      expect(summary.coverage).toEqual([0.5, 1]);
    }
    expect(simulate({ n: 2 }).traffic.mean).toBe(0.5);
  });

  it('spreads from the cycle after infection: push at most doubles coverage, push-pull may exceed that', () => {
    const model = new LockStep(500, BASE);
    for (let run = 0; run < 50; run++) {
      const { infectedByCycle } = model.run(new FastRandom('double', run));
      for (let cycle = 1; cycle < infectedByCycle.length; cycle++) {
        expect(infectedByCycle[cycle]).toBeLessThanOrEqual(2 * (infectedByCycle[cycle - 1] ?? 0));
      }
    }
    const both = new LockStep(500, { ...BASE, mode: 'push-pull' }).run(new FastRandom('x'));
    expect(both.infectedByCycle.some((known, cycle) => known > 2 * (both.infectedByCycle[cycle - 1] ?? known))).toBe(
      true,
    );
  });

  it('keeps each member hot for exactly k cycles with the rounds rule', () => {
    const summary = simulate({ n: 50, stop: 'rounds', k: 3, fanout: 2 });
    const reached = 1 - meanOf(summary.residue);
    expect(meanOf(summary.traffic)).toBeCloseTo(reached * 6, 10);
  });

  it('sends exactly k pushes per member with a blind counter', () => {
    const summary = simulate({ n: 50, stop: 'counter', feedback: 'blind', k: 4 });
    expect(meanOf(summary.traffic)).toBeCloseTo((1 - meanOf(summary.residue)) * 4, 10);
  });

  it('ignores lost feedback, so loss alone never makes a member stop', () => {
    // With k = 1, a member stops at the first response to a useless push.
    const summary = simulate({ n: 2, stop: 'counter', k: 1, loss: 0.9, runs: 2000 });
    // Push and response both arrive with probability 0.01, so each member makes about 100 useless pushes, plus the
    // earlier ones.
    expect(meanOf(summary.traffic)).toBeGreaterThan(90);
    expect(summary.residue.mean).toBe(0);
  });

  it('slows down under loss as theory predicts', () => {
    for (const mode of ['push', 'pull', 'push-pull'] as const) {
      const measured = meanOf(simulate({ mode, loss: 0.3, fanout: 2, runs: 600 }).roundsToAll);
      const expected = roundsUntilAll({ n: 300, mode, fanout: 2, loss: 0.3 }).expected ?? Number.NaN;
      expect(Math.abs(measured / expected - 1)).toBeLessThan(0.03);
    }
  });

  it.each(['push', 'pull', 'push-pull'] as const)('%s: mean coverage per cycle is close to theory', (mode) => {
    const { coverage } = simulate({ mode, n: 1000, runs: 500 });
    const theory = expectedCoverage({ ...BASE, mode, n: 1000 }, coverage.length);
    for (const [cycle, mean] of coverage.entries())
      expect(Math.abs(mean - (theory?.[cycle] ?? Number.NaN))).toBeLessThan(0.03);
    expect(coverage.at(-1)).toBe(1);
  });

  it.each([
    ['push', 'counter', 'feedback', 2, 1, 0],
    ['push', 'coin', 'blind', 3, 1, 0],
    ['push', 'coin', 'feedback', 3, 2, 0.2],
    ['push', 'counter', 'blind', 3, 1, 0],
    ['pull', 'counter', 'feedback', 1, 1, 0],
    ['pull', 'coin', 'feedback', 3, 1, 0.1],
    ['pull', 'counter', 'blind', 8, 1, 0.1],
    ['push-pull', 'counter', 'feedback', 1, 1, 0.2],
    ['push', 'rounds', 'feedback', 2, 1, 0],
  ] as const)(
    '%s %s %s k=%i fanout %i loss %f matches the mean-field residue and traffic',
    (mode, stop, feedback, k, fanout, loss) => {
      const spec = { n: 2000, mode, stop, feedback, k, fanout, loss };
      const summary = simulate({ ...spec, runs: 100 });
      const end = meanFieldResult(spec);
      expect(Math.abs(meanOf(summary.residue) - end.residue)).toBeLessThan(0.1 * end.residue + 0.001);
      expect(Math.abs(meanOf(summary.traffic) / end.traffic - 1)).toBeLessThan(0.03);
    },
  );

  it('lets a blind rumour die out early with the probability that all its pushes are lost', () => {
    const spec = { n: 300, stop: 'counter', feedback: 'blind', k: 3, loss: 0.3 } as const;
    const { residue } = simulate({ ...spec, runs: 4000 });
    // The extinction probability solves q = (loss + (1 - loss) q)^k. The other runs leave the mean-field residue.
    let q = 0;
    for (let i = 0; i < 200; i++) q = (0.3 + 0.7 * q) ** 3;
    const end = meanFieldResult({ ...spec, mode: 'push', fanout: 1 });
    expect(Math.abs(meanOf(residue) - (q + (1 - q) * end.residue))).toBeLessThan(0.015);
  });

  it('resets the counter on a useful push, which lowers the residue', () => {
    const measured = meanOf(simulate({ n: 1000, stop: 'counter', k: 2 }).residue);
    expect(measured).toBeLessThan(0.7 * residueOfCounter(2));
  });

  it('reaches 1 - s with s = e^(-9(1-s)), about 1 - e^-9, when flooding once with fanout 10 and 10% loss', () => {
    const summary = simulate({ n: 200_000, stop: 'rounds', k: 1, fanout: 10, loss: 0.1, runs: 1 });
    const reached = 1 - meanOf(summary.residue);
    expect(Math.abs(reached - (1 - Math.exp(-9)))).toBeLessThan(1e-4);
  });

  it('reports a null mean when there are no samples', () => {
    const summary = simulate({ stop: 'coin', feedback: 'blind', k: 1, runs: 20 });
    expect(summary.roundsToAll).toEqual({ mean: null, sd: null });
    expect(simulate({ runs: 1 }).residue).toEqual({ mean: 0, sd: null });
  });
});
