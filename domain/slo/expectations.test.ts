import { describe, expect, it } from 'vitest';
import type { PropertyResult, RunVerdict } from '../model/verdict.ts';
import { anomalySignals } from './decision/failure-signals.ts';
import { judgeSignals } from './decision/judge-signals.ts';
import { applyExpectations, expectationResults, verdictExpecting, violationsOf } from './expectations.ts';

const KNOWN = { property: 'lost-writes', form: 'during-fault', reason: 'replication is asynchronous' };
const HELD: PropertyResult = {
  name: 'lost-writes',
  channel: 'a',
  verdict: 'valid',
  reason: '',
  judged: 9,
  violations: 0,
};

/** A stall can explain the form `unreplicated`. */
const witnessOf = (form: string) => ({
  summary: `witness of ${form}`,
  lines: [],
  ...(form === 'unreplicated' && { stall: 'n1 stalled' }),
});

function lost(names: readonly string[], more: Partial<PropertyResult> = {}): PropertyResult {
  const forms = names.map((form) => ({ form, count: 2, witness: witnessOf(form) }));
  return { ...HELD, verdict: 'invalid', violations: 2 * forms.length, witness: forms[0]?.witness, forms, ...more };
}

const runOf = (properties: readonly PropertyResult[], more: Partial<RunVerdict> = {}) =>
  ({ verdict: 'invalid', exitCode: 1, slos: [], properties, ...more }) as RunVerdict;

describe('a run with an expected failure', () => {
  const known = lost(['during-fault']);
  const missed = { metric: 'm', threshold: '< 1', measured: 2, status: 'missed' } as const;

  it.each([
    ['nothing else', 0, runOf([known])],
    ['another form', 1, runOf([lost(['during-fault', 'fault-free'])])],
    ['the same form of another property', 1, runOf([known, { ...known, name: 'stale-reads' }])],
    ['a violation without a form', 1, runOf([{ ...known, violations: 3 }])],
    ['no forms at all', 1, runOf([{ ...known, forms: undefined }])],
    ['an unknown property', 2, runOf([known, { ...HELD, name: 'detection', verdict: 'unknown' }])],
    ['missing evidence for the same property', 2, runOf([{ ...known, missing: 'no final view from n2' }])],
    ['a missed SLO', 3, runOf([known], { slos: [missed] })],
    ['a missed bound that a stall explains', 2, runOf([lost(['during-fault', 'unreplicated'])])],
    ['another form on an overloaded host', 1, runOf([lost(['during-fault', 'fault-free'])], { isOverloaded: true })],
    ['an interrupt', 130, runOf([known], { exitCode: 130 })],
  ])('and %s exits with %d', (_, code, run) => {
    expect(verdictExpecting(run, [KNOWN]).exitCode).toBe(code);
  });

  it('shows the witness, the count and the name of the other form', () => {
    const [result] = verdictExpecting(runOf([lost(['during-fault', 'fault-free'])]), [KNOWN]).properties;
    expect(result).toMatchObject({ violations: 2, witness: { summary: 'witness of fault-free' } });
    expect(result?.reason).toContain('lost-writes (fault-free)');
  });

  it('covers one protocol of several, and only by its name', () => {
    const ofA = { ...KNOWN, property: 'a/lost-writes' };
    const [one, both] = [runOf([known, { ...HELD, channel: 'b' }]), runOf([known, { ...known, channel: 'b' }])];
    expect(verdictExpecting(one, [ofA]).verdict).toBe('valid');
    expect(verdictExpecting(both, [ofA]).verdict).toBe('invalid');
    expect(verdictExpecting(both, [KNOWN]).verdict).toBe('invalid');
    expect(violationsOf(both).map(({ property }) => property)).toEqual(['a/lost-writes', 'b/lost-writes']);
  });
});

it.each([
  ['occurred', lost(['during-fault']), 1, 1],
  ['did not occur', HELD, 0, 1],
  ['occurred in another form', lost(['fault-free']), 0, 1],
  ['was not checked', { ...HELD, verdict: 'not-applicable' as const }, 0, 0],
  ['was unknown', { ...HELD, verdict: 'unknown' as const }, 0, 0],
])('counts a run in which the failure %s', (_, result, occurred, checked) => {
  const { properties } = verdictExpecting(runOf([result]), [KNOWN]);
  expect(expectationResults(properties, [KNOWN])).toMatchObject([{ occurred, checked }]);
});

