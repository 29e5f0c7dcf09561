import { expect, it } from 'vitest';
import { hasAmounts, isDataRow, testAmounts, testCounts } from './amounts.ts';
import type { SummarizedRun } from './summary.ts';

const run = (more: Partial<SummarizedRun> = {}): SummarizedRun => ({
  seed: '',
  verdict: 'valid',
  figures: {},
  ...more,
});
const LOOK = { runs: 3, alphaFraction: 1, next: undefined };
type Counts = (number | undefined)[];

function countsOf(before: Counts, after: Counts, isPaired = false) {
  const runsOf = (counts: Counts) => counts.map((excused) => run({ excused }));
  const selected = { before: runsOf(before), after: runsOf(after), ...(isPaired && { look: LOOK }) };
  return testCounts(
    { name: 'n', doc: '', least: 0 },
    ({ excused }) => (excused === undefined ? undefined : [excused]),
    selected,
  );
}

it('a count without a denominator is a mean over the runs that can show it', () => {
  const { row } = countsOf([2, 7, undefined], [undefined]);
  expect([row.before, row.after, row.totals]).toEqual([
    4.5,
    0,
    [
      [9, undefined],
      [0, undefined],
    ],
  ]);
});

// Separated samples of 3 and 3 have a rank p-value of 1/20, and those of 3 and 4 have 1/35. Three pairs with the same
// ratio, after adding the mean before, have 1/64, which is doubled because both tests are tried.
it.each<[Counts, Counts, boolean, number, number]>([
  [[2, 4, 6], [8, 12, 16], false, 1 / 20, 1],
  [[2, 4, 6], [8, 12, 16], true, 1 / 32, 1],
  [[0, 4, 8], [4, 12, 20], true, 1 / 32, 1],
  [[8, 12, 16], [3, 6, 9], true, 1, 1 / 32],
  [[0, 0, 0], [2, 2, 2], true, 1 / 20, 1],
  [[2, 4, 6, undefined], [8, 12, 16, 20], true, 1 / 35, 1],
  [[2, 4, 6, 7], [8, 12, 16, undefined], true, 1 / 35, 1],
  [[2, 2], [2, 2], true, 1, 1],
])(
  'counts %j, then %j (paired: %s) have the one-sided p-values %d and %d',
  (before, after, isPaired, higher, lower) => {
    const { higherP, lowerP, row, varies } = countsOf(before, after, isPaired);
    const twoSided = Math.min(1, 2 * higher, 2 * lower);
    expect([higherP, lowerP, row.p]).toEqual([higher, lower, twoSided].map((p) => expect.closeTo(p, 9)));
    expect(varies).toBe(twoSided < 1);
  },
);

const LOST = run({ figures: { lost_keys: 2 }, amounts: { lost_keys: [2, 8] } });

it('runs are ranked by their fraction of failures, and not by their count', () => {
  const fewer = run({ figures: { lost_keys: 1 }, amounts: { lost_keys: [1, 2] } });
  const [test] = testAmounts({ before: [LOST, LOST], after: [fewer, fewer] }, () => undefined).tests;
  expect([test?.higherP, test?.lowerP]).toEqual([1 / 6, 1]);
});

it.each<[string, boolean, SummarizedRun[], SummarizedRun[]]>([
  ['only the new build failed to measure', true, [LOST, run()], [run()]],
  ['the old build mostly failed to measure', false, [LOST, run(), run()], [LOST]],
  ['is no longer due', false, [LOST], [run({ notDue: { lost_keys: 'no key' } })]],
])('an amount that %s is skipped, and holds up a gate: %s', (_, isDue, before, after) => {
  expect(testAmounts({ before, after }, () => undefined)).toMatchObject({
    tests: [],
    skipped: [{ figure: { name: 'lost_keys' }, isDue }],
  });
});

it('runs have amounts only if all of them do', () => {
  expect([hasAmounts([LOST, LOST]), hasAmounts([LOST, run()])]).toEqual([true, false]);
});

it('lost keys are about data, and failed stops are not', () => {
  expect(['lost_keys', 'failed_stops'].map((name) => isDataRow({ figure: { name, doc: '', least: 0 } }))).toEqual([
    true,
    false,
  ]);
});
