/** The model, on services whose costs are formulas. */
import { expect, test } from 'vitest';
import { CROSS_REGION } from '../../domain/model/results/cross-region.ts';
import { costPartsOf } from './cost-parts.ts';
import { type CapacityEstimate, CPU, MEAN } from './estimates.ts';
import { ASKED, type Formula, LATENCY, measure, mesh, relay, type Service } from './formula-service.testkit.ts';
import { COPIES, PEERS } from './rows.ts';

const SEEDS = [1, 2, 3, 4, 5];

function expectNear(estimate: CapacityEstimate | undefined, truth: number, tolerance: number): void {
  const { value = 0, between: [low, high] = [0, 0], basis } = estimate ?? {};
  expect(basis).toBe('extrapolated');
  expect.soft(Math.abs(value / truth - 1), estimate?.figure).toBeLessThan(tolerance);
  expect.soft(low).toBeLessThanOrEqual(truth);
  expect.soft(high).toBeGreaterThanOrEqual(truth);
}

test.each<[string, Service]>([
  ['constant', mesh(() => 12)],
  ['logarithmic', mesh((n) => Math.ceil(Math.log2(n)))],
  ['full', mesh((n) => n)],
])('predicts 1,000 members with a %s fanout', async (name, service) => {
  for (const seed of SEEDS) {
    const { estimates } = await measure(service, { members: [1000], seed });
    const sent = service.sent(1000, 200, 4000);
    expectNear(estimates.valueAt(1000, MEAN.sent), sent, 0.25);
    expectNear(estimates.valueAt(1000, CROSS_REGION.wireBytes), (2 / 3) * sent, 0.25);
    expectNear(estimates.valueAt(1000, COPIES), sent / (200 * 4000), 0.25);
    expectNear(estimates.valueAt(1000, PEERS), service.peers?.(1000) ?? 0, 0.25);
    expect(estimates.isFullMesh).toBe(name === 'full');
  }
});

test('covers a fanout that stops and one that grows, while the largest cluster is a full mesh', async () => {
  const { estimates } = await measure(
    mesh(() => 12),
    { members: [90], fit: [3, 6, 9, 12] },
  );
  const [low, high] = estimates.valueAt(90, MEAN.sent)?.between ?? [];
  expect(low).toBeLessThan(11 * 200 * 4028);
  expect(high).toBeGreaterThan(89 * 200 * 4028);
});

test('allows for CPU time that grows with the traffic, but is too small to show yet', async () => {
  const cores = (n: number): number => 0.002 + n * 1e-5;
  const { estimates } = await measure({ ...mesh((n) => n), cores }, { members: [1000], fit: [6, 18, 42] });
  expect(estimates.valueAt(1000, CPU)?.between[1]).toBeGreaterThan(cores(1000));
});

test('takes a fanout for bounded that only the largest size has outgrown', async () => {
  const { estimates } = await measure(
    mesh(() => 8),
    { members: [90], fit: [3, 6, 9, 12] },
  );
  expectNear(estimates.valueAt(90, MEAN.sent), 8 * 200 * 4028, 0.05);
});

test.each<[string, Formula, degree?: number]>([
  ['a relay', relay],
  ['a store with three replicas', (n, r, s) => 2000 + (3 * r * (s + 300)) / n],
  ['a store with eight replicas', (n, r, s) => 2000 + ((Math.min(n, 8) - 1) * r * (s + 300)) / n],
  ['flooding', (n, r, s) => 500 + r * (n - 2) * (s + 60)],
  ['a mesh with lazy announcements', (n, r, s) => r * ((Math.min(n - 1, 7) - 0.8) * (s + 200) + 20 * n), 7],
  ['a tree', (n, r, s) => r * (((n - 1) / n) * s + 400), 2],
  ['log n retransmissions to random peers', (n, r, s) => 40 * n + r * Math.log(n + 1) * (s + 20)],
  ['six copies to random peers', (n, r, s) => r * Math.min(n - 1, 6) * s],
  ['an exchange of digests', (n, r, s) => 20_000 * n + r * s],
  ['a member list that goes to every peer', (n) => (n - 1) * (75 + 7 * n)],
  ['heartbeats to every peer', (n) => 100 * (n - 1)],
])('predicts %s at three times the size', async (_, sent, degree = Infinity) => {
  for (const seed of SEEDS) {
    const { estimates } = await measure({ ...mesh(() => degree), sent }, { members: [72], fit: [6, 12, 24], seed });
    expectNear(estimates.valueAt(72, MEAN.sent), sent(72, 200, 4000), 0.2);
    expectNear(estimates.valueAt(72, LATENCY), 50 * Math.log(72), 0.1);
  }
});

test('predicts a rate and a message size between those that ran', async () => {
  const loads = [{ ...ASKED, messageBytes: 500 }, ASKED];
  const { estimates } = await measure({ sent: relay }, { members: [24], fit: [3, 6, 12], loads });
  const between = estimates.under({ ratePerSecond: 100, messageBytes: 1200 });
  expectNear(between.valueAt(24, MEAN.sent), relay(24, 100, 1200), 0.1);
});

