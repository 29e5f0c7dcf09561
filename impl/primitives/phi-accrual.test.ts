import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { deviationsAt, ExponentialPhi, exponentialSilence, logisticPhi, NormalPhi } from './phi-accrual.ts';

const CASSANDRA = { samples: 1000, initialMs: 2000, maxIntervalMs: 2000, minMeanMs: 0 };
const AKKA = {
  samples: 1000,
  minDeviationMs: 100,
  acceptablePauseMs: 3000,
  firstEstimateMs: 1000,
  maxIntervalMs: Number.POSITIVE_INFINITY,
  threshold: 8,
};

/** Returns the shortest silence, in integer ms, for which the condition holds. */
function firstMs(condition: (silenceMs: number) => boolean): number {
  let ms = 0;
  while (!condition(ms)) ms++;
  return ms;
}

describe('the exponential form (Cassandra)', () => {
  it('convicts at phi 8 after a silence of 18.42 mean intervals', () => {
    expect(exponentialSilence(8)).toBeCloseTo(18.42, 2);
    const phi = new ExponentialPhi({ ...CASSANDRA, initialMs: 1000 });
    for (let i = 0; i <= 100; i++) phi.heartbeat(i * 1000);
    expect(phi.meanMs).toBe(1000);
    expect(firstMs((ms) => phi.isConvicted(100_000 + ms, 8))).toBe(18_421);
  });

  it('assumes a first interval of 2 s, and so convicts 36.84 s after a single heartbeat', () => {
    const phi = new ExponentialPhi(CASSANDRA);
    expect(phi.phi(5000)).toBe(0);
    phi.heartbeat(0);
    expect(firstMs((ms) => phi.isConvicted(ms, 8))).toBe(36_842);
  });

  it('ignores intervals above the maximum', () => {
    const phi = new ExponentialPhi({ ...CASSANDRA, initialMs: 1000 });
    for (const at of [0, 1000, 2000, 60_000, 61_000]) phi.heartbeat(at);
    expect(phi.meanMs).toBe(1000);
  });

  it('forgets intervals that have left the window', () => {
    const phi = new ExponentialPhi({ ...CASSANDRA, samples: 10 });
    let now = 0;
    for (let i = 0; i < 50; i++) {
      now += 2000;
      phi.heartbeat(now);
    }
    for (let i = 0; i < 10; i++) {
      now += 500;
      phi.heartbeat(now);
    }
    expect(phi.meanMs).toBe(500);
  });

  it('clamps the mean to its minimum, and can record a heartbeat without its interval', () => {
    const phi = new ExponentialPhi({ ...CASSANDRA, initialMs: 200, minMeanMs: 200 });
    phi.heartbeat(0);
    for (let i = 1; i < 50; i++) phi.heartbeat(i);
    expect(phi.meanMs).toBe(200);
    const other = new ExponentialPhi(CASSANDRA);
    other.heartbeat(0);
    other.heartbeat(1, false);
    expect(other.meanMs).toBe(2000);
    expect(other.phi(1)).toBe(0);
  });

  it('phi grows with silence and resets to 0 on each heartbeat', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(3000), { minLength: 1, maxLength: 50 }), fc.nat(50_000), (gaps, silence) => {
        const phi = new ExponentialPhi(CASSANDRA);
        let now = 0;
        for (const gap of gaps) {
          now += gap;
          phi.heartbeat(now);
        }
        expect(phi.phi(now)).toBe(0);
        expect(phi.phi(now + silence + 1)).toBeGreaterThan(phi.phi(now + silence));
      }),
    );
  });
});

describe('the normal form (Akka)', () => {
  it('fires 4523 ms after steady 1 s heartbeats stop', () => {
    const phi = new NormalPhi(AKKA);
    // Enough heartbeats that the first estimate has left the window.
    for (let i = 0; i <= 1100; i++) phi.heartbeat(i * 1000);
    const last = 1_100_000;
    expect(firstMs((ms) => !phi.isAvailable(last + ms))).toBe(4523);
    expect(phi.phi(last + 4522)).toBeLessThan(8);
    expect(phi.phi(last + 4523)).toBeGreaterThanOrEqual(8);
  });

  it('is available before the first heartbeat, and seeds the window from the first estimate', () => {
    const phi = new NormalPhi(AKKA);
    expect(phi.isAvailable(1e9)).toBe(true);
    phi.heartbeat(0);
    // Mean 1000 and deviation 250, plus the pause.
    expect(firstMs((ms) => !phi.isAvailable(ms))).toBe(Math.ceil(4000 + 250 * deviationsAt(8)));
  });

  it('ignores an interval that made it fire', () => {
    const phi = new NormalPhi(AKKA);
    for (let i = 0; i <= 1100; i++) phi.heartbeat(i * 1000);
    phi.heartbeat(1_100_000 + 60_000);
    expect(firstMs((ms) => !phi.isAvailable(1_160_000 + ms))).toBe(4523);
  });

  it('clamps long intervals to the maximum', () => {
    const phi = new NormalPhi({ ...AKKA, samples: 4, maxIntervalMs: 1000 });
    for (const at of [0, 3000, 6000, 9000, 12_000, 15_000]) phi.heartbeat(at);
    expect(firstMs((ms) => !phi.isAvailable(15_000 + ms))).toBe(4523);
  });

  it('the approximation is within 0.0002 of the normal tail', () => {
    // -log10 of the upper tail of the standard normal distribution, from tables.
    for (const [y, expected] of [
      [0, 0.30103],
      [1, 0.79955],
      [2, 1.64302],
      [3, 2.86968],
    ] as const) {
      expect(Math.abs(10 ** -logisticPhi(y) - 10 ** -expected)).toBeLessThan(2e-4);
    }
  });

  it('fires exactly where phi reaches the threshold', async () => {
    await fc.assert(
      fc.property(fc.double({ min: 0.5, max: 14, noNaN: true }), (threshold) => {
        const y = deviationsAt(threshold);
        expect(logisticPhi(y + 1e-6)).toBeGreaterThanOrEqual(threshold - 1e-9);
        expect(logisticPhi(y - 1e-6)).toBeLessThan(threshold);
      }),
    );
  });
});
