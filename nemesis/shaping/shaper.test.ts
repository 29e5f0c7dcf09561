import { describe, expect, it } from 'vitest';
import { Effects } from '../contract/effects.ts';
import type { MessageTransit } from '../contract/nemesis.ts';
import type { PlannedFault } from '../registry.ts';
import { LinkShaper } from './shaper.ts';

const window = { atMs: 0, untilMs: 1000 };
const loss: PlannedFault = { id: 'f1', type: 'loss', links: 'all', probability: 0.2, ...window };
const delay: PlannedFault = { id: 'f2', type: 'delay', links: 'all', delayMs: 20, jitterMs: 5, ...window };
const partition: PlannedFault = {
  id: 'f3',
  type: 'partition',
  shape: 'one-way',
  cuts: [{ from: ['a'], to: ['b'] }],
  ...window,
};

function shapeMessages(shaper: LinkShaper, count: number, from = 'a', to = 'b'): MessageTransit[] {
  // The shaper reuses the object.
  return Array.from({ length: count }, () => ({ ...shaper.shape(from, to, 100, 0) }));
}

/** Shapes `count` messages under these faults. With a single fault, also checks its effect counts. */
function shapeUnder(faults: PlannedFault[], count = 20_000, seed = 's'): MessageTransit[] {
  const effects = new Effects();
  const shaper = new LinkShaper(seed, effects);
  shaper.setFaults(faults);
  const passed = shapeMessages(shaper, count);
  const [only, ...others] = faults;
  if (only !== undefined && others.length === 0) {
    const counts = Object.entries(effects.take()).map(([id, [seen, affected]]) => [id, seen, affected]);
    expect(counts).toEqual([[only.id, count, passed.filter(isChanged).length]]);
  }
  return passed;
}

const isLost = ({ isLost }: MessageTransit): boolean => isLost;
const isChanged = (transit: MessageTransit): boolean =>
  transit.isLost || transit.isCorrupt || transit.delayNs > 0 || transit.copies !== 1;
const rateOf = (list: readonly MessageTransit[], test: (transit: MessageTransit) => boolean) =>
  list.filter(test).length / list.length;
/**
 * Asserts a rate to within five standard deviations, which a correct sample misses less than once in a million times.
 */
function expectRate(
  list: readonly MessageTransit[],
  test: (transit: MessageTransit) => boolean,
  expected: number,
): void {
  const found = rateOf(list, test);
  expect(Math.abs(found - expected), `${found} for ${expected}`).toBeLessThan(
    5 * Math.sqrt((expected * (1 - expected)) / list.length),
  );
}

