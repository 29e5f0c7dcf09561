import { describe, expect, it } from 'vitest';
import { callCli } from '../../../../harness/cli/call-cli.testkit.ts';
import { runLifeguardExperiment } from './experiment.ts';
import { FULL_GRID, QUICK_GRID } from './grid.ts';
import { medianDetectionMs, rankOf } from './sums.ts';
import { SWIM, VARIANTS } from './variants.ts';

const SMALL = { members: 24, slowed: 3, blockMs: 32_768, freeMs: 1, warmUpMs: 5000, timeMs: 40_000, seed: 'test' };

describe('the Lifeguard experiment', () => {
  it('is deterministic for a given seed', () => {
    const simulate = (seed: string) => runLifeguardExperiment({ ...SMALL, settings: SWIM.settings, seed });
    expect(simulate('a')).toEqual(simulate('a'));
    expect(simulate('a')).not.toEqual(simulate('b'));
  });

  it('marks nobody dead under short blocks; under long ones detects all slowed members, with false positives', () => {
    const baseline = runLifeguardExperiment({ ...SMALL, settings: SWIM.settings, blockMs: 20, freeMs: 1000 });
    expect([baseline.falsePositives, baseline.firstDetectionsMs.length]).toEqual([0, 0]);
    const swim = runLifeguardExperiment({ ...SMALL, settings: SWIM.settings });
    expect(swim.firstDetectionsMs).toHaveLength(3);
    // Detection takes at least a probe plus the suspicion timeout of α log10 n = 6.9 s.
    for (const ms of swim.firstDetectionsMs) expect(ms).toBeGreaterThan(6900);
    expect(swim.falseAtHealthy).toBeGreaterThan(0);
    expect(swim.falsePositives).toBeGreaterThanOrEqual(swim.falseAtHealthy);
  });
});

describe('the Lifeguard paper', () => {
  it('builds its grid from the endpoints and geometric means of the published ranges', () => {
    expect(FULL_GRID.cells).toHaveLength(27);
    expect(new Set(FULL_GRID.cells.map(({ slowed }) => slowed))).toEqual(new Set([1, 6, 32]));
    expect(new Set(FULL_GRID.cells.map(({ blockMs }) => blockMs))).toEqual(new Set([128, 2048, 32_768]));
    expect(new Set(FULL_GRID.cells.map(({ freeMs }) => freeMs))).toEqual(new Set([1, 128, 16_384]));
    expect(QUICK_GRID.cells).toHaveLength(1);
  });

  it('is listed by the papers command', async () => {
    const { code, stderr } = await callCli('papers', '--only', 'nothing');
    expect([code, stderr.includes('lifeguard')]).toEqual([64, true]);
  });
});

describe('aggregates', () => {
  it('rank in descending order, with ties sharing a rank', () => {
    expect([3, 2, 2, 1].map((value, _, all) => rankOf(value, all))).toEqual([1, 2, 2, 4]);
    const published = VARIANTS.map((variant) => variant.published.falseAtHealthy);
    expect(published.map((value) => rankOf(value, published))).toEqual([1, 3, 4, 2, 5]);
  });

  it('return NaN for the median of no detections', () => {
    expect(medianDetectionMs([])).toBeNaN();
  });
});
