// @module-tag slow
import { describe, expect, it } from 'vitest';
import { type PaperCell, verdictOf } from './cell.ts';
import { lifeguard } from './lifeguard/paper.ts';
import { PAPERS } from './papers.ts';
import { probeRandomTargets, probeRotatedTargets } from './swim-first-probe.ts';
import { simulateProbes } from './swim-probes.ts';

describe('papers in quick mode', () => {
  // Lifeguard is tested in its own directory.
  const others = PAPERS.filter((paper) => paper !== lifeguard);
  it.each(others.map((paper) => [paper.name, paper] as const))(
    '%s: every checked cell is within tolerance',
    (_name, paper) => {
      const table = paper.reproduce({ seed: 'papers', quick: true });
      const checked = table.cells.filter((cell) => verdictOf(cell) !== 'shown');
      if (paper.name !== 'demers-3') expect(checked.length).toBeGreaterThan(3);
      expect(checked.filter((cell) => verdictOf(cell) === 'off')).toEqual([]);
      for (const cell of table.cells) expect(Number.isFinite(cell.measured)).toBe(true);
    },
  );

  it('pull leaves a smaller residue than push, whose residue is e^-m', () => {
    const table = PAPERS.find((paper) => paper.name === 'demers-3')?.reproduce({ seed: 'papers', quick: true });
    const valuesOf = (name: string) =>
      table?.cells.flatMap(({ figure, measured }) => (figure === name ? measured : [])) ?? [];
    const [residues, traffic] = [valuesOf('s (residue)'), valuesOf('m (traffic)')];
    expect(residues.map((residue, k) => residue < Math.exp(-(traffic[k] ?? Infinity)))).toEqual([true, true, true]);
  });
});

describe('verdictOf', () => {
  const cell = (overrides: Partial<PaperCell>): PaperCell => ({
    row: 'r',
    figure: 'f',
    published: 0.2,
    measured: 0.2,
    ...overrides,
  });

  it('allows 5% from the published value, or 15% for values below 0.01', () => {
    expect(verdictOf(cell({ measured: 0.209 }))).toBe('holds');
    expect(verdictOf(cell({ measured: 0.211 }))).toBe('off');
    expect(verdictOf(cell({ measured: 0.211, simulated: 0.205 }))).toBe('off');
    expect(verdictOf(cell({ published: 0.008, measured: 0.0091 }))).toBe('holds');
    expect(verdictOf(cell({ published: 0.008, measured: 0.0093 }))).toBe('off');
    expect(verdictOf(cell({ measured: Number.NaN }))).toBe('off');
  });

  it('applies explicit bounds, and skips cells that are only shown', () => {
    expect(verdictOf(cell({ measured: 0.31, between: [0.28, 0.31] }))).toBe('holds');
    expect(verdictOf(cell({ measured: 0.311, between: [0.28, 0.31] }))).toBe('off');
    expect(verdictOf(cell({ measured: 9, notGated: 'why' }))).toBe('shown');
  });
});

describe("SWIM's probes", () => {
  it('suspect no member without loss, and probe once per member and period', () => {
    const counts = simulateProbes({ n: 10, arrives: 1, indirect: 3, periods: 50, seed: 'x' });
    expect(counts.falseSuspicions).toBe(0);
    expect(counts.probes).toBe(500);
    expect(counts.probedMemberPeriods).toBeLessThan(500);
  });

  it('end in a suspicion under total loss, except in the last period', () => {
    const counts = simulateProbes({ n: 10, arrives: 0, indirect: 3, periods: 50, seed: 'x' });
    // A reshuffled list may start with the previous list's last member. That probe starts while the member is already
    // suspected.
    expect(counts.falseSuspicions).toBeGreaterThan(450);
    expect(counts.falseSuspicions).toBeLessThanOrEqual(490);
  });

  it('reach a member sooner with round-robin than random selection, and within the bound', () => {
    const rotation = probeRotatedTargets(8, 8000, 'x');
    const random = probeRandomTargets(8, 8000, 'x');
    expect(rotation.meanPeriods).toBeLessThan(random.meanPeriods);
    expect(rotation.longestGap).toBe(13);
  });
});
