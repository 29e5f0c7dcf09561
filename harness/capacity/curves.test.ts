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

test.each([
  // The operations are only 8% of the largest run, so a small error of the split is a large one of theirs.
  { idlePerPair: 44, tolerance: 0.5 },
  { idlePerPair: 10, tolerance: 0.05 },
  { idlePerPair: 0.1, tolerance: 0.05 },
])('does not multiply the idle cost by the rate if the largest run has no idle phase: %o', (service) => {
  const idle = (n: number): number => 300 + service.idlePerPair * n * (n - 1);
  const sent = (n: number, rate: number): number => idle(n) + (1100 * rate * (n - 1)) / n;
  const ran = (members: number, ratePerSecond: number) => ({
    members,
    ratePerSecond,
    values: [sent(members, ratePerSecond)],
    idle: members === 48 ? undefined : idle(members),
  });
  const samples = [ran(3, 75), ran(9, 75), ran(9, 8), ran(36, 8), ran(48, 8)];
  const known = { largest: 48, fanouts: [] };
  const settings = { load: { ratePerSecond: 75 }, shapes: costShapes(known), scatter: 0.02 };
  const curve = costCurveOf(samples, settings, operationShapes(known));
  const { value, low, high } = curve.at({ members: 48, ratePerSecond: 75 });
  expect(Math.abs(value / sent(48, 75) - 1)).toBeLessThan(service.tolerance);
  expect(low).toBeLessThan(sent(48, 75));
  expect(high).toBeGreaterThan(sent(48, 75));
});

test('does not take a backlog that drains in the idle phase for an idle cost', () => {
  const ran = (members: number, ratePerSecond: number, backlog = 0) => ({
    members,
    ratePerSecond,
    values: [5000 + 1000 * ratePerSecond],
    idle: 5000 + backlog,
  });
  const samples = [ran(3, 48), ran(9, 48), ran(9, 16), ran(36, 16, 10_000), ran(36, 5)];
  const known = { largest: 36, fanouts: [] };
  const settings = { load: { ratePerSecond: 48 }, shapes: costShapes(known), scatter: 0.02 };
  const { value, idle = 0 } = costCurveOf(samples, settings, operationShapes(known)).at({
    members: 36,
    ratePerSecond: 48,
  });
  expect([value / 53_000, idle / 5000]).toEqual([expect.closeTo(1, 1), expect.closeTo(1, 1)]);
});
