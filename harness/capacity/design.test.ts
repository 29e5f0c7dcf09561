/** The choice of runs, on services whose costs are formulas. */
import { expect, test } from 'vitest';
import { studyOf } from './capacity.testkit.ts';
import { nextStepOf } from './caveats.ts';
import { CPU, MEAN } from './estimates.ts';
import { ASKED, BUDGET_MS, LATENCY, measure, mesh, relay, type Service } from './formula-service.testkit.ts';
import { HOST_LIMIT } from './load-limit.ts';
import type { MeasuredRun } from './measured-run.ts';
import { requestOf } from './options.ts';
import type { CapacityRequest } from './request.ts';
import type { RunSpec } from './run-spec.ts';
import { withoutUndecidedAttempts } from './system-rows.ts';

const bounded = mesh(() => 12);
const carries75: Service['alter'] = ({ ratePerSecond = 0 }) =>
  ratePerSecond > 75 ? { limit: { by: 'service', reason: 'it carried 75/s', carriedPerSecond: 75 } } : {};

test.each([12, 8])('measures 90 members with %i neighbours each, in three runs', async (degree) => {
  const service = mesh(() => degree);
  const { estimates, specs, stop, announced } = await measure(service, { members: [90] });
  expect(specs.map(({ members, kind }) => `${members} ${kind}`)).toEqual(['6 steady', '24 steady', '90 crash']);
  expect([stop, announced]).toEqual([undefined, [3, 3, 3]]);
  expect(estimates.valueAt(90, MEAN.sent)?.basis).toBe('measured');
});

test('lowers the rate, and not the size, if the load is what the host cannot carry', async () => {
  const service: Service = { ...bounded, cores: (_, rate) => 0.001 + rate / 4000 };
  const { estimates, reference, stop, mostCores } = await measure(service, { members: [90] });
  expect([estimates.largestRun, reference.ratePerSecond, stop?.limit]).toEqual([90, 22, 'cpu']);
  expect(mostCores).toBeLessThan(1.5);
  expect((estimates.valueAt(90, MEAN.sent)?.value ?? 0) / bounded.sent(90, 200, 4000)).toBeCloseTo(1, 1);
  expect((estimates.valueAt(90, CPU)?.value ?? 0) / 0.051).toBeCloseTo(1, 1);
});

test.each<[string, Partial<Service>, largest: number]>([
  ['cpu', { cores: () => 0.09, startMs: 5000 }, 12],
  ['memory', { memoryBytes: 700e6 }, 12],
  ['time', { startMs: 6000 }, 60],
])('stops at the limit of %s, in time, and extrapolates the rest', async (limit, costs, largest) => {
  const { estimates, stop, reference, spentMs } = await measure({ sent: relay, ...costs }, { members: [100] });
  expect([stop?.limit, estimates.largestRun, reference.ratePerSecond]).toEqual([limit, largest, 200]);
  expect(spentMs).toBeLessThan(BUDGET_MS);
  expect((estimates.valueAt(100, MEAN.sent)?.value ?? 0) / relay(100, 200, 4000)).toBeCloseTo(1, 1);
});

test('lowers the rate as far as the size needs', async () => {
  const { estimates, reference } = await measure(
    { ...bounded, cores: (_, rate) => 0.001 + rate / 1200 },
    { members: [90], budgetMs: 1_500_000 },
  );
  expect([estimates.largestRun, reference.ratePerSecond]).toEqual([90, 7.3]);
  expect((estimates.valueAt(90, MEAN.sent)?.value ?? 0) / bounded.sent(90, 200, 4000)).toBeCloseTo(1, 1);
});

test('gives up the crash before the size, if the time is short', async () => {
  const { specs, spentMs } = await measure({ ...bounded, startMs: 100 }, { members: [24], budgetMs: 135_000 });
  expect(specs.map(({ members, kind }) => `${members} ${kind}`)).toEqual(['6 steady', '24 steady']);
  expect(spentMs).toBeLessThan(135_000);
});