it.each([
  ['as often as before', [3, 4], [4, 3], false],
  ['less often', [8], [0, 2], false],
  ['in more runs', [0], [3], true],
  ['more often in each run', [3, 4], [8, 9], true],
  ['more often, if the baseline reached that count once', [3, 3, 3, 3, 3, 3, 3, 3, 3, 8], [8], true],
])('compares an expected failure that occurs %s', (_, before, after, isRegression) => {
  const runsWith = (counts: number[]) =>
    Array.from({ length: 10 }, (_, run) => {
      const count = counts[run % counts.length] ?? 0;
      return {
        seed: `${run}`,
        verdict: 'valid',
        checked: [],
        figures: {},
        expected: count === 0 ? undefined : { ghosts: count },
      };
    });
  const signals = anomalySignals({ before: runsWith(before), after: runsWith(after), pairs: 0 }, 0.1, true);
  const rows = judgeSignals(signals, { comparisons: 1, pairs: 0 }).map(({ row }) => row);
  expect(rows.some(({ change }) => change === 'worse')).toBe(isRegression);
});

describe('applying an expectation', () => {
  const applied = (result: PropertyResult) =>
    applyExpectations(runOf([{ ...result, reason: 'why' }]), [KNOWN]).properties[0];
  const witness = { summary: 'witness of during-fault', lines: [] };

  it('moves the violations of its form to the expected ones', () => {
    const expected = [{ ...KNOWN, count: 2, witness }];
    expect(applied(lost(['during-fault']))).toEqual({ ...HELD, reason: 'expected failure: why', forms: [], expected });
  });

  it('leaves a property that held unchanged, and only explains one with other forms', () => {
    expect(applied(HELD)).toEqual({ ...HELD, reason: 'why' });
    const other = lost(['fault-free', 'low-count']);
    expect(applied(other)).toEqual({ ...other, reason: 'lost-writes (fault-free, low-count) is not expected: why' });
  });

  it('leaves the violations without a form, which cannot be expected', () => {
    const result = lost(['during-fault'], { violations: 5, witness: undefined, reason: 'Lost.' });
    const { properties } = applyExpectations(runOf([result]), [KNOWN, { ...KNOWN, form: 'unclassified' }]);
    expect(properties).toMatchObject([
      { verdict: 'invalid', violations: 3, reason: 'lost-writes (unclassified) is not expected: Lost' },
    ]);
    expect(applied(lost([]))?.verdict).toBe('invalid');
  });

  it.each([
    [['unreplicated'], 'unknown', 'n1 stalled; lost-writes (unreplicated) is not expected: witness of unreplicated'],
    [
      ['unreplicated', 'fault-free'],
      'invalid',
      'lost-writes (unreplicated, fault-free) is not expected: witness of fault-free',
    ],
  ])('with the further forms %j gives %s', (forms, verdict, reason) => {
    expect(applied(lost(['during-fault', ...forms]))).toMatchObject({ verdict, reason });
  });

  it('lets no stall explain the violations without a form', () => {
    expect(applied(lost(['unreplicated', 'during-fault'], { violations: 5 }))?.verdict).toBe('invalid');
  });

  it('returns the same run without expectations, or without a violation', () => {
    const [invalid, valid] = [runOf([lost(['during-fault'])]), runOf([HELD], { verdict: 'valid' })];
    expect(applyExpectations(invalid, undefined)).toBe(invalid);
    expect(verdictExpecting(invalid, undefined)).toBe(invalid);
    expect(verdictExpecting(valid, [KNOWN])).toBe(valid);
  });

  it('counts a property as checked if any of its results was', () => {
    expect(expectationResults([HELD, { ...HELD, verdict: 'unknown' }], [KNOWN])).toEqual([
      { ...KNOWN, occurred: 0, checked: 1 },
    ]);
  });
});

it('lists the known forms of violated properties, by their shortest names', () => {
  const properties = [
    lost(['during-fault', 'other']),
    lost(['fault-free'], { name: 'stale-reads', channel: 'b', verdict: 'not-applicable' }),
    lost(['bystander'], { name: 'no-crash', channel: undefined }),
  ];
  expect(violationsOf({ properties })).toMatchObject([
    { property: 'lost-writes', form: 'during-fault', witness: 'witness of during-fault' },
    { property: 'no-crash', form: 'bystander', witness: 'witness of bystander' },
  ]);
});
