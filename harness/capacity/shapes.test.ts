import { expect, test } from 'vitest';
import { fitCurve } from './fit.ts';
import { costShapes } from './shapes.ts';

const syncScale = (n: number): number => (n <= 32 ? 1 : Math.ceil(Math.log2(n / 32)) + 1);

test.each([
  { syncs: 16_000, gossip: 3000 },
  { syncs: 1500, gossip: 7000 },
])('allows for both full-state syncs and gossip on one transport: %o', ({ syncs, gossip }) => {
  const sent = (n: number): number => syncs / syncScale(n) + gossip * Math.ceil(Math.log10(n + 1));
  const predict = (sizes: number[], members: number) => {
    const known = { largest: Math.max(...sizes), fanouts: [], variesRate: false, variesBytes: false };
    const samples = sizes.map((n) => ({ members: n, values: [sent(n)] }));
    return fitCurve(samples, costShapes({ ...known, syncScale, carriesLoad: true }), 0.02).at({ members });
  };
  expect(predict([6, 9], 12).high).toBeGreaterThan(sent(12));
  // Only a size with less frequent syncs shows their part.
  const { low, high } = predict([6, 9, 24], 200);
  expect([low < sent(200), high > sent(200)]).toEqual([true, true]);
  expect(predict([6, 9, 24, 48], 200).value / sent(200)).toBeCloseTo(1, 1);
});
