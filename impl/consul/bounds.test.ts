import { describe, expect, it } from 'vitest';
import { faultFreeConditions } from '../protocol.testkit.ts';
import { settingsOf } from '../protocol.ts';
import { consulBounds } from './bounds.ts';
import { consulClaims } from './claims.ts';
import { consulSettings } from './settings.ts';

const quick = settingsOf(consulSettings, 'quick');
const faultFree = faultFreeConditions(7);

describe('consulBounds', () => {
  it('grows with latency, scheduling delay, drift and lost lives', () => {
    const base = consulBounds(quick, faultFree);
    for (const degraded of [{ linkLatencyMs: 50 }, { schedulingMs: 50 }, { timerDrift: 0.2 }]) {
      const bounds = consulBounds(quick, { ...faultFree, ...degraded });
      expect(bounds.convergenceMs ?? 0).toBeGreaterThan(base.convergenceMs ?? 0);
      expect(bounds.detectionMs ?? 0).toBeGreaterThan(base.detectionMs ?? 0);
      expect(bounds.refutationMs ?? 0).toBeGreaterThan(base.refutationMs ?? 0);
    }
    const lost = consulBounds(quick, { ...faultFree, livesLost: ['n1'] });
    expect(lost.convergenceMs ?? 0).toBeGreaterThan((base.convergenceMs ?? 0) + (base.detectionMs ?? 0));
  });

  it('detection covers the worst probe order at the worst health score, plus the longest suspicion', () => {
    expect(consulBounds(quick, faultFree).detectionMs).toBeGreaterThanOrEqual(13 * 400 + 2400);
    // Without Lifeguard, nothing stretches probes or suspicions.
    const withoutLifeguard = consulBounds({ ...quick, lhaProbe: false, lhaSuspicion: false }, faultFree);
    expect(withoutLifeguard.detectionMs ?? 0).toBeLessThan(
      (consulBounds(quick, faultFree).detectionMs ?? 0) - 13 * 200,
    );
    expect(withoutLifeguard.detectionMs ?? 0).toBeGreaterThanOrEqual(13 * 200 + 800);
  });

  it('with quick settings, requires detection of an 18 s kill in a 30 s run', () => {
    expect(consulBounds(quick, faultFree).detectionMs ?? 0).toBeLessThan(18_000);
    // Conditions on real machines. The threshold leaves margin for the start and end of the kill.
    const real = { ...faultFree, linkLatencyMs: 2, schedulingMs: 50 };
    expect(consulBounds(quick, real).detectionMs ?? 0).toBeLessThan(17_000);
  });
});

it('claims name exactly the conditions that are outside the fault model', () => {
  const drifting = consulClaims[1]?.beyond?.(quick, { ...faultFree, timerDrift: 0.6 });
  const slowLinks = consulClaims[0]?.beyond?.(quick, { ...faultFree, linkLatencyMs: 100 });
  expect([drifting, slowLinks]).toEqual([expect.any(String), expect.any(String)]);
  expect({ drifting, slowLinks }).toMatchInlineSnapshot(`
    {
      "drifting": "timers drift by 0.6; the guarantee covers at most 0.5",
      "slowLinks": "a healthy round trip may take 200 ms, and a probe has 200 ms: live members would be suspected repeatedly",
    }
  `);
  for (const claim of consulClaims) {
    expect(claim.beyond?.(quick, faultFree)).toBeUndefined();
    if (claim.property === 'detection') expect(claim.beyond?.(quick, { ...faultFree, timerDrift: 0.6 })).toBe(drifting);
    expect(claim.beyond?.(quick, { ...faultFree, linkLatencyMs: 100 })).toBe(slowLinks);
    expect(claim.beyond?.(quick, { ...faultFree, byzantine: ['n1'], livesLost: ['n2'] })).toBeUndefined();
  }
});