test.each([290_000, 331_000])('gives up a size that is slow to form, in time for a fit: %i ms', async (budgetMs) => {
  const alter: Service['alter'] = ({ members }) => (members === 50 ? { elapsedMs: 400_000 } : {});
  const service = { sent: relay, startMs: 400, alter };
  const { specs, stop, spentMs, estimates } = await measure(service, { members: [50], budgetMs });
  expect([specs.map(({ members }) => members), stop?.limit]).toEqual([[6, 18, 50, 9], 'time']);
  expect(spentMs).toBeLessThan(budgetMs);
  expect((estimates.valueAt(50, MEAN.sent)?.value ?? 0) / relay(50, 200, 4000)).toBeCloseTo(1, 1);
  // The two small runs suggest 105 s.
  expect(stop?.needs.runMs).toBeGreaterThan(160_000);
});

test('keeps no time for a fit at the cost of a size that forms a little late', async () => {
  const alter: Service['alter'] = ({ members }) => (members === 50 ? { elapsedMs: 90_000 } : {});
  const { specs, stop } = await measure({ sent: relay, startMs: 400, alter }, { members: [50], budgetMs: 230_000 });
  expect([specs.map(({ members }) => members), stop]).toEqual([[6, 18, 50], undefined]);
});

test('does not swamp the host with a full mesh, whose cost is quadratic', async () => {
  const { mostCores } = await measure({ ...mesh((n) => n), cores: (n) => 0.005 * n }, { members: [100] });
  expect(mostCores).toBeLessThan(2);
});

test('with --exact, does not start a size that would swamp the host, and says what it takes', async () => {
  const { runs, specs, stop, mostCores } = await measure(
    { sent: relay, cores: () => 0.15 },
    { members: [24], exact: true, runs: 3 },
  );
  expect([runs, stop?.limit]).toEqual([[], 'cpu']);
  expect(specs.map(({ members }) => members)).toEqual([6]);
  expect(stop?.needs.cores).toBeGreaterThan(24 * 0.15);
  expect(mostCores).toBeLessThan(2);
});

test('with --exact, runs a size that the small clusters make look too large', async () => {
  const { stop } = await measure({ sent: relay, cores: (n) => 0.015 + 0.3 / n }, { members: [90], exact: true });
  expect(stop).toBeUndefined();
});

test('with --exact, answers from the sizes in question alone, under every load', async () => {
  const loads = [{ ...ASKED, ratePerSecond: 10 }, ASKED];
  const { runs } = await measure(bounded, { members: [3, 90], exact: true, loads });
  expect(runs.map(({ spec }) => `${spec.members} ${spec.ratePerSecond}`)).toEqual(['3 200', '90 200', '90 10', '3 10']);
});

test('with --exact, SLOs add no sizes to the one in question', () => {
  expect(requestOf({ members: [3], exact: true, slo: 'slo.yaml' }, 's').members).toEqual([3]);
});

test('with --fit, runs no other size', async () => {
  const { specs, stop } = await measure(bounded, { members: [90], fit: [5, 7, 40] });
  expect([specs.map(({ members }) => members), stop]).toEqual([[5, 7, 40], undefined]);
});

test('repeats a run that something else disturbed, and takes no latency from it', async () => {
  const once = await measure(
    { sent: relay, alter: (spec) => (spec.isRepeat ? {} : { isOverloaded: true }) },
    { members: [24] },
  );
  expect(once.estimates.valueAt(24, LATENCY)?.basis).toBe('measured');
  const always = await measure({ sent: relay, alter: () => ({ isOverloaded: true }) }, { members: [24] });
  expect(always.estimates.at(24, LATENCY)).toHaveProperty('cause', 'host');
  expect(always.estimates.valueAt(24, MEAN.sent)?.basis).toBe('measured');
});

