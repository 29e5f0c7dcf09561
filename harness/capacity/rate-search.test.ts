import { expect, test, vi } from 'vitest';
import { BACKLOG } from '../../domain/facts/saturation.testkit.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { sampled } from '../../domain/slo/measured.testkit.ts';
import { parseSloFile } from '../../domain/slo/slo-file.ts';
import { findRate, type Trial } from './rate-search.ts';

type Service = (rate: number, limit: number, isInTurns?: boolean) => Partial<Trial>;

const search = (service: Service, limit: number, slo = 'cpu_cores: "< 1 cores"') =>
  findRate(
    { members: 3, kind: 'steady' },
    parseSloFile(slo, 'slo.yaml', { workloads: [], channels: [] }),
    async ({ ratePerSecond, isInTurns }) => {
      const plan = {
        workloads: [{ name: 'broadcast', ratePerSecond }],
        channels: [],
        faults: [],
        operations: [{}],
      } as unknown as Plan;
      const trial = service(ratePerSecond, limit, isInTurns);
      return { plan, ...trial, metrics: { cpu_cores: 0, ...trial.metrics } };
    },
  );

const backlogOf = (carriedPerSecond: number, limit: 'service' | 'hearsay' | 'host' = 'service') => ({
  backlog: { ...BACKLOG, limit, carriedPerSecond },
});

const uplinkAt = (demand: number) => ({
  uplink: { member: 'n1', bitsPerSecond: 1e7, utilization: Math.min(1, demand) },
});
const injectorLimit = { packets: 900, late: 800, dropped: 0, maxLateMs: 90, behindMs: 900, packetsPerSecond: 900 };

test.each<[string, Service, string]>([
  [
    'a queue whose growth shows only 6 % above its limit',
    (rate, limit) => (rate > 1.06 * limit ? backlogOf(limit) : {}),
    'service',
  ],
  [
    'throughput that collapses',
    (rate, limit) => (rate > limit ? backlogOf(limit * (limit / rate) ** 2) : {}),
    'service',
  ],
  [
    'a service that sheds load',
    (rate, limit) => ({ metrics: { 'broadcast/carried_share': Math.min(1, limit / rate) } }),
    'service',
  ],
  ['an uplink whose buffers hide any backlog', (rate, limit) => uplinkAt(rate / limit), 'uplink'],
  ['an uplink that is half full without load', (rate, limit) => uplinkAt(0.5 + rate / limit / 2), 'uplink'],
  [
    'a service with a wide uplink',
    (rate, limit) => ({ ...uplinkAt(Math.min(1, rate / limit) / 2), ...(rate > limit && backlogOf(limit)) }),
    'service',
  ],
  [
    'an uplink that bursts fill at 80 % of its rate',
    (rate, limit, isInTurns) => uplinkAt(!isInTurns && rate > 0.8 * limit ? 1 : rate / limit),
    'uplink',
  ],
  ['an SLO', (rate, limit) => ({ metrics: { cpu_cores: rate / limit } }), 'slo'],
])('ends just below the limit of %s', async (_, service, by) => {
  for (let limit = 2; limit < 10_000; limit *= 1.37) {
    const answer = await search(service, limit);
    expect(answer).toMatchObject({ isLowerBound: false, limit: { by } });
    expect(answer.highestRatePerSecond).toBeLessThan(limit);
    expect(answer.highestRatePerSecond).toBeGreaterThan(0.85 * limit);
    expect(answer.trials.at(-1)).toMatchObject({ ratePerSecond: answer.highestRatePerSecond, limit: undefined });
  }
});

test.each<[string, Service]>([
  ['hearsay', (rate, limit) => (rate > limit ? backlogOf(limit, 'hearsay') : {})],
  ['host', (rate, limit) => ({ metrics: { cpu_cores: rate / limit }, isOverloaded: true })],
  ['host', (rate, limit) => (rate > limit ? backlogOf(limit, 'host') : {})],
  ['hearsay', (rate, limit) => (rate > limit ? { ...backlogOf(limit), injectorLimit } : {})],
  ['hearsay', (rate, limit) => ({ metrics: { cpu_cores: rate / limit }, injectorLimit })],
  ['hearsay', () => ({})],
])('gives only a lower bound if %s gave way', async (by, service) => {
  expect(await search(service, 300)).toMatchObject({ isLowerBound: true, limit: { by } });
});

test('passes no rate whose latency meets its SLO only because requests were late', async () => {
  const service: Service = (rate) => ({
    ...sampled('operation_ms', [1]),
    fromPlan: { ...sampled('operation_ms', [rate]), lag: { by: 'adapter', call: 'view' } },
  });
  const answer = await search(service, 300, 'operation_ms.p95: "< 300ms"');
  expect(answer).toMatchObject({
    isLowerBound: true,
    limit: { by: 'hearsay', reason: expect.stringContaining('view()') },
  });
  expect(answer.highestRatePerSecond).toBeLessThan(300);
});

test('finds the same limit whichever run a stall of the host spoils', async () => {
  const service: Service = (rate, limit) => (rate > limit ? backlogOf(limit) : {});
  const undisturbed = await search(service, 63);
  expect(undisturbed.trials.length).toBeGreaterThan(3);
  for (const spoiled of undisturbed.trials.keys()) {
    let runs = 0;
    const stalled: Service = (rate, limit) =>
      runs++ === spoiled ? { metrics: { cpu_cores: 2 }, isOverloaded: true } : service(rate, limit);
    expect(await search(stalled, 63)).toEqual(undisturbed);
  }
});

test('repeats only one run if the load itself overloads the host', async () => {
  const service = vi.fn<Service>((rate, limit) => ({ metrics: { cpu_cores: rate / limit }, isOverloaded: true }));
  const { trials } = await search(service, 200);
  expect(trials.filter(({ limit }) => limit?.by === 'host').length).toBeGreaterThan(1);
  expect(service).toHaveBeenCalledTimes(trials.length + 1);
});

test('passes no rate on an SLO that is always missed, or not measured', async () => {
  expect(await search(() => ({ metrics: { cpu_cores: 2 } }), 0)).toMatchObject({ highestRatePerSecond: null });
  expect(await search(() => ({}), 0, 'memory_bytes: "< 1GB"')).toMatchObject({
    highestRatePerSecond: null,
    limit: { by: 'unknown' },
  });
});

test('takes an SLO that the measurement cannot decide for no limit of the service', async () => {
  const between = (low: number, high: number): Partial<Trial> => ({
    metrics: { cpu_cores: high },
    metricBounds: { cpu_cores: [low, high] },
  });
  const coarse = await search(() => between(0.01, 1.1), 0);
  expect(coarse).toMatchObject({ highestRatePerSecond: null, limit: { by: 'unknown' }, trials: { length: 1 } });
  const close = await search((rate, limit) => between((0.6 * rate) / limit, rate / limit), 100);
  expect(close).toMatchObject({ isLowerBound: true, limit: { by: 'unknown' } });
});

test('passes no rate whose SLO is met only if the members send in turns', async () => {
  const service: Service = (rate, limit, isInTurns) =>
    !isInTurns && rate > 0.8 * limit ? { ...uplinkAt(1), metrics: { cpu_cores: 2 } } : uplinkAt(rate / limit);
  expect((await search(service, 100)).highestRatePerSecond).toSatisfy((rate) => rate > 68 && rate <= 80);
});
