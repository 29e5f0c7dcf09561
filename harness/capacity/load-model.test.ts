/** The choice of points and the model of the load, on services whose costs are formulas. */
import { expect, test } from 'vitest';
import { BACKLOG } from '../facts/saturation.testkit.ts';
import { split } from '../util/rng.ts';
import { metric, run, studyOf } from './capacity.testkit.ts';
import { nextStepOf } from './caveats.ts';
import { sample } from './design.ts';
import { CPU, Estimates, MEAN } from './estimates.ts';
import { isSameLoad } from './load.ts';
import { LoadModel, withUsableMetrics } from './load-model.ts';
import { isLevel, type MeasuredRun } from './measured-run.ts';
import type { CapacityRequest } from './request.ts';
import { aggregateCapacity } from './rows.ts';
import type { RunSpec } from './system-plan.ts';

type Truth = (members: number, rate: number, bytes: number) => number;
const relay: Truth = (n, r, s) => 145 * (n - 1) + (r * (n - 1) * (s + 130)) / n;
const ASKED = { ratePerSecond: 200, messageBytes: 4000 };
const P99 = 'broadcast_all_ms.p99';

/** `alter` returns undefined for a cluster that does not start. */
async function measure(
  truth: Truth,
  alter: (spec: RunSpec) => Partial<MeasuredRun> | undefined = () => ({}),
  sizes = [3, 6, 9, 12],
) {
  const design = { sizes, loads: [ASKED], isExact: false, isExtrapolated: true, hasLongerWarmUp: true };
  const sampled = await sample(design, async (specs) =>
    specs.flatMap((spec) => {
      const noise = 1 + 0.04 * (split('noise', JSON.stringify(spec)).next() - 0.5);
      const value = noise * truth(spec.members, spec.ratePerSecond ?? 0, spec.messageBytes ?? 0);
      const metrics = { [MEAN.sent]: value, [CPU]: value, broadcast_all_ms: metric(1, noise * spec.members) };
      const changes = alter(spec);
      return changes ? ({ ...run(spec.members, metrics), spec, isSteady: true, ...changes } as MeasuredRun) : [];
    }),
  );
  const references = sampled.runs.filter(({ spec }) => isSameLoad(spec, sampled.reference)).map(withUsableMetrics);
  return {
    ...sampled,
    estimates: new Estimates(aggregateCapacity(references, []), () => undefined, ASKED, new LoadModel(sampled)),
  };
}

test.each<[string, Truth, tolerance: number]>([
  ['a relay', relay, 0.1],
  ['a store with three replicas', (n, r, s) => 2000 + (3 * r * (s + 300)) / n, 0.1],
  ['a store with five replicas', (n, r, s) => 2000 + ((Math.min(n, 5) - 0.8) * r * (s + 300)) / n, 0.1],
  ['a store with eight replicas', (n, r, s) => 2000 + ((Math.min(n, 8) - 1) * r * (s + 300)) / n, 0.2],
  ['flooding', (n, r, s) => 500 + r * (n - 2) * (s + 60), 0.2],
  ['a mesh of degree 6', (n, r, s) => 300 * Math.log(n) + r * (Math.min(n - 1, 6) - 0.8) * (s + 200), 0.25],
  ['gossip of log n rounds', (n, r, s) => 40 * n + r * Math.log(n + 1) * (s + 20), 0.15],
])('predicts %s at a size, a rate and a message size that were not run', async (_, truth, tolerance) => {
  const { estimates, runs } = await measure(truth);
  const estimate = estimates.under({ ratePerSecond: 70, messageBytes: 1200 }).valueAt(24, MEAN.sent);
  expect(estimate).toMatchObject({ basis: 'extrapolated' });
  const { value = 0, between: [low, high] = [0, 0] } = estimate ?? {};
  const actual = truth(24, 70, 1200);
  expect(runs).toHaveLength(10);
  expect(Math.abs(value / actual - 1)).toBeLessThan(tolerance);
  expect([low < actual, actual < high, high < 2.5 * low]).toEqual([true, true, true]);
});

test.each([[[3, 4, 5, 6]], [[3, 4, 6, 8]]])(
  'assumes no limit on replicas that the sizes %j cannot show',
  async (sizes) => {
    const { estimates } = await measure(relay, undefined, sizes);
    const { value = 0 } = estimates.valueAt(24, MEAN.sent) ?? {};
    expect(Math.abs(value / relay(24, ASKED.ratePerSecond, ASKED.messageBytes) - 1)).toBeLessThan(0.05);
  },
);