describe('LinkShaper', () => {
  it('changes no message without faults', () => {
    expect(shapeUnder([], 100).some(isChanged)).toBe(false);
  });

  it('drops datagrams that exceed the MTU, and lets streams pass', () => {
    const effects = new Effects();
    const shaper = new LinkShaper('s', effects);
    shaper.setFaults([{ id: 'f4', type: 'mtu', links: 'all', bytes: 500, ...window }]);
    const passes = (bytes: number) => !shaper.shape('a', 'b', bytes, 0).isLost;
    expect([passes(500), passes(501)]).toEqual([true, false]);
    expect(shaper.shape('a', 'b', 5000, 0, true).isLost).toBe(false);
    expect(effects.take()).toEqual({ f4: [3, 1, 501] });
  });

  it('partitions one direction only, and heals', () => {
    const effects = new Effects();
    const shaper = new LinkShaper('s', effects);
    shaper.setFaults([partition]);
    expect(rateOf(shapeMessages(shaper, 50), isLost)).toBe(1);
    expect(rateOf(shapeMessages(shaper, 50, 'b', 'a'), isLost)).toBe(0);
    expect([shaper.isPartitioned('a', 'b'), shaper.isPartitioned('b', 'a')]).toEqual([true, false]);
    shaper.setFaults([]);
    expect(rateOf(shapeMessages(shaper, 50), isLost)).toBe(0);
    expect(shaper.isPartitioned('a', 'b')).toBe(false);
    expect(effects.take()).toEqual({ f3: [50, 50] });
  });

  it('drops at the requested rate, in bursts of the requested length', () => {
    expectRate(shapeUnder([loss]), isLost, 0.2);
    const bursts = shapeUnder([{ ...loss, burst: 5 }], 100_000).map(isLost);
    const lost = bursts.filter(Boolean).length;
    const starts = bursts.filter((bad, i) => bad && bursts[i - 1] !== true).length;
    expect(lost / bursts.length).toBeGreaterThan(0.18);
    expect(lost / bursts.length).toBeLessThan(0.22);
    expect(lost / starts).toBeGreaterThan(4.6);
    expect(lost / starts).toBeLessThan(5.4);
  });

  it('delays within the jitter, around the requested mean', () => {
    const delays = shapeUnder([delay]).map(({ delayNs }) => delayNs / 1e6);
    expect(Math.min(...delays)).toBeGreaterThanOrEqual(15);
    expect(Math.max(...delays)).toBeLessThanOrEqual(25);
    expect(delays.reduce((a, b) => a + b) / delays.length).toBeCloseTo(20, 0);
  });

  it('duplicates, corrupts and reorders at the requested rate', () => {
    const duplicates = shapeUnder([{ id: 'd', type: 'duplicate', links: 'all', probability: 0.1, ...window }]);
    expectRate(duplicates, ({ copies }) => copies === 2, 0.1);
    const corrupt = shapeUnder([{ id: 'c', type: 'corrupt', links: 'all', probability: 0.1, ...window }]);
    expectRate(corrupt, ({ isCorrupt }) => isCorrupt, 0.1);
    const reordered = shapeUnder([
      { id: 'r', type: 'reorder', links: 'all', probability: 0.25, holdMs: 30, ...window },
    ]);
    expectRate(reordered, ({ delayNs }) => delayNs === 30e6, 0.25);
  });

  it('queues at the requested rate and drops messages that would wait too long', () => {
    const rate = { id: 'b', type: 'bandwidth', links: 'all', bitsPerSecond: 80_000, queueMs: 100, ...window } as const;
    // 100 bytes take 10 ms each; the twelfth would wait for more than 100 ms.
    const list = shapeUnder([rate], 15);
    expect(list.slice(0, 3).map(({ delayNs }) => delayNs)).toEqual([10e6, 20e6, 30e6]);
    expect(list.map(isLost)).toEqual(Array.from({ length: 15 }, (_, i) => i > 10));
  });

  it("is deterministic for a seed, and each fault's samples are independent of other faults", () => {
    expect(shapeUnder([loss], 500)).toEqual(shapeUnder([loss], 500));
    expect(shapeUnder([loss], 500)).not.toEqual(shapeUnder([loss], 500, 'other'));
    const alone = shapeUnder([delay], 500).map(({ delayNs }) => delayNs);
    const combined = shapeUnder([loss, delay], 500);
    expect(combined.filter(isLost).length).toBeGreaterThan(0);
    combined.forEach(({ isLost, delayNs }, i) => {
      if (!isLost) expect(delayNs).toBe(alone[i]);
    });
  });

  it('a fault counts only messages that no other fault has dropped', () => {
    const effects = new Effects();
    const shaper = new LinkShaper('s', effects);
    shaper.setFaults([loss, delay]);
    const lost = shapeMessages(shaper, 500).filter(isLost).length;
    expect(effects.take()).toEqual({ f1: [500, lost], f2: [500 - lost, 500 - lost] });
  });

  it('blocks only the slow member, for the first part of each period', () => {
    const effects = new Effects();
    const shaper = new LinkShaper('s', effects);
    shaper.setFaults([{ id: 'x', type: 'slow', targets: ['a'], blockMs: 50, everyMs: 200, atMs: 100, untilMs: 900 }]);
    expect(shaper.blockedUntilNs('a', 100e6)).toBe(150e6);
    expect(shaper.blockedUntilNs('a', 320e6)).toBe(350e6);
    expect(shaper.blockedUntilNs('a', 360e6)).toBe(360e6);
    expect(shaper.blockedUntilNs('b', 100e6)).toBe(100e6);
    expect(effects.take()).toEqual({ x: [3, 2] });
  });
});

describe.each(['tcp', 'udp'] as const)('a fault of %s alone', (transport) => {
  it.each([partition, delay])('affects and counts no other packets: $type', (fault) => {
    const effects = new Effects();
    const shaper = new LinkShaper('s', effects);
    shaper.setFaults([{ ...fault, transport }]);
    const changed = (['tcp', 'udp', 'other'] as const).filter((sent) =>
      isChanged(shaper.shapeOn(shaper.link('a', 'b'), 100, 0, sent === 'tcp', sent)),
    );
    expect([changed, effects.take()]).toEqual([[transport], { [fault.id]: [1, 1] }]);
    expect(shaper.isPartitioned('a', 'b')).toBe(fault === partition && transport === 'tcp');
  });
});
