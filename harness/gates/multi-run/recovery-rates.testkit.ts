/** Test support: sends synthetic recoveries through a gate's own SLOs, comparison and looks. */
import { worstExit } from '../../model/results/exit-code.ts';
import type { Recovery } from '../../model/results/recoveries.ts';
import { COMPARED_METRICS } from '../../slo/compare.ts';
import { DEFINITIONS } from '../../slo/definitions.ts';
import { exitCodeOfRuns } from '../../slo/outcome.ts';
import { DEFAULT_PRIMARY } from '../../slo/recoveries/compare-recoveries.ts';
import { judgeRecoveries } from '../../slo/recoveries/judge.ts';
import { GATE_DEFAULTS } from '../../slo/run-counts.ts';
import { parseSlo } from '../../slo/slo-file.ts';
import type { SummarizedRun } from '../../slo/summary.ts';
import { split } from '../../util/rng.ts';
import { median } from '../../util/statistics.ts';
import { REPEATED_PAIRS } from '../suite/run-counts.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { createNextLook } from './next-look.ts';
import { createSloRuns } from './slo-runs.ts';

export const SCENARIOS = 10;
const SHAPES = 5;
const OTHER_METRICS = COMPARED_METRICS.filter(
  ({ least, isBetterWhenHigher }) => least > 0 && !isBetterWhenHigher,
).slice(-20);

/** Starts a cluster, and returns a function that draws the convergence time after a shape, in ms. */
export type Service = () => (shape: number) => number;

export interface Design {
  readonly clusters: number;
  readonly repetitions: number;
  readonly slo?: string;
}

export function createSimulation(seed: string) {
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

  /** Some recoveries take 4 s instead of 0.3 s. If `isUneven`, the clusters' rates are distributed exponentially. */
  const rarelySlow =
    (rate: number, isUneven = false, slowMs = 4000): Service =>
    () => {
      const own = isUneven ? -rate * Math.log(1 - random.next()) : rate;
      return () => (random.next() < own ? slowMs : 300) * noise(0.1);
    };

  function runOf(service: Service, repetitions: number, index: number): SummarizedRun {
    const draw = service();
    const times = Array.from({ length: repetitions }, (_, turn) => [draw(turn % SHAPES), 1500 * noise(0.15)] as const);
    const recoveries = times.map(
      ([ms, detectedMs], turn): Recovery => ({
        atMs: turn,
        shape: `shape ${turn % SHAPES}`,
        victims: [`n${1 + ((turn + index) % 3)}`],
        times: { convergence_ms: [ms, ms], recovery_ms: [ms, ms], detection_ms: [detectedMs, detectedMs] },
      }),
    );
    const figures = {
      ...Object.fromEntries(OTHER_METRICS.map(({ name, least }, at) => [name, 100 * least * noise(0.03 + 0.01 * at)])),
      'convergence_ms.max': Math.max(...times.map(([ms]) => ms)),
      'detection_ms.p50': median(times.map(([, ms]) => ms)),
      bytes_per_member_second: 5000 * noise(0.08),
    };
    return { seed: String(index), verdict: 'valid', figures, recoveries };
  }

  function sideOf(service: Service, { repetitions, slo }: Omit<Design, 'clusters'>) {
    const runs: SummarizedRun[] = [];
    const parsed = slo === undefined ? [] : [parseSlo('convergence_ms', slo, '', { workloads: [], channels: [] })];
    return (count: number) => {
      while (runs.length < count) runs.push(runOf(service, repetitions, runs.length));
      return {
        definitions: DEFINITIONS,
        runs,
        slos: parsed.map((each) => ({ ...judgeRecoveries(each, runs), runs: count })),
      };
    };
  }

  const sloBudget = { ms: Infinity, maxRuns: 60 };

  function gate(old: Service, next: Service, design: Design) {
    const { toFail: runs } = REPEATED_PAIRS;
    const counts = { runs, minRuns: design.clusters, maxRuns: GATE_DEFAULTS.budgetFactor * GATE_DEFAULTS.runs };
    const pairing = { id: 'gate', ...counts, comparisons: SCENARIOS, isRepeated: true, primary: DEFAULT_PRIMARY };
    const [oldAt, nextAt] = [sideOf(old, { repetitions: design.repetitions }), sideOf(next, design)];
    const nextLook = createNextLook(pairing, { sloBudget }, () => undefined);
    for (let pairs = design.clusters; ; ) {
      const [before, after] = [
        { ...oldAt(pairs), pairing },
        { ...nextAt(pairs), pairing },
      ];
      const more = nextLook(before, after);
      if (more === undefined) {
        const comparison = compareRuns(before, after);
        return { comparison, pairs, code: worstExit([exitCodeOfRuns(after), exitCodeOf(comparison)]) };
      }
      pairs = more;
    }
  }

  /** A test without a baseline. */
  function series(service: Service, design: Design) {
    const [summaryAt, sloRuns] = [sideOf(service, design), createSloRuns(sloBudget, () => undefined)];
    for (let pairs = design.clusters; ; ) {
      const summary = summaryAt(pairs);
      const more = sloRuns(summary);
      if (more === undefined) return { pairs, code: exitCodeOfRuns(summary) };
      pairs = more;
    }
  }

  return { random, noise, logNormal, rarelySlow, gate, series };
}

