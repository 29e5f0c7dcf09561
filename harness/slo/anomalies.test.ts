import { describe, expect, it } from 'vitest';
import { type PropertyName, uncheckedName } from '../model/properties/catalogue.ts';
import { type CountTest, testAmounts, testCounts } from './amounts.ts';
import { decideCounts, newViolations, testAnomalies } from './anomalies.ts';
import type { SummarizedRun } from './summary.ts';

type Fields = Partial<SummarizedRun>;
const runs = (count: number, fields: Fields = {}): SummarizedRun[] =>
  Array.from({ length: count }, (_, index) => ({ seed: `${index}`, verdict: 'valid', figures: {}, ...fields }));

describe('decideCounts, at a level of 0.01 and a margin of 20%', () => {
  function testOf(name: string, before: number, after: number, p: number, isCount = true): CountTest {
    const { row } = testCounts({ name, doc: '', least: 0 }, () => [0], { before: runs(2), after: runs(4) });
    const [higherP, lowerP] = after > before ? [p, 1] : [1, p];
    return { row: { ...row, before, after, ...(!isCount && { totals: undefined }) }, higherP, lowerP, varies: true };
  }

  it.each([
    ['excused', 10, 12, 0.001, 'same'],
    ['excused', 10, 8, 0.001, 'same'],
    ['excused', 10, 13, 0.01, 'worse'],
    ['excused', 10, 7, 0.01, 'better'],
    ['excused', 10, 7, 0.011, 'unclear'],
    ['excused', 10, 13, 0.02, 'unclear suspected'],
    ['excused', 10, 13, 0.05, 'unclear suspected'],
    ['excused', 10, 13, 0.051, 'unclear'],
    ['excused', 0, 1, 0.02, 'unclear suspected far'],
    ['excused', 0, 1, 0.021, 'unclear suspected'],
    ['excused', 0, 1, 0.125, 'unclear suspected'],
    ['excused', 0, 1, 0.126, 'unclear'],
    ['lost_keys', 0, 1, 0.25, 'unclear suspected'],
    ['lost_keys', 0, 1, 0.251, 'unclear'],
    ['unchecked', 0.5, 1, 0.02, 'unclear suspected far'],
    ['unchecked', 0, 0.5, 0.02, 'unclear suspected'],
  ])('%s from %d to %d with p = %d is %s', (name, before, after, p, expected) => {
    const [row] = decideCounts([testOf(name, before, after, p)], 0.01, 0.2);
    const words = [row?.change, row?.isSuspected && 'suspected', row?.isFarWorse && 'far'];
    expect(words.filter(Boolean).join(' ')).toBe(expected);
    expect(row?.runsNeeded).toBe(expected.includes('suspected') ? 12 : undefined);
  });

  it('applies no margin to a frequency', () => {
    expect(decideCounts([testOf('anomaly', 0.9, 1, 0.01, false)], 0.01, 0.2)[0]?.change).toBe('worse');
  });

  it.each([
    [true, 'unclear'],
    [false, 'worse'],
  ])('shares the level with another test only if that varies: %s', (varies, change) => {
    const tests = [testOf('excused', 1, 2, 0.01), { ...testOf('excused', 0, 0, 1), varies }];
    expect(decideCounts(tests, 0.01, 0.2)[0]?.change).toBe(change);
  });
});

const violating = (name: PropertyName): Fields => ({ verdict: 'invalid', broken: [{ name, reason: '' }] });

it.each<[Fields, boolean]>([
  [{}, true],
  [violating('assertions'), true],
  [violating('detection'), false],
  [{ verdict: 'invalid' }, false],
])('one violation after a baseline with %j is new: %s', (baseline, isNew) => {
  const rows = newViolations([...runs(3), ...runs(1, baseline)], [...runs(3), ...runs(1, violating('detection'))]);
  const row = { figure: { doc: 'detection violated' }, before: 0, after: 0.25, change: 'worse' };
  expect(rows).toMatchObject(isNew ? [row] : []);
});

