import { expect, it } from 'vitest';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { Amounts } from '../../../domain/model/results/measurements.ts';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import type { SummarizedRun } from '../../../domain/slo/summary.ts';
import { newViolations } from './compare-failures.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { conclusion } from './comparison-text.ts';
import { type Pair, pairedGate, sidesOf } from './paired-gate.testkit.ts';

/** A run that also took `ms` to detect a crash. */
function run(amounts: Amounts, ms = 3000, rest: Partial<SummarizedRun> = {}): Partial<SummarizedRun> {
  const counts = Object.entries(amounts).map(([name, [count]]) => [name, count]);
  return { amounts, figures: { 'detection_ms.p50': ms, ...Object.fromEntries(counts) }, ...rest };
}
const losing = (keys: number, ms?: number) => run({ lost_keys: [keys, 80] }, ms);
const tenOf = (pairOf: (index: number) => Pair) => sidesOf(Array.from({ length: 10 }, (_, index) => pairOf(index)));

it.each([
  ['a few keys in every run', () => 0, (i: number) => 1 + (i % 4), 3],
  ['more keys, although every run loses some', (i: number) => 2 + (i % 3), (i: number) => 20 + (i % 5), 3],
  [
    'many keys in most runs, against one now and then',
    (i: number) => Number(i % 4 === 0),
    (i: number) => (i === 3 ? 0 : 25),
    3,
  ],
  ['as many keys', (i: number) => 20 + (i % 5), (i: number) => 24 - (i % 5), 0],
  ['fewer keys', () => 20, () => 2, 0],
])('losing %s is decided by the planned runs', (_, before, after, code) => {
  const pairOf = (i: number): Pair => [losing(before(i)), losing(after(i))];
  expect(pairedGate(pairOf)).toMatchObject({ code, pairs: { length: 10 } });
  expect(exitCodeOf(compareRuns(...tenOf(pairOf)))).toBe(code);
});

it('takes more runs for a loss that only the new build has shown', () => {
  expect(pairedGate((i) => [losing(0), losing(i % 3 === 1 ? 5 : 0)]).code).toBe(3);
});

it('finds a tripled count although the seed decides most of it, and names a smaller rise', () => {
  const missing = (count: number) => run({ missed_deliveries: [count, 4000] });
  const gateAt = (count: number) => pairedGate((i) => [missing(100 * (i + 1)), missing(count * (i + 1))]);
  expect(gateAt(300).code).toBe(3);
  expect(conclusion(gateAt(130).comparison)).toContain('missed deliveries 7,150 of 40,000 (was 5,500');
});

it.each([DEFINITIONS - 1, DEFINITIONS + 1])('compares no value of revision %i, and does not pass', (definitions) => {
  const recoveries = (ms: number) =>
    [1, 2].map((atMs) => ({ atMs, victims: [], times: { data_convergence_ms: [ms, ms] as const } }));
  const pairs = Array.from(
    { length: 10 },
    (_, i): Pair => [
      { ...losing(0, 3000 + i), recoveries: recoveries(100 + i) },
      { ...losing(20, 9000 + i), recoveries: recoveries(9000 + i), excusedBy: { accuracy: 9 } },
    ],
  );
  const pairing = { id: 'gate', runs: 10, minRuns: 10, maxRuns: 10, primary: ['data_convergence_ms'], about: [] };
  const [old, next] = sidesOf(pairs);
  const [before, after] = [
    { ...old, pairing },
    { ...next, pairing },
  ];
  const comparison = compareRuns({ ...before, definitions }, after);
  expect(comparison.rows).toEqual([]);
  expect(comparison.skipped.map(({ figure }) => figure.name)).toEqual(['lost_keys', 'detection_ms.p50']);
  expect([exitCodeOf(comparison), exitCodeOf(compareRuns(before, after))]).toEqual([2, 3]);
});

it('names lost data first, and no improvement beside it', () => {
  const headline = (before: number, after: number, ms: number) =>
    conclusion(pairedGate((i) => [losing(before, 3000 + i), losing(i < 8 ? after : before, ms + i)]).comparison);
  expect(headline(0, 9, 9000)).toMatch(/^2 regressions: lost keys [\d]+ of \d+ \(was 0 of \d+\)/);
  expect(headline(0, 0, 1000)).toContain('improvement');
  for (const [before, after] of [
    [0, 9],
    [5, 5],
  ] as const) {
    expect(headline(before, after, 1000)).toContain('lost keys');
    expect(headline(before, after, 1000)).not.toContain('improvement');
  }
});

it('compares how many violations were excused, and not only whether any was', () => {
  const excusing = (accuracy: number) => run({}, 3000, { excused: accuracy, excusedBy: { accuracy } });
  const { rows } = pairedGate((i) => [excusing(1 + (i % 2)), excusing(6 + (i % 3))]).comparison;
  expect(rows.filter(({ change }) => change === 'worse')).toMatchObject([{ figure: { property: 'accuracy' } }]);
});

it('does not pass if the new build leaves an amount unmeasured', () => {
  expect(pairedGate(() => [losing(0), run({})]).code).toBe(2);
});

it('compares a baseline without amounts on the rest, and says so', () => {
  const compared = (ms: number) =>
    compareRuns(...tenOf((i) => [{ figures: { 'detection_ms.p50': 3000 + i } }, losing(0, ms + i)]));
  expect([exitCodeOf(compared(3000)), exitCodeOf(compared(9000))]).toEqual([0, 3]);
  expect(compared(3000).skipped).toMatchObject([{ figure: { name: 'lost_keys' }, isDue: false }]);
  expect(conclusion(compared(3000))).toContain('not compared');
});

it('blames no build for what a larger sample of keys reveals', () => {
  const lossy = { excused: 17, excusedBy: { 'lost-writes': 17 } };
  const [before, after] = tenOf(() => [
    { amounts: { lost_keys: [0, 22] }, figures: { lost_keys: 0, write_outage_ms: 0 } },
    { amounts: { lost_keys: [17, 80] }, figures: { lost_keys: 17, write_outage_ms: 12_000 }, ...lossy },
  ]);
  const sampling = { hasWriteOnceKeys: true, hasSparseProbes: true };
  const comparison = compareRuns(before, { ...after, sampling });
  expect(comparison.skipped.map(({ figure }) => figure.name)).toEqual(['lost_keys', 'write_outage_ms']);
  expect([exitCodeOf(comparison), exitCodeOf(compareRuns(before, after))]).toEqual([0, 3]);
});

const violating = (...names: PropertyName[]) => ({
  verdict: 'invalid',
  broken: names.map((name) => ({ name, reason: '' })),
});

it.each<[Pair[0], boolean]>([
  [{}, true],
  [violating('assertions'), true],
  [violating('detection'), false],
  [{ verdict: 'invalid' }, false],
])('one violation after a baseline with %j is new: %s', (baseline, isNew) => {
  const [before, after] = tenOf((i) => (i === 0 ? [baseline, violating('detection')] : [{}, {}]));
  const row = { figure: { doc: 'detection violated' }, before: 0, after: 0.1, change: 'worse' };
  expect(newViolations(before.runs, after.runs)).toMatchObject(isNew ? [row] : []);
});

it('each new violation of a run is a regression', () => {
  const [before, after] = sidesOf([[{}, violating('accuracy', 'ghosts')]]);
  expect(newViolations(before.runs, after.runs)).toMatchObject(
    ['accuracy', 'ghosts'].map((name) => ({ figure: { doc: `${name} violated` }, after: 1, change: 'worse' })),
  );
});
