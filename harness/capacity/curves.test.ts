import { expect, test } from 'vitest';
import { costCurveOf } from './curves.ts';
import { costShapes, operationShapes } from './shapes.ts';

const syncScale = (n: number): number => (n <= 32 ? 1 : Math.ceil(Math.log2(n / 32)) + 1);

test.each([
  { syncs: 16_000, gossip: 3000 },
  { syncs: 1500, gossip: 7000 },
])('tells full-state syncs from gossip on one transport, before they become rarer: %o', ({ syncs, gossip }) => {
  const idle = (n: number): number => syncs / syncScale(n);
  const sent = (n: number): number => idle(n) + gossip * Math.ceil(Math.log10(n + 1));
  const known = { largest: 24, fanouts: [] };
  const samples = [6, 9, 24].map((n) => ({ members: n, values: [sent(n)], idle: idle(n) }));
  const settings = { load: {}, shapes: costShapes({ ...known, syncScale }), scatter: 0.02 };
  const predicted = costCurveOf(samples, settings, operationShapes(known)).at({ members: 200 });
  expect([predicted.value / sent(200), (predicted.idle ?? 0) / idle(200)]).toEqual([
    expect.closeTo(1, 1),
    expect.closeTo(1, 1),
  ]);
});