it.each<[Fields, Fields, boolean, string[]]>([
  [{}, { harm: ['odd'] }, true, ['odd: 0 to 1']],
  [{ harm: ['odd'] }, { harm: ['odd'] }, true, []],
  [{}, { excused: 2 }, true, ['violations were excused: 0 to 1']],
  [{}, { excused: 2, harm: ['odd'] }, true, ['odd: 0 to 1']],
  [{ amounts: {} }, { amounts: {}, excused: 2, excusedBy: { p: 2 } }, true, ['excused violations of p: 0 to 2']],
  [{}, { expected: { p: 3 } }, true, ['expected failures of p: 0 to 3']],
  [{ verdict: 'unknown' }, { expected: { p: 3 } }, true, []],
  [{ checked: ['a/p'] }, { checked: ['b/p'] }, true, ['a/p not checked: 0 to 1']],
  [{ checked: ['a/p'] }, { checked: ['b/p'] }, false, []],
  [{ checked: ['a/p'] }, { checked: [] }, false, ['p not checked: 0 to 1']],
  [{ checked: ['a/p'] }, {}, true, []],
])('runs with %j, then with %j; same protocols: %s', (before, after, hasSameProtocols, expected) => {
  const tests = testAnomalies({ before: runs(3, before), after: runs(3, after) }, hasSameProtocols);
  expect(tests.map(({ row }) => `${row.figure.doc}: ${row.before} to ${row.after}`)).toEqual(expected);
  // One of the 20 ways to choose 3 runs of 6.
  for (const { higherP, lowerP, row } of tests) expect([higherP, lowerP, row.p]).toEqual([0.05, 1, 0.1]);
});

it('compares an amount as failures per item, unless there is a reason to skip it', () => {
  const losing = (lost: number) => runs(3, { figures: { lost_keys: lost }, amounts: { lost_keys: [lost, 10] } });
  const selected = { before: losing(5), after: losing(1) };
  const totals = [15, 3].map((lost) => [lost, 30]);
  expect(testAmounts(selected, () => undefined)).toMatchObject({
    tests: [{ row: { before: 0.5, after: 0.1, totals }, higherP: 1, lowerP: 0.05 }],
    skipped: [],
  });
  expect(testAmounts(selected, () => 'why')).toMatchObject({ tests: [], skipped: [{ reason: 'why', isDue: false }] });
});

const figuresOf = (before: SummarizedRun[], after: SummarizedRun[]) =>
  testAnomalies({ before, after }, true).map(({ row }) => row.figure);
const LOST = 'acknowledged writes were lost';

it('an anomaly names its property, and is left out if its excused violations are counted', () => {
  const counted = { amounts: {}, harm: [LOST], excused: 2, excusedBy: { 'lost-writes': 2 } };
  expect(figuresOf(runs(2), runs(2, counted))).toEqual([
    { name: 'anomaly', doc: LOST, least: 0, isFrequency: true, property: 'lost-writes' },
  ]);
  const before = runs(2, { amounts: {} });
  expect(figuresOf(before, [...before, ...runs(2, counted)])).toEqual([
    { name: 'excused', doc: 'excused violations of lost-writes', least: 0, property: 'lost-writes' },
  ]);
});

it('excused violations are a finding of their own unless one anomaly occurs in exactly the same runs', () => {
  const docsOf = (...after: Fields[]) =>
    figuresOf(
      runs(2),
      after.flatMap((fields) => runs(1, fields)),
    ).map(({ doc }) => doc);
  expect(docsOf({ excused: 1, harm: ['a'] }, { harm: ['b'] })).toEqual(['a', 'b']);
  expect(docsOf({ excused: 1, harm: ['a'] }, { excused: 1 })).toEqual(['a', 'violations were excused']);
});

it('an expected failure names its property, and counts in runs that are not valid if it occurred there', () => {
  const after = runs(2, { verdict: 'invalid', expected: { 'swim/ghosts (old-address)': 3 } });
  expect(testAnomalies({ before: runs(2), after }, true)).toMatchObject([
    { row: { figure: { property: 'ghosts' }, after: 3 } },
  ]);
});

it('each new violation of a run is a regression', () => {
  const after = runs(1, {
    verdict: 'invalid',
    broken: ['a', 'b'].map(uncheckedName).map((name) => ({ name, reason: '' })),
  });
  expect(newViolations(runs(1), after)).toMatchObject(
    ['a', 'b'].map((name) => ({ figure: { doc: `${name} violated` }, after: 1, p: 1 })),
  );
});