test('fits each size of the state to its own runs', async () => {
  const loads = [100, 2000].map((preloadKeys) => ({ ...ASKED, preloadKeys }));
  const { estimates } = await measure({ sent: (n, _r, _s, keys = 0) => n * keys }, { members: [500], loads });
  for (const load of loads) expectNear(estimates.under(load).valueAt(500, MEAN.sent), 500 * load.preloadKeys, 0.1);
});

test('declines a jump at the largest size, and keeps what was run', async () => {
  const sent: Formula = (n, r, s) => relay(n, r, s) * (n > 10 ? 2 : 1);
  const { estimates } = await measure({ sent }, { members: [24], fit: [3, 6, 9, 12] });
  expect(estimates.at(24, MEAN.sent)).toHaveProperty('declined', expect.stringContaining('misses 12 members'));
  expect(estimates.at(12, MEAN.sent)).toHaveProperty('value');
});

test('gives no latency for a size whose traffic exceeds the uplink', async () => {
  const { estimates } = await measure(
    mesh((n) => n),
    { members: [90], fit: [3, 6, 12], uplinkBytesPerSecond: 40e6 },
  );
  expect(estimates.at(24, LATENCY)).toHaveProperty('value');
  expect(estimates.at(90, LATENCY)).toHaveProperty('declined', expect.stringContaining('uplink'));
});

test.each<[string, (rate: number) => number]>([
  ['linear', (rate) => rate],
  ['linear with an idle part', (rate) => 30 + rate],
  ['superlinear', (rate) => rate ** 1.5],
  ['quadratic at high rates', (rate) => rate + rate ** 2 / 200],
  ['batched', Math.sqrt],
  ['capped', (rate) => Math.min(rate, 60)],
  ['independent of the rate', () => 50],
])('takes the effect of the rate from a smaller cluster: %s', async (_, cost) => {
  const service: Service = { sent: (_n, r, s) => s * cost(r), cores: (_n, rate) => 0.001 + rate / 4000 };
  for (const seed of SEEDS) {
    const { estimates, reference } = await measure(service, { members: [90], seed });
    expect([estimates.largestRun, reference.ratePerSecond]).toEqual([90, 22]);
    expectNear(estimates.valueAt(90, MEAN.sent), 4000 * cost(200), 0.15);
  }
});

test('covers a larger cluster that batches less than the one that showed it', async () => {
  const sent: Formula = (n, r, s) => s * (n < 90 ? Math.sqrt(r) : r);
  const { estimates } = await measure({ sent, cores: (_n, rate) => 0.001 + rate / 4000 }, { members: [90] });
  expect(estimates.valueAt(90, MEAN.sent)?.between[1]).toBeGreaterThan(sent(90, 200, 4000));
});

test('predicts a sharded server whose requests cost more in a larger cluster', async () => {
  // Gubernator 2.21.0 at 100 requests a second. The cluster of 50 ran afterwards.
  const sentAt: Record<number, number> = { 3: 7666, 6: 6182, 9: 5188, 12: 4326 };
  const service: Service = { sent: (n, r) => (r === 0 ? 27 : (sentAt[n] ?? 0)) };
  const question = { members: [50], fit: [3, 6, 9, 12], loads: [{ ratePerSecond: 100 }] };
  for (const seed of SEEDS)
    expectNear((await measure(service, { ...question, seed })).estimates.valueAt(50, MEAN.sent), 1540, 0.2);
});

test('extrapolates an idle cost that falls apart from operations whose cost rises', async () => {
  const sent: Formula = (n, r, s) => 2e6 / Math.sqrt(n) + r * s * Math.log(n);
  const { estimates } = await measure({ sent }, { members: [72], fit: [6, 12, 24] });
  expectNear(estimates.valueAt(72, MEAN.sent), sent(72, 200, 4000), 0.1);
});

test.each([{}, { fit: [6, 12, 24] }])('gives the idle cost and that of an operation: %o', async (question) => {
  const service: Service = { sent: (n, r) => 1000 * n + (r * 80_000) / n, cores: (n, r) => 0.001 + r / (1000 * n) };
  const { estimates } = await measure(service, { members: [48], ...question });
  const ratios = Object.entries({ [MEAN.sent]: [48_000, 80_000], [CPU]: [0.001, 0.001] }).flatMap(
    ([figure, [idle = 0, perOperation = 0]]) => {
      const estimate = estimates.valueAt(48, figure);
      const parts = estimate && costPartsOf(estimates, estimate);
      return [(parts?.idle ?? 0) / idle, (parts?.perOperation ?? 0) / perOperation];
    },
  );
  for (const ratio of ratios) expect(Math.abs(ratio - 1)).toBeLessThan(0.1);
});

test('does not take a degree that approaches its limit for a logarithmic one', async () => {
  // Each member picks three peers at random.
  const service = mesh((n) => 6 - 9 / (n - 1));
  const { estimates } = await measure(service, { members: [500], fit: [6, 12, 24] });
  expectNear(estimates.valueAt(500, MEAN.sent), service.sent(500, 200, 4000), 0.2);
});
