import { describe, expect, it } from 'vitest';
import { verdictOf } from '../cell.ts';
import { runLifeguardExperiment } from './experiment.ts';
import { lifeguard } from './paper.ts';
import { LIFEGUARD, SWIM } from './variants.ts';

const SMALL = { members: 24, slowed: 3, blockMs: 32_768, freeMs: 1, warmUpMs: 5000, timeMs: 40_000, seed: 'test' };

describe('the Lifeguard table', () => {
  const table = lifeguard.reproduce({ seed: 'papers', quick: true });

  it('passes all checked cells in quick mode, and describes its method', () => {
    for (const cell of table.cells) expect(Number.isFinite(cell.measured)).toBe(true);
    expect(table.method).toContain('32768 ms');
    const checked = table.cells.filter((cell) => verdictOf(cell) !== 'shown');
    expect(checked.map(({ row }) => row)).toEqual(['LHA-Probe', 'LHA-Suspicion', 'Buddy', 'Lifeguard', 'Lifeguard']);
    expect(checked.filter((cell) => verdictOf(cell) === 'off')).toEqual([]);
  });

  it('has enough SWIM false positives for the ratios to be meaningful', () => {
    const count = table.cells.find(({ row, figure: metric }) => row === 'SWIM' && metric === 'FP at healthy');
    expect(count?.measured).toBeGreaterThan(100);
  });

  it('fails a Lifeguard with all components disabled', () => {
    const swim = runLifeguardExperiment({ ...SMALL, settings: SWIM.settings });
    const off = { ...LIFEGUARD.settings, lhaProbe: false, lhaSuspicion: false, buddy: false };
    const flat = runLifeguardExperiment({ ...SMALL, settings: off });
    const cell = table.cells.find(
      ({ row, figure: metric }) => row === 'Lifeguard' && metric === 'FP at healthy, ratio',
    );
    expect(verdictOf({ ...cell, row: '', figure: '', measured: flat.falseAtHealthy / swim.falseAtHealthy })).toBe(
      'off',
    );
  });
});
