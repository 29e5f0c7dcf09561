/** The error rates of the paired gate, on seeded random values. `HEARSAY_SEEDS` sets the number of gates. */
// @module-tag slow
import { expect, it } from 'vitest';
import { COMPARED_METRICS } from '../../../domain/slo/compare.ts';
import { selectRuns } from '../../../domain/slo/compared-runs.ts';
import { randomAt, streamKeyOf } from '../../../util/rng.ts';
import { seedCount } from '../../test/e2e/scenario.testkit.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';

const GATES = seedCount(100);
const CHANGED = 'detection_ms.p50';
const PRIMARY = ['convergence_ms.max', 'partition_detection_ms.p50', 'bytes_per_member_second'];
const METRICS = COMPARED_METRICS.flatMap(({ name, isResource }) => (isResource ? [] : name))
  .filter((name) => /_ms|bytes/.test(name) && !name.includes('share') && name !== CHANGED)
  .slice(0, 19);
/** The other metrics vary by 5%. */
const NOISY_METRICS = 6;
const CONCURRENT_PAIRS = 5;

type Random = () => number;
const normal = (random: Random): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
const steady = (random: Random): number => Math.exp(0.05 * normal(random));

const SHAPES = {
  skewed: (random) => -Math.log(1 - random()),
  bimodal: (random) => (random() < 0.5 ? 1 : 2) + 0.01 * random(),
  tied: (random) => Math.floor(3 * random()),
  'heavy-tailed': (random) => 1 / (1 - random()),
} satisfies Record<string, (random: Random) => number>;

interface Experiment {
  readonly shape: keyof typeof SHAPES;
  readonly isNoiseShared?: boolean;
  /** By default the primary metrics are steady, since noisy ones take more pairs to exclude a doubling. */
  readonly isPrimaryNoisy?: boolean;
  readonly runs?: number;
  readonly factor?: number;
  /** The first run of this side is five times as slow. */
  readonly outlier?: 'before' | 'after';
}

function ratesOf(experiment: Experiment) {
  const { shape, isNoiseShared, isPrimaryNoisy, runs = 10, factor = 1, outlier } = experiment;
  const key = streamKeyOf(JSON.stringify(experiment));
  let [draws, hostNoise] = [0, 1];
  const random = () => randomAt(key, draws++);
  const noisy = METRICS.filter((name) => isPrimaryNoisy || !PRIMARY.includes(name)).slice(0, NOISY_METRICS);
  const pairOf = (index: number): Pair => {
    if (index % CONCURRENT_PAIRS === 0) hostNoise = 1 + 2 * random();
    const shared = isNoiseShared ? hostNoise * (1 + random()) : 1;
    const runOf = (side: string, change: number) => {
      const ms = 1000 * shared * (index === 0 && side === outlier ? 5 : 1);
      const others = METRICS.map((name) => [name, ms * (noisy.includes(name) ? SHAPES[shape] : steady)(random)]);
      const figures = { ...Object.fromEntries(others), [CHANGED]: ms * change * steady(random) };
      return { figures, harm: random() < 0.3 ? ['acknowledged writes were lost'] : [] };
    };
    return [runOf('before', 1), runOf('after', factor)];
  };
  const rates = { passed: 0, regressed: 0, unprolonged: 0 };
  for (let gate = 0; gate < GATES; gate++) {
    const { code, pairs } = pairedGate(pairOf, runs);
    if (code === 0) rates.passed += 1 / GATES;
    if (code === 3) rates.regressed += 1 / GATES;
    if (pairs.length === runs) rates.unprolonged += 1 / GATES;
  }
  return rates;
}

/** Returns the lowest result that fits this true rate: three standard errors below it. */
const atLeast = (rate: number): number => rate - 3 * Math.sqrt((rate * (1 - rate)) / GATES);

it.each(
  (['skewed', 'bimodal', 'tied', 'heavy-tailed'] as const).flatMap((shape): Experiment[] => [
    { shape, runs: 7 },
    { shape },
    { shape, isNoiseShared: true },
  ]),
)('passes identical builds, mostly with the planned runs: %j', (experiment) => {
  const { passed, unprolonged } = ratesOf(experiment);
  expect(passed).toBeGreaterThan(atLeast(experiment.shape === 'skewed' ? 0.975 : 0.99));
  expect(unprolonged).toBeGreaterThan(atLeast(experiment.shape === 'heavy-tailed' ? 0.5 : 0.7));
});

// A pass must exclude a doubling of each of three such metrics, and 30 pairs are often too few for that.
it.each([
  ['skewed', 0.5],
  ['bimodal', 0.99],
  ['tied', 0.35],
  ['heavy-tailed', 0.5],
] as const)(
  'passes identical builds whose primary metrics are %s in %d of the gates, or else is unknown',
  (shape, rate) => {
    const { passed, regressed } = ratesOf({ shape, isPrimaryNoisy: true });
    expect(passed).toBeGreaterThan(atLeast(rate));
    expect(1 - regressed).toBeGreaterThan(atLeast(0.99));
  },
);

it.each<[Partial<Experiment>, number]>([
  [{ runs: 7 }, 0.95],
  [{}, 0.99],
  [{ isNoiseShared: true }, 0.99],
  [{ outlier: 'before' }, 0.95],
  [{ outlier: 'after' }, 0.95],
  [{ runs: 8, outlier: 'before' }, 0.95],
  [{ runs: 7, outlier: 'before' }, 0],
])('detects a factor of 1.5: %j', (experiment, withPlanned) => {
  const { regressed, unprolonged } = ratesOf({ shape: 'skewed', factor: 1.5, ...experiment });
  expect(regressed).toBeGreaterThan(atLeast(0.99));
  expect(unprolonged).toBeGreaterThanOrEqual(atLeast(withPlanned));
});

it('allows for the CPU wait only if one side of the pairs waited longer', () => {
  const runOf = (ms: number, fraction: number) => ({ figures: { [CHANGED]: ms }, cpuWait: { fraction, maxMs: 100 } });
  const codeOf = (waitBefore: number, afterMs: number): number =>
    pairedGate((index) => [runOf(100 + index, waitBefore), runOf(afterMs + index, 0.05)]).code;
  expect([codeOf(0.05, 200), codeOf(0, 200), codeOf(0, 2000)]).toEqual([3, 0, 3]);
});

it('pairs the runs of a saved plan in their order', () => {
  const [side] = sidesOf(
    [1, 2, 3].map((ms) => [{ figures: { [CHANGED]: ms } }, {}]),
    3,
  );
  const saved = { ...side, runs: side.runs.map((run) => ({ ...run, seed: 'same' })) };
  expect(selectRuns(saved, saved).after).toEqual(saved.runs);
});
