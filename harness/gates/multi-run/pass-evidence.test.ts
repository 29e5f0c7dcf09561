/** What a comparison claims when it finds no regression, and what its pages show first. */
import { describe, expect, it } from 'vitest';
import type { Summary } from '../../../domain/slo/summary.ts';
import { suitePage } from '../suite/output/suite-page.ts';
import { summarizeSuite } from '../suite/output/suite-summary.ts';
import { screenOf } from '../suite/screen/screen.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { conclusion } from './comparison-text.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';
import { seriesMarkdown, summarizeSeries } from './series-summary.ts';

const timed = (ms: number) => ({ figures: { 'detection_ms.p50': ms } });
const counting = (name: string, of: number) => (count: number) => ({
  figures: { [name]: count },
  amounts: { [name]: [count, of] as const },
});
const tenOf = (pairOf: (index: number) => Pair) => Array.from({ length: 10 }, (_, index) => pairOf(index));

function seriesOf(sides: readonly Pick<Summary, 'runs' | 'recorded'>[]) {
  const [baseline, summary] = sides.map((side) => ({ ...side, ran: '' })) as [Summary, Summary];
  return summarizeSeries({ dir: undefined, baseline, summary, mode: 'gate' });
}

function suiteOf(pairOf: (index: number) => Pair) {
  const series = seriesOf(sidesOf(tenOf(pairOf), 10));
  const { exitCode } = series.model.result;
  return summarizeSuite({ dir: '', seed: '1', scenarios: [{ name: 'crash', series }], exitCode });
}

describe.for([
  ['lost_keys', 82],
  ['lost_keys', 100_000],
  ['unreadable_keys', 82],
  ['missed_deliveries', 200],
] as const)('%s of %i', ([name, of]) => {
  const losing = counting(name, of);

  const inRuns =
    (runs: number) =>
    (i: number): Pair => [losing(Number(i % 5 === 4)), losing(i % 10 < runs ? 82 : 0)];

  const areKeys = name.endsWith('keys');

  it.for(areKeys ? [1, 2, 3] : [3])(
    'never pass a gate if %i of 10 runs lose much, although the old build loses a little',
    (runs) => {
      const { code, comparison } = pairedGate(inRuns(runs), 10, 7);
      expect(code).not.toBe(0);
      expect(conclusion(comparison)).toContain(name.replace('_', ' '));
    },
  );

  it.for([1, 3])('are named if %i of 10 stored runs lose much, and keys never pass', (runs) => {
    const comparison = compareRuns(...sidesOf(tenOf(inRuns(runs))));
    expect(exitCodeOf(comparison)).toBe(areKeys ? 2 : 0);
    expect(conclusion(comparison)).toContain(`outlier of ${name.replace('_', ' ')}`);
  });

  it('pass if the old build loses as much in another run', () => {
    expect(pairedGate((i) => [losing(i % 10 === 7 ? 82 : 0), losing(i % 10 === 0 ? 82 : 0)]).code).toBe(0);
  });

  it('pass if small totals differ as they do by chance', () => {
    expect(pairedGate((i) => [losing(Number(i === 9)), losing(Number(i < 3))]).code).toBe(0);
  });
});

it('names a run that lost far more in every last line', () => {
  const losing = counting('lost_keys', 82);
  const { result, rows } = suiteOf((i) => [losing(Number(i > 5)), losing(i === 0 ? 79 : 0)]);
  for (const line of [result.line, rows[0]?.series?.model.result.line])
    expect(line).toMatch(/undecided: outlier of lost keys/);
});

it('fails a build that misses a few deliveries in every run, where the old one missed none', () => {
  const missing = counting('missed_deliveries', 1000);
  expect([0, 10].map((old) => pairedGate(() => [missing(old), missing(old + 4)]).code)).toEqual([3, 0]);
});

