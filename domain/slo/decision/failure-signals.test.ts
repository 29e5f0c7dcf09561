import { expect, it } from 'vitest';
import type { SummarizedRun } from '../summary.ts';
import { testCount } from './count-test.ts';
import { amountSignals, anomalySignals, isDataRow } from './failure-signals.ts';
import { judgeSignals } from './judge-signals.ts';
import type { Signal } from './signal.ts';

type Fields = Partial<SummarizedRun>;
const runs = (count: number, fields: Fields = {}): SummarizedRun[] =>
  Array.from({ length: count }, (_, index) => ({
    seed: `${index}`,
    verdict: 'valid',
    checked: [],
    figures: {},
    ...fields,
  }));

const varyingRows = (signals: readonly Signal[]) =>
  judgeSignals(signals, { comparisons: 1, pairs: 0 }).flatMap(({ signal, row }) =>
    testCount(signal).varies ? row : [],
  );
const anomaliesOf = (before: SummarizedRun[], after: SummarizedRun[], hasSameProtocols = true) =>
  varyingRows(anomalySignals({ before, after, pairs: 0 }, 0.1, hasSameProtocols));
const amountsOf = (before: SummarizedRun[], after: SummarizedRun[], whySkipped?: string) =>
  amountSignals({ before, after, pairs: 0 }, 0.1, () => whySkipped);

it.each<[Fields, Fields, boolean, string[]]>([
  [{}, { harm: ['odd'] }, true, ['odd: 0 to 1']],
  [{ harm: ['odd'] }, { harm: ['odd'] }, true, []],
  [{ amounts: {} }, { amounts: {}, excused: 2, excusedBy: { p: 2 } }, true, ['excused violations of p: 0 to 2']],
  [{}, { expected: { p: 3 } }, true, ['expected failures of p: 0 to 3']],
  [{ verdict: 'unknown' }, { expected: { p: 3 } }, true, []],
  [{ checked: ['a/p'] }, { checked: ['b/p'] }, true, ['a/p not checked: 0 to 1']],
  [{ checked: ['a/p'] }, { checked: ['b/p'] }, false, []],
  [{ checked: ['a/p'] }, { checked: [] }, false, ['p not checked: 0 to 1']],
])('runs with %j, then with %j; same protocols: %s', (before, after, hasSameProtocols, expected) => {
  const rows = anomaliesOf(runs(3, before), runs(3, after), hasSameProtocols);
  expect(rows.map((row) => `${row.figure.doc}: ${row.before} to ${row.after}`)).toEqual(expected);
  // Two of the 20 ways to choose 3 runs of 6.
  for (const { p } of rows) expect(p).toBe(0.1);
});

it('compares an amount as failures per item, unless there is a reason to skip it', () => {
  const losing = (lost: number) => runs(3, { figures: { lost_keys: lost }, amounts: { lost_keys: [lost, 10] } });
  const totals = [15, 3].map((lost) => [lost, 30]);
  expect(varyingRows(amountsOf(losing(5), losing(1)).signals)).toMatchObject([{ before: 0.5, after: 0.1, totals }]);
  expect(amountsOf(losing(5), losing(1), 'why')).toMatchObject({
    signals: [],
    skipped: [{ reason: 'why', isDue: false }],
  });
});

const LOSS: Fields = { figures: { lost_keys: 2 }, amounts: { lost_keys: [2, 8] } };

it.each<[string, boolean, SummarizedRun[], SummarizedRun[]]>([
  ['only the new build failed to measure', true, [...runs(1, LOSS), ...runs(1)], runs(1)],
  ['the old build mostly failed to measure', false, [...runs(1, LOSS), ...runs(2)], runs(1, LOSS)],
  ['is no longer due', false, runs(1, LOSS), runs(1, { notDue: { lost_keys: 'no key' } })],
])('an amount that %s is skipped, and holds up a gate: %s', (_, isDue, before, after) => {
  expect(amountsOf(before, after)).toMatchObject({ signals: [], skipped: [{ figure: { name: 'lost_keys' }, isDue }] });
});

it('lost keys are about data, and failed stops are not', () => {
  expect(['lost_keys', 'failed_stops'].map((name) => isDataRow({ figure: { name, doc: '', least: 0 } }))).toEqual([
    true,
    false,
  ]);
});

const figuresOf = (before: SummarizedRun[], after: SummarizedRun[]) =>
  anomaliesOf(before, after).map(({ figure }) => figure);
const LOST = 'acknowledged writes were lost';

it('an anomaly names its property, and is left out if its excused violations are counted', () => {
  const counted = { amounts: {}, harm: [LOST], excused: 2, excusedBy: { 'lost-writes': 2 } };
  expect(figuresOf(runs(2), runs(2, { harm: [LOST] }))).toEqual([
    { name: 'anomaly', doc: LOST, least: 0, isFrequency: true, property: 'lost-writes' },
  ]);
  const before = runs(2, { amounts: {} });
  expect(figuresOf(before, [...before, ...runs(2, counted)])).toEqual([
    { name: 'excused', doc: 'excused violations of lost-writes', least: 0, property: 'lost-writes' },
  ]);
});

it('an expected failure names its property, and counts in runs that are not valid if it occurred there', () => {
  const after = runs(2, { verdict: 'invalid', expected: { 'swim/ghosts (old-address)': 3 } });
  expect(anomaliesOf(runs(2), after)).toMatchObject([{ figure: { property: 'ghosts' }, after: 3 }]);
});
