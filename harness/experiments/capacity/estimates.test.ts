import { describe, expect, test } from 'vitest';
import { pushPullScale } from '../../../impl/primitives/push-pull-scale.ts';
import { parseSloFile } from '../../slo/slo-file.ts';
import { split } from '../../util/rng.ts';
import { estimatesOf, metric, metricsOf, run } from './capacity.testkit.ts';
import { capacityCsv } from './csv.ts';
import { DETECTION, type Estimates, MEAN, PEAK } from './estimates.ts';
import { largestCluster } from './largest-cluster.ts';
import type { CapacityRequest } from './request.ts';
import { summarizeCapacity } from './summary.ts';
import { verdictOf } from './validation.ts';

type Truth = (members: number) => number;
const exactly = (truth: Truth): Estimates => estimatesOf((n) => run(n, metricsOf(truth(n))));
const linear: Truth = (n) => 100 + 10 * n;
const quadratic: Truth = (n) => n * n;

describe('extrapolation', () => {
  const TRIALS = 100;
  const servers: Truth = (n) => 15_000 / n + 300 + 10 * n;
  test.each<[string, string, Truth, noise: number, minFits: number, minCoverage: number]>([
    ['a constant mean', MEAN.sent, () => 130, 0.03, 90, 0.9],
    ['a linear mean', MEAN.sent, linear, 0.03, 85, 0.9],
    ['a linear peak', PEAK.sent, (n) => 1000 + 200 * n, 0.15, 90, 0.9],
    ['a logarithmic latency', DETECTION, (n) => 2000 + 1800 * Math.log(n), 0.1, 90, 0.9],
    ['a mean with servers and syncs', MEAN.sent, servers, 0.03, 60, 0.85],
    // Small clusters barely tell this from log n, so it falls short of the nominal 95 %.
    ['a mean with a faint linear part', MEAN.sent, (n) => 300 + n, 0.02, 90, 0.75],
  ])(
    'of %s has an interval that covers new runs, and is narrow',
    (name, figure, truth, noise, minFits, minCoverage) => {
      const random = split('coverage', name);
      const normal = (): number => Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
      const sample: Truth = (n) => truth(n) * Math.exp(noise * normal());
      const scale = truth === servers ? () => 1 : undefined;
      const fits = Array.from({ length: TRIALS }, () =>
        estimatesOf(
          (n) => run(n, metricsOf(sample(n))),
          () => scale,
        ),
      );
      for (const members of [96, 500]) {
        const intervals = fits.map((fit) => fit.valueAt(members, figure)?.between).filter((each) => each !== undefined);
        const covered = intervals.filter(([low, high]) => {
          const value = sample(members);
          return value >= low && value <= high;
        });
        const ratios = intervals.map(([low, high]) => high / low).sort((a, b) => a - b);
        expect(intervals.length).toBeGreaterThanOrEqual(minFits);
        expect(covered.length / intervals.length).toBeGreaterThanOrEqual(minCoverage);
        // The scatter of single runs alone spans four standard deviations.
        expect(ratios[ratios.length >> 1]).toBeLessThan(3 * Math.exp(4 * noise));
      }
    },
  );

  test('follows syncs that become less frequent, which the smaller sizes do not show', () => {
    const truth: Truth = (n) => linear(n) / pushPullScale(n);
    const runAt = (n: number) => run(n, metricsOf(truth(n)));
    expect(estimatesOf(runAt, () => pushPullScale).valueAt(1000, MEAN.sent)?.value).toBeCloseTo(truth(1000), 3);
    expect(estimatesOf(runAt).at(1000, MEAN.sent)).toHaveProperty('declined', expect.stringContaining('+100 %'));
  });

  test.each<[string, Truth]>([
    ['quadratic growth', quadratic],
    ['a step at the largest size', (n) => (n > 32 ? 1000 : 500)],
  ])('declines %s, and keeps the sizes that were run', (_, truth) => {
    const estimates = exactly(truth);
    for (const figure of [MEAN.sent, PEAK.sent, DETECTION]) {
      expect(estimates.at(100, figure)).toHaveProperty('declined', expect.stringContaining('misses 48 members'));
      expect(estimates.valueAt(48, figure)).toMatchObject({ basis: 'simulated', value: truth(48) });
    }
  });

  test('never puts the busiest member below the mean', () => {
    const busiest = 'busiest_wire_bytes_per_second';
    const estimates = estimatesOf((n) => run(n, { ...metricsOf(linear(n)), [busiest]: 600 }));
    expect(estimates.valueAt(1000, busiest)?.value).toBeCloseTo(linear(1000), 3);
  });

  test('names the event that overtakes the others in a larger cluster', () => {
    const estimates = estimatesOf((n) =>
      run(n, { [PEAK.sent]: 5000, [`during:kill/${PEAK.sent}`]: 5000, [`after:kill/${PEAK.sent}`]: 50 * n }),
    );
    expect([48, 500].map((n) => estimates.peakEvent(n, PEAK.sent))).toEqual(['crash', 'restart']);
    expect(estimates.valueAt(500, PEAK.sent)?.value).toBeCloseTo(25_000, 3);
  });
});