test.each<[string, Truth, string]>([
  ['a step at the largest size', (n, r, s) => relay(n, r, s) * (n > 10 ? 2 : 1), 'misses 12 members'],
  ['a cost that is quadratic in the rate', (n, r, s) => relay(n, r * r, s), 'misses'],
])('declines %s, and keeps what was run', async (_, truth, reason) => {
  const { estimates } = await measure(truth);
  expect(estimates.at(24, MEAN.sent)).toHaveProperty('declined', expect.stringContaining(reason));
  expect(estimates.at(12, MEAN.sent)).toHaveProperty('value');
});

test('lowers the rate on an overloaded host, and takes no latency from that run', async () => {
  const { estimates, reference } = await measure(relay, ({ ratePerSecond = 0 }) =>
    ratePerSecond > 100 ? { isOverloaded: true } : {},
  );
  expect(reference.ratePerSecond).toBe(67);
  expect([MEAN.sent, P99].map((figure) => estimates.valueAt(12, figure)?.basis)).toEqual(['simulated', 'extrapolated']);
  expect((estimates.valueAt(24, P99)?.value ?? 0) / 24).toBeCloseTo(1, 0);
});

test('gives no value for a rate that the service does not carry', async () => {
  const backlog = { ...BACKLOG, limit: 'service', carriedPerSecond: 75 } as const;
  const { estimates } = await measure(relay, ({ ratePerSecond = 0 }) => (ratePerSecond > 75 ? { backlog } : {}));
  for (const members of [3, 12, 24])
    expect(estimates.at(members, P99)).toHaveProperty('declined', expect.stringContaining('carried 75/s'));
  expect(estimates.under({ ...ASKED, ratePerSecond: 40 }).at(24, CPU)).toHaveProperty('value');
});

test('after a backlog, proposes runs of the size that was asked for, and keeps the report', async () => {
  const backlog = { ...BACKLOG, limit: 'service', carriedPerSecond: 75 } as const;
  const { estimates } = await measure(relay, ({ ratePerSecond = 0 }) => (ratePerSecond > 75 ? { backlog } : {}));
  const request: CapacityRequest = {
    ...ASKED,
    seeds: ['s-1'],
    members: [3, 6, 9, 12],
    asked: [],
    protocols: ['rumor'],
    overrides: [],
    profile: 'default',
    loss: 0,
    timeMs: undefined,
    workloads: undefined,
  };
  const commandAt = (members: number) =>
    nextStepOf({ ...studyOf(request, estimates), out: 'sizing' }, [{ declined: 'a backlog grew' }], members)?.command;
  expect(commandAt(24)).toContain('--exact --out sizing --members 24');
  expect(commandAt(12)).toContain('--find rate --members 12');
  expect(commandAt(5)).toContain('--find rate --members 5');
});

test('uses the sizes that start, and gives up early if the smallest does not', async () => {
  const { estimates } = await measure(relay, ({ members }) => (members > 12 ? undefined : {}), [3, 6, 9, 12, 16]);
  expect(estimates.at(24, MEAN.sent)).toHaveProperty('value');
  const tried: number[] = [];
  await measure(relay, ({ members }) => void tried.push(members));
  expect(tried).toEqual([12, 3]);
});

test.each([
  ['at once', () => true, false],
  ['after the timers', (spec: RunSpec) => spec.awaitsTimers === true, true],
  ['never', () => false, false],
])('has the long warm-up only if it helps: traffic is steady %s', async (_, isSteady, isLong) => {
  const { runs } = await measure(relay, (spec) => ({ isSteady: isSteady(spec) }));
  expect(new Set(runs.map(({ spec }) => spec.awaitsTimers))).toEqual(new Set([isLong]));
});

test('tells a change of level from scatter', () => {
  const bursts = [1, 9, 1, 9, 1, 1, 9, 1, 9, 9];
  expect([isLevel(bursts, 3), isLevel(bursts, 0)]).toEqual([true, false]);
  expect([isLevel([100, 100, 105, 105], 3), isLevel([100, 100, 120, 120], 3)]).toEqual([true, false]);
});
