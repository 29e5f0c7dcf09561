/** The error rates of gates on resources, over seeded series. `HEARSAY_SEEDS` sets the number of gates. */
import { describe, expect, it } from 'vitest';
import { SAMPLED_MEMBERS, SAMPLED_PLAN, sampledRun } from '../../../domain/facts/metrics/resources.testkit.ts';
import type { Usage } from '../../../domain/model/history.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { runValuesOf } from '../../../domain/slo/run-values.ts';
import { split } from '../../../util/rng.ts';
import { seedCount } from '../../test/e2e/scenario.testkit.ts';
import { evaluateProposed, propose } from '../suite/proposal/propose.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { conclusion } from './comparison-text.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';

const GATES = seedCount(6, 100);
const [SECONDS, MB] = [20, 1e6];

/**
 * Shaped after series of small HTTP services, with more noise. Memory is in MB. A runtime resizes its heap by up to
 * `step` now and then, and a leak shows only at its collections.
 */
const RUNTIMES = {
  go: { cores: 0.01, jitCores: 0, memory: 8, spread: 1, warmUp: 6, warmUpS: 4, step: 1, tooth: 1, collectS: 1 },
  node: { cores: 0.025, jitCores: 0.05, memory: 48, spread: 3, warmUp: 8, warmUpS: 2, step: 6, tooth: 6, collectS: 1 },
  jvm: { cores: 0.1, jitCores: 0.3, memory: 180, spread: 25, warmUp: 40, warmUpS: 10, step: 20, tooth: 0, collectS: 5 },
};
type Runtime = keyof typeof RUNTIMES;
type Random = ReturnType<typeof split>;
/** What a flaw adds in a second. */
type Flaw = Usage & { readonly isInOneMember?: true };

const normal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());

/** `slowness` is the host's factor on CPU time and on the length of the warm-up. */
function runOf(runtime: Runtime, random: Random, slowness: number, flaw: Flaw = {}) {
  const { cores, jitCores, memory, spread, warmUp, warmUpS, step, tooth, collectS } = RUNTIMES[runtime];
  const factor = slowness * Math.exp(0.12 * normal(random));
  const members = SAMPLED_MEMBERS.map((_, index) => {
    const added = flaw.isInOneMember && index > 0 ? {} : flaw;
    const [start, phase] = [memory + spread * normal(random), random.next()];
    const steps = [1, 2].map(() => ({ at: SECONDS * random.next(), size: step * random.next() }));
    return (t: number): Usage => {
      const warm = 1 - Math.exp(-t / (warmUpS * factor));
      const resized = steps.reduce((sum, { at, size }) => sum + (t > at ? size : 0), 0);
      const collectedAt = Math.max(0, collectS * (Math.floor(t / collectS + phase) - phase));
      return {
        cpuMs: 1000 * factor * (cores * t + jitCores * warmUpS * warm) + (added.cpuMs ?? 0) * t,
        memoryBytes:
          MB * (start + warmUp * warm + resized + tooth * ((t / 4.3 + phase) % 1)) +
          (added.memoryBytes ?? 0) * collectedAt,
        openFiles: 30 + random.int(5) + (random.next() < 0.01 ? 40 : 0) + (added.openFiles ?? 0) * t,
        diskBytes: 4096 * Math.ceil((t * (2000 + (added.diskBytes ?? 0))) / 4096 + phase),
      };
    };
  });
  return sampledRun(SECONDS, (second, member) => members[SAMPLED_MEMBERS.indexOf(member)]?.(second));
}

const slownessOf = (random: Random): number => 0.6 + 0.8 * random.next();

function gatesOf(runtime: Runtime, flaw: Flaw) {
  return Array.from({ length: GATES }, (_, gate) => {
    const random = split(JSON.stringify([runtime, flaw]), gate);
    return pairedGate((): Pair => {
      const slowness = slownessOf(random);
      return [runValuesOf(runOf(runtime, random, slowness)), runValuesOf(runOf(runtime, random, slowness, flaw))];
    });
  });
}

/** Asserts that so many cases hold as fit this true rate: three standard errors below it. */
function expectRate(cases: readonly boolean[], rate: number): void {
  const found = cases.filter(Boolean).length / cases.length;
  expect(found).toBeGreaterThanOrEqual(rate - 3 * Math.sqrt((rate * (1 - rate)) / cases.length));
}

