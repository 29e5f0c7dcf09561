import { describe, expect, it } from 'vitest';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { compareRuns, exitCodeOf, hasRegression } from './comparison.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';

/** Seven valid runs, of which the first `losing` lost writes. */
const sideOf = (losing: number, figures = {}) => ({
  definitions: DEFINITIONS,
  runs: Array.from({ length: 7 }, (_, run) => ({
    seed: String(run),
    verdict: 'valid',
    checked: [],
    figures: { broken: 0, ...figures },
    harm: run < losing ? ['acknowledged writes were lost'] : [],
  })),
});

it.each([
  [0, 7, true],
  [0, 2, false],
  [3, 5, false],
  [7, 7, false],
  [7, 0, false],
])('an unclaimed anomaly in %i of 7 runs before and %i after is a regression: %s', (before, after, expected) => {
  expect(hasRegression(compareRuns(sideOf(before), sideOf(after)))).toBe(expected);
});

it('only the baseline may lack write propagation', () => {
  const [untimed, timed] = [sideOf(0), sideOf(0, { 'write_all_ms.p95': 200 })];
  expect(compareRuns(untimed, timed).missing).toBeUndefined();
  expect(compareRuns(timed, untimed).missing).toContain('write_all_ms.p95');
});

const DETECTION = 'detection_ms.p50';
const pairsOf = (pairOf: (index: number) => Pair, length = 10): Pair[] => Array.from({ length }, (_, i) => pairOf(i));
const storedCode = (pairOf: (index: number) => Pair): number => exitCodeOf(compareRuns(...sidesOf(pairsOf(pairOf))));
const taking = (ms: number, name = DETECTION) => ({ figures: { [name]: ms } });

describe('a paired gate', () => {
  const slower = (i: number): Pair => [taking(1000 * 2 ** i), taking(1500 * 2 ** i)];

  it('pairs runs by seed, and only those of one gate', () => {
    const [before, after] = sidesOf(pairsOf(slower), 10);
    expect(exitCodeOf(compareRuns(before, { ...after, runs: after.runs.toReversed() }))).toBe(3);
    expect(
      exitCodeOf(
        compareRuns(before, {
          ...after,
          pairing: { id: 'other', runs: 10, maxRuns: 30, minRuns: 4, primary: [], about: [] },
        }),
      ),
    ).toBe(0);
  });

  it('leaves out and counts a run with a missing value', () => {
    const { comparison } = pairedGate((i) => (i === 0 ? [taking(1), {}] : slower(i)));
    expect(comparison.rows).toMatchObject([{ change: 'worse', sides: [{ n: 10 }, { n: 9, unmeasured: 1 }] }]);
  });

  it('ranks an event that never completed last', () => {
    const never = { ...taking(200), bounds: { [DETECTION]: [200, null] as const } };
    expect(pairedGate(() => [taking(1000), never]).code).toBe(3);
    expect(pairedGate((i) => [taking(1000), i < 4 ? never : taking(1500)]).code).toBe(3);
    expect(pairedGate(() => [never, taking(1000)]).comparison.rows).toMatchObject([{ change: 'better' }]);
  });

  it('decides on an overloaded host', () => {
    const busy = (ms: number) => ({ ...taking(ms), isOverloaded: true as const });
    expect([1000, 1500].map((ms) => pairedGate((i) => [busy(1005), busy(ms + i)]).code)).toEqual([0, 3]);
  });

  it('takes more runs for an anomaly that may be new, until they show it', () => {
    const pairOf = (i: number): Pair => [{}, { harm: i % 3 === 0 ? ['writes were lost'] : [] }];
    const sidesAt = (pairs: number) => sidesOf(pairsOf(pairOf, pairs), 10);
    expect([6, 10, 12, 30].map((pairs) => compareRuns(...sidesAt(pairs)).open !== undefined)).toEqual([
      true,
      true,
      true,
      false,
    ]);
    expect(pairedGate(pairOf).code).toBe(3);
  });
});

describe('two stored directories', () => {
  const [quiet, busy] = [{ cpuWait: { fraction: 0.003, maxMs: 13 } }, { cpuWait: { fraction: 0.06, maxMs: 120 } }];

  it.each([
    ['return_ms.max', 72, 195],
    ['convergence_ms.max', 221, 411],
    ['operation_ms.p50', 10, 61],
  ])('%s from %i to %i ms is a regression unless the host was busier', (name, from, to) => {
    const codeOn = (before: object, after: object, ms = to) =>
      storedCode(() => [
        { ...taking(from, name), ...before },
        { ...taking(ms, name), ...after },
      ]);
    expect(codeOn(quiet, busy)).toBe(0);
    expect([codeOn({}, {}), codeOn(busy, busy), codeOn(busy, quiet), codeOn(quiet, busy, 1000)]).toEqual([3, 3, 3, 3]);
  });

  it('are decided by overloaded runs only beyond their wait', () => {
    const overloaded = { isOverloaded: true as const, cpuWait: { fraction: 0.3, maxMs: 600 } };
    const codeAt = (ms: number) => storedCode(() => [taking(3000), { ...taking(ms), ...overloaded }]);
    expect([3000, 3500, 4500].map(codeAt)).toEqual([2, 2, 3]);
  });

  it('do not compare the operations that were sent to a crashed member', () => {
    const run = (all: number, running: number) => ({
      figures: { operations_ok_share: all, running_ok_share: running },
    });
    expect([1, 0.9].map((running) => storedCode(() => [run(0.947, 1), run(0.85, running)]))).toEqual([0, 3]);
  });
});

it('one new violation is a regression, even if the other runs are unknown', () => {
  const violating = (name: PropertyName) => ({ verdict: 'invalid', broken: [{ name, reason: '' }] });
  expect(storedCode((i) => [{}, i === 0 ? violating('ghosts') : { verdict: 'unknown' }])).toBe(3);
  expect(storedCode(() => [violating('accuracy'), violating('ghosts')])).toBe(3);
  expect(storedCode((i) => [i === 0 ? violating('ghosts') : {}, i === 1 ? violating('ghosts') : {}])).toBe(0);
});

it('newly excused violations are a regression', () => {
  expect([1, 10].map((runs) => storedCode((i) => [{}, { excusedBy: { accuracy: Number(i < runs) } }]))).toEqual([0, 3]);
});

it('a property that is no longer checked is a regression, unless it rarely was', () => {
  const checkedIn =
    (runs: number) =>
    (i: number): Pair => [{ checked: i % 10 < runs ? ['redis/failover'] : [] }, { checked: [] }];
  expect([2, 7, 10].map((runs) => storedCode(checkedIn(runs)))).toEqual([0, 3, 3]);
  expect(pairedGate(checkedIn(5)).code).toBe(3);
});
