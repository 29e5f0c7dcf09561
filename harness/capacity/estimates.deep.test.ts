import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseSloFile } from '../../domain/slo/slo-file.ts';
import { pushPullScale } from '../../impl/primitives/push-pull-scale.ts';
import { loadCharts } from '../../reports/chart.ts';
import { split } from '../../util/rng.ts';
import { adapterOf, enterProject } from '../app/subjects/project.testkit.ts';
import { resolveSystem } from '../app/systems/real-system.ts';
import { newSuiteText } from '../gates/suite/proposal/suite-text.ts';
import { estimatesOf, metric, metricsOf, run, studyOf } from './capacity.testkit.ts';
import { capacityCsv } from './csv.ts';
import { type CapacityEstimate, DETECTION, type Estimates, MEAN, PEAK } from './estimates.ts';
import { largestCluster } from './largest-cluster.ts';
import { requestOf } from './options.ts';
import { capacityPage } from './page.ts';
import { type CapacityRequest, describeCapacity } from './request.ts';
import { capacityJson } from './results.ts';
import type { PreformedRun } from './rows.ts';
import { summarizeCapacity } from './summary.ts';
import { capacityMarkdown } from './text.ts';
import { verdictOf } from './validation.ts';

type Truth = (members: number) => number;
const exactly = (truth: Truth): Estimates => estimatesOf((n) => run(n, metricsOf(truth(n))));
const linear: Truth = (n) => 100 + 10 * n;
const cubic: Truth = (n) => n ** 3;

/** With restarts at 500 members, whose peaks are four times those of the fit. */
const withRestarts = (): Estimates => {
  const restarts = [19_000, 20_000, 23_000].map((peak) => ({ members: 500, metrics: { [PEAK.sent]: peak } }));
  return estimatesOf((n) => run(n, metricsOf(linear(n))), undefined, restarts);
};