describe.for(['go', 'node', 'jvm'] as const)('a service like %s', (runtime) => {
  it('passes against itself at the first look', () => {
    const gates = gatesOf(runtime, {});
    expectRate(
      gates.map(({ code }) => code === 0),
      0.995,
    );
    expectRate(
      gates.map(({ pairs }) => pairs.length === 10),
      0.97,
    );
  });

  it.for<[string, Flaw]>([
    ['memory', { memoryBytes: 2 * MB, isInOneMember: true }],
    ['open files', { openFiles: 2, isInOneMember: true }],
    ['disk space', { diskBytes: 20_000 }],
    ['CPU', { cpuMs: 150 }],
  ])('fails the gate with a flaw, which names %s', ([name, flaw]) => {
    const gates = gatesOf(runtime, flaw);
    expectRate(
      gates.map(({ code, comparison }) => code === 3 && conclusion(comparison, 1).includes(name)),
      0.97,
    );
  });

  it('passes against runs from a time when the host was faster', () => {
    const codes = Array.from({ length: GATES }, (_, gate) => {
      const random = split(runtime, 'stored', gate);
      const sideOf = (slowness: number) => runValuesOf(runOf(runtime, random, slowness));
      return exitCodeOf(compareRuns(...sidesOf(Array.from({ length: 10 }, () => [sideOf(0.7), sideOf(1.3)]))));
    });
    expectRate(
      codes.map((code) => code === 0),
      0.99,
    );
  });

  it('meets the thresholds of init on a slower host, unless it leaks', () => {
    const trials = Array.from({ length: GATES }, (_, trial) => {
      const random = split(runtime, 'init', trial);
      const runs = (length: number, slowness: number, flaw?: Flaw) =>
        Array.from({ length }, () => {
          const verdict = { cluster: 'netns', verdict: 'valid', properties: [], slos: [] };
          return { ...runOf(runtime, random, slowness, flaw), ...verdict } as unknown as RunVerdict;
        });
      const { slos } = propose(runs(10, 0.7), SAMPLED_PLAN);
      const missed = (tested: RunVerdict[]) =>
        evaluateProposed(slos, tested, SAMPLED_PLAN).flatMap(({ status, metric }) => (status === 'met' ? [] : metric));
      return { same: missed(runs(3, 1.3)), leaking: missed(runs(3, 1, { memoryBytes: 5 * MB, openFiles: 3 })) };
    });
    expectRate(
      trials.map(({ same }) => same.length === 0),
      0.98,
    );
    for (const name of ['memory_growth_bytes_per_second', 'open_files_growth_per_second'])
      expectRate(
        trials.map(({ leaking }) => leaking.includes(name)),
        0.9,
      );
  });
});

describe('beside other metrics', () => {
  const random = split('beside');
  const timed = (ms: number) => ({ 'detection_ms.p50': ms + random.int(50), 'operation_ms.p50': ms + random.int(50) });
  const used = (flaw?: Flaw) => runValuesOf(runOf('node', random, 1, flaw)).figures;
  const pairsOf = (length: number, figuresOf: (side: number) => Record<string, number>): Pair[] =>
    Array.from({ length }, () => [{ figures: figuresOf(0) }, { figures: figuresOf(1) }]);

  it('resources change neither their results nor the runs that they need', () => {
    const plain = pairsOf(5, (side) => timed(1000 + 500 * side));
    const add = ({ figures }: Pair[0]) => ({ figures: { ...figures, ...used() } });
    const [without, beside] = [plain, plain.map(([a, b]): Pair => [add(a), add(b)])].map((pairs) => {
      const { rows, isConclusive } = compareRuns(...sidesOf(pairs));
      return { isConclusive, rows: rows.filter(({ figure }) => !figure.isResource) };
    });
    expect(beside).toEqual(without);
    expect(without?.isConclusive).toBe(true);
  });

  it('a wasted resource is named before the latency that it costs', () => {
    const pairs = pairsOf(10, (side) => ({ ...timed(1000 + 500 * side), ...used({ cpuMs: 150 * side }) }));
    expect(conclusion(compareRuns(...sidesOf(pairs, 10)), 1)).toMatch(/^4 regressions: CPU /);
  });

  it('a baseline without resources is compared on the rest, but the new runs must not lack them', () => {
    const [older, newer] = [0, 1].map((lacking) =>
      compareRuns(...sidesOf(pairsOf(10, (side) => ({ ...timed(1000), ...(side === lacking ? {} : used()) })))),
    );
    expect([older, newer].map((each) => each && exitCodeOf(each))).toEqual([0, 2]);
    expect(older && conclusion(older)).toBe('no regression; resources not compared');
  });
});