interface Experiment {
  readonly title: string;
  /** The right result is a pass. */
  readonly isHarmless: boolean;
  run(): { readonly code: number; readonly pairs: number };
}

/** The 95th and the 90th percentile of the standard normal distribution. */
const SLOS = [
  { clusters: 6, repetitions: 15, percent: 95, z: 1.6448 },
  { clusters: 4, repetitions: 12, percent: 90, z: 1.2815 },
];
const SHORT: Design = { clusters: REPEATED_PAIRS.toPass, repetitions: 5 };

/** Each false SLO is false by the smallest amount, which is the hardest case. */
export function recoveryExperiments(seed: string): Experiment[] {
  const { logNormal, rarelySlow, gate, series } = createSimulation(seed);
  const harmful = (title: string, run: Experiment['run']): Experiment => ({ title, isHarmless: false, run });
  const designs = [...SLOS, SHORT];
  const wholeFile = (service: Service) => {
    const all = Array.from({ length: SCENARIOS }, (_, index) => gate(service, service, designs[index] ?? SHORT));
    return {
      code: worstExit(all.map(({ code }) => code)),
      pairs: all.reduce((sum, { pairs }) => sum + pairs / SCENARIOS, 0),
    };
  };
  return [
    ...[0, 0.3].flatMap((tau) => [
      ...[0.2, 0.7].map((sigma) => ({
        title: `identical builds in ${SCENARIOS} scenarios, σ ${sigma}, τ ${tau}`,
        isHarmless: true,
        run: () => wholeFile(logNormal(sigma, tau)),
      })),
      ...designs.flatMap((design) => {
        const where = `τ ${tau}, ${design.repetitions} repetitions`;
        return [
          harmful(`doubling, σ 0.7, ${where}`, () =>
            gate(
              logNormal(0.7, tau),
              logNormal(0.7, tau, () => 2),
              design,
            ),
          ),
          harmful(`doubling in one shape, σ 0.2, ${where}`, () =>
            gate(
              logNormal(0.2, tau),
              logNormal(0.2, tau, (shape) => (shape === 2 ? 2 : 1)),
              design,
            ),
          ),
        ];
      }),
      ...SLOS.flatMap(({ percent, z, ...design }) => {
        const withLimit = (ms: number) => ({ ...design, slo: `< ${ms} in ${percent}% of recoveries` });
        return [
          ...[0.2, 0.7].map((sigma) =>
            harmful(`false SLO of ${percent}%, σ ${sigma}, τ ${tau}`, () =>
              series(logNormal(sigma, tau), withLimit(1000 * Math.exp(z * Math.hypot(sigma, tau)))),
            ),
          ),
          harmful(`false SLO of ${percent}%, rare slow recoveries, ${tau ? 'uneven' : 'equal'} clusters`, () =>
            series(rarelySlow(1 - percent / 100, tau > 0), withLimit(2000)),
          ),
        ];
      }),
    ]),
    {
      title: `identical builds in ${SCENARIOS} scenarios, 1 in 8 slow`,
      isHarmless: true,
      run: () => wholeFile(rarelySlow(1 / 8, true)),
    },
    {
      title: 'true SLO of 95%, 1 in 100 slow',
      isHarmless: true,
      run: () => series(rarelySlow(0.01), { ...SHORT, ...SLOS[0], slo: '< 2s in 95% of recoveries' }),
    },
    harmful('1 in 8 becomes slow, no SLO', () => gate(rarelySlow(0), rarelySlow(1 / 8), SLOS[0] ?? SHORT)),
    harmful('the slowest eighth doubles', () =>
      gate(rarelySlow(1 / 8), rarelySlow(1 / 8, false, 8000), SLOS[0] ?? SHORT),
    ),
  ];
}
