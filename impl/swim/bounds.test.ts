import { describe, expect, it } from 'vitest';
import { faultFreeConditions } from '../protocol.testkit.ts';
import { settingsOf } from '../protocol.ts';
import { swimBounds } from './bounds.ts';
import { swimClaims } from './claims.ts';
import { checkSwimSettings, swimSettings, syncPeriodMs } from './settings.ts';

const quick = settingsOf(swimSettings, 'quick');
const faultFree = faultFreeConditions(7);

describe('swimBounds', () => {
  it('grows with latency, scheduling delay, drift and lost lives', () => {
    const base = swimBounds(quick, faultFree);
    for (const degraded of [{ linkLatencyMs: 50 }, { schedulingMs: 50 }, { timerDrift: 0.2 }]) {
      const bounds = swimBounds(quick, { ...faultFree, ...degraded });
      expect(bounds.convergenceMs ?? 0).toBeGreaterThan(base.convergenceMs ?? 0);
      expect(bounds.detectionMs ?? 0).toBeGreaterThan(base.detectionMs ?? 0);
      expect(bounds.refutationMs ?? 0).toBeGreaterThan(base.refutationMs ?? 0);
    }
    const lost = swimBounds(quick, { ...faultFree, livesLost: ['n1'] });
    expect(lost.convergenceMs ?? 0).toBeGreaterThan((base.convergenceMs ?? 0) + (base.detectionMs ?? 0));
  });

  it('covers detection by direct probes: 2(n-1) periods, one for the probe, and the suspicion timeout', () => {
    expect(swimBounds(quick, faultFree).detectionMs).toBeGreaterThanOrEqual(12 * 200 + 200 + 9 * 200);
  });
});

describe('settings and claims', () => {
  it('the probe timeout must be below the probe interval', () => {
    expect(checkSwimSettings(quick)).toBeUndefined();
    expect(checkSwimSettings({ ...quick, probeTimeoutMs: 200 })).toContain('probeTimeoutMs');
  });

  it('full-state syncs are less frequent in large clusters (memberlist pushPullScale)', () => {
    const scales = [1, 32, 33, 64, 65, 128, 129].map((n) => syncPeriodMs(quick, n) / quick.syncIntervalMs);
    expect(scales).toEqual([1, 1, 2, 2, 3, 3, 4]);
  });

  it('names exactly the conditions that are outside the fault model', () => {
    const drifting = swimClaims[1]?.beyond?.(quick, { ...faultFree, timerDrift: 0.6 });
    const slowLinks = swimClaims[0]?.beyond?.(quick, { ...faultFree, linkLatencyMs: 100 });
    expect([drifting, slowLinks]).toEqual([expect.any(String), expect.any(String)]);
    expect({ drifting, slowLinks }).toMatchInlineSnapshot(`
      {
        "drifting": "timers drift by 0.6; the guarantee covers at most 0.5",
        "slowLinks": "a healthy round trip may take 200 ms, and a probe has 200 ms: live members would be suspected repeatedly",
      }
    `);
    for (const claim of swimClaims) {
      expect(claim.beyond?.(quick, faultFree)).toBeUndefined();
      if (claim.property === 'detection')
        expect(claim.beyond?.(quick, { ...faultFree, timerDrift: 0.6 })).toBe(drifting);
      expect(claim.beyond?.(quick, { ...faultFree, linkLatencyMs: 100 })).toBe(slowLinks);
      expect(claim.beyond?.(quick, { ...faultFree, byzantine: ['n1'], livesLost: ['n2'] })).toBeUndefined();
    }
  });
});