describe('extrapolation', () => {
  const TRIALS = 100;
  const servers: Truth = (n) => 15_000 / n + 300 + 10 * n;
  test.each<[string, string, Truth, noise: number, minFits: number, minCoverage: number]>([
    ['a constant mean', MEAN.sent, () => 130, 0.03, 90, 0.9],
    ['a linear mean', MEAN.sent, linear, 0.03, 85, 0.9],
    ['a linear peak', PEAK.sent, (n) => 1000 + 200 * n, 0.15, 90, 0.9],
    ['a logarithmic latency', DETECTION, (n) => 2000 + 1800 * Math.log(n), 0.1, 90, 0.9],
    ['a mean with servers and syncs', MEAN.sent, servers, 0.03, 60, 0.85],
    // Small clusters barely tell this from log n, so fewer runs are covered.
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
      for (const members of figure === PEAK.sent ? [72] : [96, 500]) {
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

  test('follows quadratic growth of the mean, and declines it for the peak and for latency', () => {
    const estimates = exactly((n) => n * n);
    expect((estimates.valueAt(100, MEAN.sent)?.value ?? 0) / 10_000).toBeCloseTo(1, 1);
    for (const figure of [PEAK.sent, DETECTION]) expect(estimates.at(100, figure)).toHaveProperty('declined');
  });

  test.each<[string, Truth]>([
    ['cubic growth', cubic],
    ['a step at the largest size', (n) => (n > 32 ? 1000 : 500)],
  ])('declines %s, and keeps the sizes that were run', (_, truth) => {
    const estimates = exactly(truth);
    for (const figure of [MEAN.sent, PEAK.sent, DETECTION]) {
      expect(estimates.at(100, figure)).toHaveProperty('declined', expect.stringContaining('misses 48 members'));
      expect(estimates.valueAt(48, figure)).toMatchObject({ basis: 'simulated', value: truth(48) });
    }
  });

  test.each<[string, Truth, Truth | undefined]>([
    ['stays linear', linear, undefined],
    ['levels off', (n) => linear(Math.min(n, 60)), undefined],
    ['turns quadratic with full-state syncs', (n) => linear(n) * Math.max(1, n / 100), pushPullScale],
  ])('gives only an interval for a distant peak, which covers one that %s', (_, truth, scale) => {
    const estimates = estimatesOf(
      (n) => run(n, metricsOf(truth(n))),
      () => scale,
    );
    for (const members of [150, 500, 10_000]) {
      const [low, high] = estimates.at(members, PEAK.sent)?.between ?? [];
      expect(estimates.valueAt(members, PEAK.sent)).toBeUndefined();
      expect(low).toBeLessThan(truth(members));
      expect(high).toBeGreaterThan(truth(members));
    }
  });

  /** `protocol` sends `part` of a linear mean, and `rumor` the rest. */
  const mixOf = (protocol: string, part: number, preformed: PreformedRun[] = []) =>
    estimatesOf(
      (n) => {
        const parts = Object.entries({ [protocol]: part, rumor: 1 - part });
        const means = parts.flatMap(([name, share]) =>
          [name, `${name}.sync`].map((scope) => [`${scope}/${MEAN.sent}`, share * linear(n)]),
        );
        const each = run(n, { [MEAN.sent]: linear(n), ...Object.fromEntries(means) });
        const channels = parts.map(([name]) => ({ name, protocol: name, settings: {} }));
        return { ...each, plan: { ...each.plan, channels } };
      },
      undefined,
      preformed,
    );

  test('declines a mean above the last simulation that agrees, and gives the one that does not', () => {
    const simulated = (members: number, factor: number) => ({
      members,
      metrics: { [`swim/${MEAN.sent}`]: factor * linear(members) },
    });
    const estimates = mixOf('swim', 1, [simulated(200, 1.1), simulated(500, 2)]);
    const values = [100, 200, 300, 500, 5000].map((n) => estimates.valueAt(n, MEAN.sent, 'swim')?.value.toFixed());
    expect(values).toEqual(['1100', '2100', undefined, '10200', undefined]);
  });

  test('declines a mean whose stored comparison failed, and a total of which it is a large part', () => {
    expect(mixOf('aggregation', 0.1).at(200, MEAN.sent, 'aggregation')).toHaveProperty('declined');
    expect(mixOf('aggregation', 0.1).valueAt(200, MEAN.sent)?.value).toBeCloseTo(linear(200), 3);
    expect(mixOf('aggregation', 0.9).at(200, MEAN.sent)).toHaveProperty('declined');
  });

  test('never puts the busiest member below the mean', () => {
    const busiest = 'busiest_wire_bytes_per_second';
    const estimates = estimatesOf((n) => run(n, { ...metricsOf(linear(n)), [busiest]: 600 }));
    expect(estimates.valueAt(1000, busiest)?.value).toBeCloseTo(linear(1000), 3);
  });

  test('names the event that overtakes the others in a larger cluster', () => {
    const estimates = estimatesOf((n) =>
      run(n, { [PEAK.sent]: 5000, [`during:kill/${PEAK.sent}`]: 5000, [`after:kill/${PEAK.sent}`]: 80 * n }),
    );
    expect([48, 70].map((n) => estimates.peakEvent(n, PEAK.sent))).toEqual(['crash', 'restart']);
    expect(estimates.valueAt(70, PEAK.sent)?.value).toBeCloseTo(5600, 3);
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
    expect(largest).toBe(185);
    expect([highAt(185) ?? 0, highAt(186) ?? 0].map((high) => high < 2100)).toEqual([true, false]);
    expect([100, 195, 300].map((required) => answer(mean, estimates, required).status)).toEqual([
      'met',
      'unknown',
      'missed',
    ]);
  });

  test('judges a peak by the restarts simulated at the required size', () => {
    const statuses = [22_000, 24_000].map((max) => answer(`${PEAK.sent}: "< ${max}"`, withRestarts(), 500).status);
    expect(statuses).toEqual(['missed', 'met']);
  });

  test('stops at the sizes that were run if the fit is declined', () => {
    const loose = `${MEAN.sent}: "< 1MB/s"`;
    expect(answer(loose, exactly(cubic))).toMatchObject({ largest: 48, basis: 'simulated' });
    expect(answer(loose, exactly(cubic), 100).status).toBe('unknown');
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
    seeds: ['s-1', 's-2', 's-3'],
    members: [6, 12, 18, 24, 48],
    asked: [100],
    protocols: ['rumor'],
    overrides: [],
    profile: 'default',
    loss: 0,
    timeMs: undefined,
    workloads: undefined,
    ratePerSecond: undefined,
  };
  const csvLines = (estimates: Estimates) => capacityCsv(studyOf(request, estimates), [100]).split('\n');

  test('give the basis, interval and validation of each line of the CSV file', () => {
    expect(csvLines(exactly(linear))).toEqual(
      expect.arrayContaining([
        'members,scope,figure,unit,runs,median,min,max,expected,origin,basis,interval,validation,note,rate_per_second,message_bytes,phase,preload_keys,idle,per_operation',
        `48,all,${MEAN.sent},bytes/s,3,580,580,580,,simulated,simulated,range,not validated,,,,steady,,,`,
        `100,all,${MEAN.sent},bytes/s,0,1100,1052.97,1149.21,,computed,extrapolated,estimated range,not validated,,,,steady,,,`,
      ]),
    );
    const censored = estimatesOf((n) => run(n, { forming_ms: 9000 }, { metricBounds: { forming_ms: [9000, null] } }));
    expect(csvLines(censored)[1]).toMatch(/^6,all,forming_ms,ms,3,>9000,>9000,>9000,/);
  });

  test('have a simulated peak, or only its interval, in every format', () => {
    const [estimates, asked] = [withRestarts(), [500, 3000]];
    const large = { ...request, asked };
    const lines = capacityCsv(studyOf(large, estimates), asked).split('\n');
    expect(lines.filter((line) => line.includes(`00,all,${PEAK.sent},`))).toEqual([
      expect.stringContaining(',3,20000,19000,23000,,simulated,simulated,range,'),
      expect.stringMatching(/^3000,.*,0,,[\d.]+,[\d.]+,,computed,declined,bounds,/),
    ]);
    const { answers, declined } = JSON.parse(JSON.stringify(capacityJson(studyOf(large, estimates), undefined)));
    const isPeak = ({ figure, scope }: CapacityEstimate): boolean => figure === PEAK.sent && scope === '';
    expect(answers.filter(isPeak)).toMatchObject([{ members: 500, basis: 'simulated', value: 20_000 }]);
    expect(declined.filter(isPeak)).toMatchObject([{ members: 3000, between: [19_000, expect.any(Number)] }]);
    const { tables, answer, result } = summarizeCapacity(studyOf(large, estimates));
    expect(tables[1]?.rows.slice(-2).map(({ note }) => note)).toEqual(['simulated', 'extrapolated']);
    expect(tables[1]?.columns[0]?.cells.slice(-2).map((cell) => cell?.text)).toEqual(['20 kB/s', 'declined']);
    expect([answer.columns.at(-1)?.cells[1]?.text, result.exitCode]).toEqual(['declined', 0]);
    expect(tables[1]?.columns[0]?.cells.at(-1)?.interval).toBeDefined();
  });

  test.each([
    [70, 'valid', 'EXTRAPOLATED'],
    [200, 'doubt', 'EXTRAPOLATED'],
  ])('look like a pass only if no headline is declined: %i members', async (members, tone, word) => {
    const [estimates, asking] = [exactly(linear), { ...request, asked: [members] }];
    const summary = summarizeCapacity(studyOf(asking, estimates));
    const page = capacityPage(studyOf(asking, estimates), summary, await loadCharts());
    const isDeclined = tone === 'doubt';
    expect(summary.result.exitCode).toBe(0);
    expect(summary.result.line.includes('; peak declined;')).toBe(isDeclined);
    expect(capacityMarkdown(summary).startsWith('## ✅')).toBe(!isDeclined);
    expect(page).toMatch(new RegExp(`<div class="${tone}">.*\\n.*"word">${word}<`));
    expect(page.includes('Peak declined: a peak is extrapolated only up to 72 members')).toBe(isDeclined);
  });

  test('name a profile only if the subject has any', async () => {
    const setupOf = async (name: string) => describeCapacity(requestOf({}, 's', await resolveSystem(name, {})));
    enterProject({ 'adapter.mjs': adapterOf('sh', 'service.sh') });
    expect(await setupOf('./adapter.mjs')).not.toContain('timeouts');
    expect(await setupOf('serf')).toContain('production timeouts');
  });

  test('are not limited to small clusters by the file that init writes', () => {
    const text = newSuiteText({ options: { system: 'serf' }, build: undefined, scenarios: {}, packageDir: '.' });
    expect(parse(text).capacity).toEqual({ members: 12, runs: 1 });
  });

  test('are unknown, without a number, if the mean is declined', () => {
    const estimates = exactly(cubic);
    expect(csvLines(estimates)).toContainEqual(
      expect.stringMatching(/^100,all,wire_bytes_per_member_second,bytes\/s,0,,,,,computed,declined,/),
    );
    expect(summarizeCapacity(studyOf(request, estimates)).result.line).toMatch(
      /^unknown: 100 members; .*declined.*exit code 2$/,
    );
  });

  test('decline the payload together with the mean, and give the command that measures both', () => {
    const payload = (n: number) => ({ bytes_per_member_second: n, 'rumor.sync/bytes_per_member_second': n });
    const estimates = estimatesOf((n) => run(n, { ...metricsOf(cubic(n)), ...payload(n) }));
    expect(estimates.at(100, 'bytes_per_member_second')).toHaveProperty('declined');
    const { nextCommand, caveats } = summarizeCapacity(studyOf(request, estimates));
    expect(nextCommand).toContain('--exact --members 100');
    // Three runs, at a second for each member.
    expect(caveats.map(({ text }) => text).join()).toContain('about 5 min');
  });

  test.each([
    ['invalid', 1],
    ['unknown', 2],
  ] as const)('name the property and the run that is %s', (verdict, exitCode) => {
    const properties = [
      { name: 'convergence' as const, verdict, reason: 'n1 and n2 differ', judged: 1, violations: 1 },
    ];
    const failed = { verdict, properties, directory: 'out/12-members/run-1' };
    const estimates = estimatesOf((n) => run(n, metricsOf(linear(n)), n === 12 ? failed : {}));
    const { conclusions, result } = summarizeCapacity(studyOf(request, estimates));
    expect(conclusions[0]).toMatch(/convergence: n1 and n2 differ.*out\/12-members\/run-1/);
    expect(result.exitCode).toBe(exitCode);
  });

  test('say which models and fits failed validation, or never had one', () => {
    const [cassandra, consul] = [{ protocols: ['cassandra'] }, { protocols: ['consul'] }];
    expect(verdictOf(cassandra, 'mean bandwidth')?.text).toMatch(
      /^cassandra model FAILED validation: -70 % against Cassandra/,
    );
    expect(verdictOf(cassandra, 'peak')?.warning).toBe('model not validated');
    expect(verdictOf(consul, 'failure detection')?.status).toBe('validated');
    expect(verdictOf(consul, 'mean bandwidth')?.text).not.toContain('consul fit');
    expect(verdictOf({ protocols: ['aggregation'] }, 'mean bandwidth', true)?.text).toContain('fit FAILED');
    expect(verdictOf({ protocols: ['consul', 'rumor'] }, 'mean bandwidth')?.text).toMatch(/NOT validated.*: rumor$/);
  });
});
