import { expect, test } from 'vitest';
import type { Recovery } from '../../../domain/model/results/recoveries.ts';
import type { SloOverRuns } from '../../../domain/slo/over-runs.ts';
import { split } from '../../../util/rng.ts';
import { missedByBaseline } from './baseline-slos.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { amountText, conclusion } from './comparison-text.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';

const SHAPES = 5;
/** Starts a cluster, and returns a function that draws the convergence time after a shape, in ms. */
type Service = () => (shape: number) => number;

function createSimulation(seed: string) {
  const random = split(seed, 'recoveries');
  const noise = (sigma: number): number =>
    Math.exp(sigma * Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next()));
  /** `sigma` is the spread of the logarithm within a cluster, and `tau` that between clusters. */
  const logNormal =
    (sigma: number, tau: number, factorOf = (_shape: number) => 1): Service =>
    () => {
      const own = 1000 * noise(tau);
      return (shape) => own * factorOf(shape) * noise(sigma);
    };
  const rarelySlow =
    (rate: number): Service =>
    () =>
    () =>
      (random.next() < rate ? 4000 : 300) * noise(0.1);
  const runOf = (service: Service, repetitions: number) => {
    const draw = service();
    const recoveries = Array.from({ length: repetitions }, (_, turn): Recovery => {
      const [ms, detectedMs] = [draw(turn % SHAPES), 1500 * noise(0.15)];
      const times = { convergence_ms: [ms, ms], detection_ms: [detectedMs, detectedMs] } as const;
      return { atMs: turn, shape: `shape ${turn % SHAPES}`, victims: [], times };
    });
    return { figures: { bytes_per_member_second: 5000 * noise(0.08) }, recoveries };
  };
  const gate = (old: Service, next: Service, repetitions = 15) =>
    pairedGate(() => [runOf(old, repetitions), runOf(next, repetitions)], 10, 10, 6);
  return { random, noise, logNormal, rarelySlow, gate };
}

const NAME = 'convergence_ms.max';
const taking = (ms: number) => ({ figures: { [NAME]: ms } });

test('a pass says what it excludes, and leaves out the other undecided metrics', () => {
  const { gate, logNormal } = createSimulation('pass');
  const { comparison, code } = gate(logNormal(0.3, 0.1), logNormal(0.3, 0.1));
  expect([code, conclusion(comparison)]).toEqual([
    0,
    expect.stringMatching(/^typical convergence at most ×1\.\d, detection at most ×1\.\d, bandwidth at most ×1\.\d$/),
  ]);
  expect(comparison.rows.some(({ possibleHarm }) => possibleHarm)).toBe(true);
});

test('a regression names its shape, or the tail', () => {
  const { gate, logNormal, rarelySlow } = createSimulation('named');
  const inOneShape = gate(
    logNormal(0.2, 0.3),
    logNormal(0.2, 0.3, (shape) => (shape === 2 ? 2 : 1)),
  );
  expect(conclusion(inOneShape.comparison)).toMatch(/regression.*convergence after shape 2 \+/);
  const inTail = gate(rarelySlow(0), rarelySlow(1 / 40), 100);
  expect(conclusion(inTail.comparison)).toMatch(
    /regression.*(mean convergence \+|convergence over 4 times the median)/,
  );
});

test('a shape is not blamed because the others became faster', () => {
  const { gate, logNormal } = createSimulation('faster');
  expect(
    gate(
      logNormal(0.2, 0.1),
      logNormal(0.2, 0.1, (shape) => (shape === 2 ? 1 : 0.4)),
    ).code,
  ).toBe(0);
});

test('many recoveries do not exclude a doubling if the clusters differ by far more', () => {
  const { gate, logNormal } = createSimulation('clusters');
  const { comparison, code } = gate(logNormal(0.05, 4), logNormal(0.05, 4));
  expect([code, comparison.missing]).toEqual([2, expect.stringContaining('doubling of convergence not excluded')]);
});

test('a noisy doubling with one recovery a run seldom passes, and identical builds never fail', () => {
  const { noise, random } = createSimulation('single');
  for (const draw of [() => 2000 * noise(0.7), () => 200 + 9800 * random.next()]) {
    const codesAt = (factor: number) =>
      Array.from({ length: 20 }, () => pairedGate(() => [taking(draw()), taking(factor * draw())], 10, 9, 6).code);
    const [doubled, same] = [codesAt(2), codesAt(1)];
    expect(doubled.filter((code) => code === 0).length).toBeLessThanOrEqual(3);
    // Thirty pairs of such noisy times do not always exclude a doubling.
    expect(same.filter((code) => code === 0).length).toBeGreaterThanOrEqual(12);
    expect(same).not.toContain(3);
  }
});

test('a gate that was stored without primary metrics keeps its pass', () => {
  const pairs = Array.from(
    { length: 10 },
    (_, index): Pair => [taking(index % 2 ? 500 : 9000), taking(index % 2 ? 9000 : 500)],
  );
  const [before, after] = sidesOf(pairs, 10);
  const pairing = { id: 'gate', runs: 10, maxRuns: 30, minRuns: 4, primary: [], about: [] };
  expect(compareRuns(before, after).open?.priority).toBe('measurement');
  expect(exitCodeOf(compareRuns({ ...before, pairing }, { ...after, pairing }))).toBe(0);
});

test('an expected failure that becomes eight times as frequent seldom passes', () => {
  const { random } = createSimulation('expected');
  const run = (chance: number) => (random.next() < chance ? { expected: { 'lost-writes (during-fault)': 1 } } : {});
  const passes = (chance: number) =>
    Array.from({ length: 40 }, () => pairedGate(() => [run(0.1), run(chance)], 10, 9, 6)).filter(
      ({ code }) => code === 0,
    ).length;
  expect(passes(0.8)).toBeLessThanOrEqual(10);
  expect(passes(0.1)).toBeGreaterThanOrEqual(39);
});

test('the change of a time near 0 is given as a time', () => {
  const run = (isSlow: boolean) => taking(isSlow ? 5000 : 20);
  const { comparison } = pairedGate((index) => [run(index % 6 === 0), run([1, 2].includes(index % 6))], 10, 9, 6);
  const ends = comparison.rows.flatMap((row) => row.interval?.map((end) => amountText(row, end)) ?? []);
  expect(ends).toEqual([expect.stringMatching(/s$/), expect.stringMatching(/s$/)]);
});

test('a build without false suspicions passes, and one whose refutations cannot be checked does not', () => {
  const codeWith = (run: Pair[1]) => pairedGate(() => [{ checked: ['s/refutation'] }, { checked: [], ...run }]).code;
  expect([codeWith({}), codeWith({ open: { name: 'refutation', reason: '' } })]).toEqual([0, 3]);
});

const SLO: SloOverRuns = { metric: 'lost_keys', threshold: '<= 0', runs: 2, measured: 1, status: 'missed' };

test('a missed SLO says whether the old build missed it too', () => {
  const remarksWith = (lost: number) =>
    missedByBaseline(sidesOf([0, lost].map((lost_keys) => [{ figures: { lost_keys } }, {}]))[0], { slos: [SLO] });
  expect([0, 1].map(remarksWith)).toEqual([
    {},
    { 'lost_keys <= 0': 'the old build missed the threshold too, in 1 of 2 runs' },
  ]);
});