test('keeps the first attempt if the host does not carry its repeat, and repeats no other', async () => {
  const alter: Service['alter'] = ({ isRepeat }) => ({ isOverloaded: true, limit: isRepeat ? HOST_LIMIT : undefined });
  const { estimates, specs } = await measure({ sent: relay, alter }, { members: [36], fit: [6, 9, 12] });
  expect(specs.filter(({ isRepeat }) => isRepeat)).toHaveLength(1);
  expect(estimates.valueAt(12, MEAN.sent)?.basis).toBe('measured');
});

test.each([
  ['unknown', 'valid', ['valid']],
  ['invalid', 'valid', ['invalid', 'valid']],
  ['unknown', 'unknown', ['unknown', 'unknown']],
])('an overloaded attempt that is %s, and a repeat that is %s, count as %j', (first, second, counted) => {
  const runs = [
    { spec: { kind: 'crash', members: 6 }, verdict: first, isOverloaded: true },
    { spec: { kind: 'crash', members: 6, isRepeat: true }, verdict: second },
  ] as unknown as MeasuredRun[];
  expect(withoutUndecidedAttempts(runs).map(({ verdict }) => verdict)).toEqual(counted);
});

test('gives no value for a rate that the service does not carry', async () => {
  const light = { ...ASKED, ratePerSecond: 40 };
  const question = { members: [24], fit: [3, 6, 12], loads: [light, ASKED] };
  const { estimates } = await measure({ sent: relay, alter: carries75 }, question);
  for (const members of [3, 12, 24])
    expect(estimates.at(members, LATENCY)).toHaveProperty('declined', expect.stringContaining('carried 75/s'));
  expect(estimates.under(light).at(24, CPU)).toHaveProperty('value');
});

test('goes on to a size that carries the rate, as that of a sharded store may', async () => {
  const alter: Service['alter'] = (spec) => (spec.members < 10 ? carries75(spec) : {});
  const { estimates } = await measure({ sent: relay, alter }, { members: [1000] });
  expect((estimates.valueAt(1000, MEAN.sent)?.value ?? 0) / relay(1000, 200, 4000)).toBeGreaterThan(0.8);
});

test('after a backlog, proposes runs of the size that was asked for, and keeps the report', async () => {
  const { estimates } = await measure({ sent: relay, alter: carries75 }, { members: [24], fit: [3, 6, 12] });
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

test('uses the sizes that start, and gives up if the smallest does not', async () => {
  const { estimates, stop } = await measure(
    { sent: relay, alter: ({ members }) => (members > 30 ? undefined : {}) },
    { members: [90] },
  );
  expect([stop?.limit, estimates.valueAt(90, MEAN.sent)?.basis]).toEqual(['start', 'extrapolated']);
  expect((await measure({ sent: relay, alter: () => undefined }, { members: [90] })).specs).toHaveLength(1);
});

test.each([
  ['at once', () => true, undefined],
  ['after the timers', (spec: RunSpec) => spec.awaitsTimers === true, true],
  ['never', () => false, undefined],
])('has the long warm-up only if it helps: traffic is steady %s', async (_, isSteady, isLong) => {
  const { runs } = await measure({ sent: relay, alter: (spec) => ({ isSteady: isSteady(spec) }) }, { members: [24] });
  expect(runs.map(({ spec }) => spec.awaitsTimers)).toEqual([isLong, isLong]);
});

test('reaches a sharded cluster at the full rate, and crashes no member on the way', async () => {
  // Gubernator's cluster used 0.24 cores with 6 members, and 0.31 with 12.
  const cores = (n: number, rate: number): number => 0.0023 + (0.00133 * rate * n ** 0.3) / n;
  const { specs } = await measure({ sent: relay, cores }, { members: [50], loads: [{ ratePerSecond: 100 }] });
  expect(specs.map(({ members, kind }) => `${members} ${kind}`)).toEqual(['6 steady', '12 steady', '50 crash']);
});