describe('the largest cluster', () => {
  const answer = (text: string, estimates: Estimates, required?: number) =>
    largestCluster(parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] }), estimates, required);
  const mean = `${MEAN.sent}: "< 2100"\n`;

  test('is the last whose whole interval meets the SLO', () => {
    const estimates = exactly(linear);
    const { largest, basis, status } = answer(mean, estimates);
    const highAt = (members: number) => estimates.valueAt(members, MEAN.sent)?.between[1];
    expect([basis, status]).toEqual(['extrapolated', 'met']);
    // The estimate itself reaches the threshold at 200.
    expect(largest).toBe(187);
    expect([highAt(187) ?? 0, highAt(188) ?? 0].map((high) => high < 2100)).toEqual([true, false]);
    expect([100, 195, 300].map((required) => answer(mean, estimates, required).status)).toEqual([
      'met',
      'unknown',
      'missed',
    ]);
  });

  test('stops at the sizes that were run if the fit is declined', () => {
    const loose = `${MEAN.sent}: "< 1MB/s"`;
    expect(answer(loose, exactly(quadratic))).toMatchObject({ largest: 48, basis: 'simulated' });
    expect(answer(loose, exactly(quadratic), 100).status).toBe('unknown');
  });

  test('is none if the smallest size misses, and a range if the mean falls before it rises', () => {
    expect(answer(`${MEAN.sent}: "< 10"`, exactly(linear))).toMatchObject({ largest: null, status: 'missed' });
    expect(
      answer(
        mean,
        exactly((n) => 15_000 / n + 10 * n),
      ),
    ).toMatchObject({ smallest: 12, status: 'met' });
  });

  test('never passes on an SLO that it cannot evaluate, or on an event that never completed', () => {
    const others = 'merge_ms.max: "< 1h"\nbroadcast_all_ms.p99: "< 1h"\n';
    const { status, limits } = answer(mean + others, exactly(linear));
    expect([status, ...limits.map(({ isEvaluated }) => isEvaluated)]).toEqual(['unknown', true, false, false]);
    expect(answer(others, exactly(linear))).toMatchObject({ largest: null, status: 'unknown' });
    const censored = estimatesOf((n) =>
      run(n, { detection_ms: metric(9, 9) }, { metricBounds: { [DETECTION]: [9, null] } }),
    );
    expect(answer(`${DETECTION}: "< 1h"`, censored)).toMatchObject({ largest: null, status: 'unknown' });
  });
});

describe('the results', () => {
  const request: CapacityRequest = {
    ...{
      seeds: ['s-1', 's-2', 's-3'],
      members: [6, 12, 18, 24, 48],
      asked: [100],
      protocols: ['rumor'],
      overrides: [],
    },
    ...{ profile: 'default', loss: 0, timeMs: undefined, workloads: undefined, ratePerSecond: undefined },
  };
  const csvLines = (estimates: Estimates) => capacityCsv(request, estimates, [100]).split('\n');

  test('give the basis, interval and validation of each line of the CSV file', () => {
    expect(csvLines(exactly(linear))).toEqual(
      expect.arrayContaining([
        'members,scope,figure,unit,runs,median,min,max,expected,origin,basis,interval,validation,note',
        `48,all,${MEAN.sent},bytes/s,3,580,580,580,,simulated,simulated,range,not validated,`,
        `100,all,${MEAN.sent},bytes/s,0,1100,1065.61,1135.5,,computed,extrapolated,95% prediction,not validated,`,
      ]),
    );
    const censored = estimatesOf((n) => run(n, { forming_ms: 9000 }, { metricBounds: { forming_ms: [9000, null] } }));
    expect(csvLines(censored)[1]).toMatch(/^6,all,forming_ms,ms,3,>9000,>9000,>9000,/);
  });

  test('are unknown, without a number, if the mean is declined', () => {
    const estimates = exactly(quadratic);
    expect(csvLines(estimates)).toContainEqual(
      expect.stringMatching(/^100,all,wire_bytes_per_member_second,bytes\/s,0,,,,,computed,declined,/),
    );
    expect(summarizeCapacity(request, estimates).result.line).toMatch(
      /^unknown: 100 members, mean declined.*exit code 2$/,
    );
  });

  test('say which models and fits failed validation, or never had one', () => {
    const [cassandra, consul] = [{ protocols: ['cassandra'] }, { protocols: ['consul'] }];
    expect(verdictOf(cassandra, 'mean bandwidth')?.text).toMatch(
      /^cassandra model FAILED validation: -70 % against Cassandra/,
    );
    expect(verdictOf(cassandra, 'peak')?.warning).toBe('model not validated');
    expect(verdictOf(consul, 'failure detection')?.status).toBe('validated');
    expect(verdictOf(consul, 'peak')?.text).not.toContain('consul fit');
    expect(verdictOf(consul, 'peak', true)?.text).toContain('consul fit FAILED');
    expect(verdictOf({ protocols: ['consul', 'rumor'] }, 'mean bandwidth')?.text).toMatch(/NOT validated.*: rumor$/);
  });
});