it.for([15, 60])('takes more runs if two of ten miss %i deliveries, where the old build hardly missed any', (count) => {
  const missing = counting('missed_deliveries', 1000);
  const pairs = tenOf((i) => [missing(Number(i > 7)), missing(i < 2 ? count : 0)]);
  expect(compareRuns(...sidesOf(pairs, 10, 9)).newFailures).toMatchObject([{ priority: 'finding', run: 1 }]);
});

it('gives equal totals the interval of a t-test, and calls them undecided', () => {
  const losing = counting('lost_keys', 100);
  const { comparison, code } = pairedGate((i) => [losing(i % 2 ? 30 : 0), losing(i % 2 ? 0 : 30)]);
  // Each side's mean has a standard error of 0.05, and t is 2.262.
  expect(comparison.rows[0]?.interval?.[1]).toBeCloseTo(2.262 * 0.05 * Math.SQRT2, 3);
  expect([code, conclusion(comparison)]).toEqual([
    0,
    expect.stringMatching(/^1 metric undecided \(lost keys up to \+107 %/),
  ]);
});

it('says "no regression" only if each is ruled out, and otherwise says what is excluded in every last line', () => {
  const alternating =
    (a: number, b: number) =>
    (i: number): Pair => [timed(1000), timed(i % 2 ? a : b)];
  for (const pairOf of [alternating(990, 1010), alternating(400, 1010)])
    expect(conclusion(pairedGate(pairOf).comparison)).toBe('no regression');
  const { result, rows } = suiteOf(alternating(700, 1400));
  for (const line of [result.line, rows[0]?.series?.model.result.line])
    expect(line).toMatch(/detection at most ×1\.\d.*exit code 0$/);
});

it('fails a far larger time although two runs of ten are unchanged, and never passes it among many scenarios', () => {
  const pairs = tenOf((i) => [timed(1000), timed(i < 2 ? 990 : 9000)]);
  expect([10, 100].map((scenarios) => exitCodeOf(compareRuns(...sidesOf(pairs, 10, scenarios))))).toEqual([3, 2]);
});

it('needs more evidence in one of many scenarios than in a single gate', () => {
  const pairOf = (i: number): Pair => [timed(1000), timed(i % 10 < 3 ? 990 : 1500)];
  const gates = [1, 1000].map((scenarios) => pairedGate(pairOf, 10, scenarios));
  expect(gates.map(({ code, pairs }) => [code, pairs.length > 10])).toEqual([
    [3, false],
    [3, true],
  ]);
});

it('names the date and machine of separate runs, and warns if the machines differ', () => {
  const [before, after] = sidesOf(tenOf(() => [timed(1000), timed(1000)]));
  const textOn = (machine: string) =>
    seriesMarkdown(
      seriesOf([
        { ...before, recorded: { machine: '2 x Xeon', date: '2026-01-02' } },
        { ...after, recorded: { machine, date: '2026-03-04' } },
      ]),
    );
  expect(textOn('8 x EPYC')).toMatch(/2026-01-02 on 2 x Xeon.*2026-03-04 on 8 x EPYC.*machines differ/s);
  expect(textOn('2 x Xeon')).not.toContain('machines differ');
});

it("opens a test's page with a chart of each regression, and says what overloaded runs count for", () => {
  const never = {
    ...timed(12_000),
    bounds: { 'detection_ms.p50': [12_000, null] as const },
    harm: ['writes were lost'],
  };
  const overloaded = (is: boolean) => is && { isOverloaded: true as const };
  const suite = suiteOf((i) => [
    { ...timed(1000), ...overloaded(i === 0) },
    { ...never, ...overloaded(i === 1) },
  ]);
  const page = suitePage(suite, screenOf({ dir: '', seed: '1', scenarios: [], exitCode: 3 }, suite), () => ({
    wide: '<svg></svg>',
    narrow: '<svg></svg>',
  }));
  expect(page).toMatch(/Regressions in crash.*"crash-regression-0".*"crash-regression-1".*id="scenario-crash"/s);
  expect(page).toContain('1 run excluded from pooled latency and bandwidth, but not from the comparison');
  expect(page).toContain('all runs are compared; 1 run before and 1 after ran on an overloaded machine');
});
