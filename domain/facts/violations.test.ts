import { describe, expect, it } from 'vitest';
import type { Form } from '../model/properties/catalogue.ts';
import type { PropertyResult, Witness } from '../model/verdict.ts';
import { discountStalls, explainedBy, groupByForm, mergeForms, Violations } from './violations.ts';

const witness = (summary: string) => ({ summary, lines: [] });

function violationsOf(
  ...all: readonly (readonly [form: Form, summary: string, at?: number | undefined])[]
): Violations {
  const violations = new Violations();
  for (const [form, summary, at] of all)
    violations.add(
      form,
      () => summary,
      () => [],
      at,
    );
  return violations;
}

describe('Violations', () => {
  it('keeps the earliest witness, overall and of each form', () => {
    const violations = violationsOf(
      ['late', 'a', 50],
      ['late', 'b', 30],
      ['never', 'c', 20],
      ['late', 'd', 25],
      ['never', 'e', 40],
    );
    expect(violations.findings).toEqual({
      violations: 5,
      witness: witness('c'),
      located: [],
      forms: [
        { form: 'late', count: 3, witness: witness('d') },
        { form: 'never', count: 2, witness: witness('c') },
      ],
    });
  });

  it.each([30, undefined])('keeps the first of several witnesses whose time is %s', (at) => {
    const violations = violationsOf(['late', 'a', at], ['late', 'b', at], ['never', 'c', at]);
    expect(violations.witness).toEqual(witness('a'));
    expect(violations.forms.map((form) => form.witness.summary)).toEqual(['a', 'c']);
  });

  it('does not count a further form as another violation', () => {
    const violations = violationsOf(['late', 'a', 30]);
    violations.addForm(
      'never',
      () => 'b',
      () => [],
      20,
    );
    expect(violations.findings).toMatchObject({
      violations: 1,
      witness: witness('a'),
      forms: [
        { form: 'late', count: 1 },
        { form: 'never', count: 1 },
      ],
    });
  });

  it('keeps the first ten lines of a witness that are defined', () => {
    const violations = new Violations();
    violations.add(
      'late',
      () => 'a',
      () => [undefined, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11],
    );
    expect(violations.witness?.lines).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  it('locates up to 10,000 violations of each form', () => {
    const violations = new Violations();
    const addAt = (form: Form, time: number) =>
      violations.addAt(
        form,
        { members: ['n1'], time },
        () => form,
        () => [],
      );
    for (let time = 1; time <= 10_001; time++) addAt('late', time);
    addAt('never', 7);
    expect([violations.count, violations.located.length]).toEqual([10_002, 10_001]);
    expect(violations.located.slice(-2)).toEqual([
      { members: ['n1'], time: 10_000, form: 'late', witness: witness('late') },
      { members: ['n1'], time: 7, form: 'never', witness: witness('never') },
    ]);
  });
});

describe('groupByForm', () => {
  it('counts and describes each group', () => {
    const groups = groupByForm(
      [4, 30, 6],
      (value) => (value < 10 ? 'late' : 'never'),
      (first, group) => witness(`${first} of ${group.join(', ')}`),
    );
    expect(groups).toEqual([
      { form: 'late', count: 2, witness: witness('4 of 4, 6') },
      { form: 'never', count: 1, witness: witness('30 of 30') },
    ]);
  });
});

describe('mergeForms', () => {
  it('adds up the counts of a form, and keeps its first witness', () => {
    const result = (form: Form, count: number, summary: string) => ({ form, count, witness: witness(summary) });
    expect(mergeForms([result('late', 2, 'a'), result('never', 4, 'b'), result('late', 3, 'c')])).toEqual([
      result('late', 5, 'a'),
      result('never', 4, 'b'),
    ]);
  });
});

describe('with stalls', () => {
  const stalled = (summary: string): Witness => ({ ...witness(summary), stall: 'n1 stalled' });
  const formsOf = (...witnesses: Witness[]) => witnesses.map((each) => ({ form: 'late', count: 1, witness: each }));

  it.each<[Witness[], Witness]>([
    [[stalled('a'), stalled('b')], stalled('a')],
    [[stalled('a'), witness('b'), witness('c')], witness('b')],
    [[witness('a'), stalled('b')], witness('a')],
  ])('the witness is the first violation that none explains, or else the first (case %#)', (all, expected) => {
    const violations = new Violations();
    for (const [time, { summary, stall }] of all.entries())
      violations.addAt(
        'late',
        { members: [], time, stall },
        () => summary,
        () => [],
        time,
      );
    const grouped = groupByForm(
      all,
      () => 'late',
      ({ summary }) => witness(summary),
      ({ stall }) => stall,
    );
    expect(violations.witness).toEqual(expected);
    for (const forms of [violations.forms, grouped, mergeForms(formsOf(...all))])
      expect(forms).toEqual([{ form: 'late', count: all.length, witness: expected }]);
  });

  it('explainedBy marks every form', () => {
    const forms = formsOf(witness('a'), witness('b'));
    expect(explainedBy('n1 stalled', forms)).toEqual(formsOf(stalled('a'), stalled('b')));
    expect(explainedBy(undefined, forms)).toBe(forms);
  });

  const UNKNOWN = { verdict: 'unknown', reason: 'n1 stalled; too late', witness: stalled('a') } as const;

  it.each<[string, Partial<PropertyResult>, Partial<PropertyResult>]>([
    ['no stall', { forms: formsOf(witness('a')) }, {}],
    ['all explained', { forms: formsOf(stalled('a'), stalled('b')) }, UNKNOWN],
    ['one unexplained', { forms: formsOf(stalled('a'), witness('b')) }, { witness: witness('b') }],
    ['no missed bound', { forms: formsOf(stalled('a')), isLate: undefined }, { witness: stalled('a') }],
    ['no form', { forms: [], witness: stalled('a') }, UNKNOWN],
    ['no witness', { witness: undefined }, {}],
    ['another verdict', { forms: formsOf(stalled('a')), verdict: 'not-applicable' }, {}],
  ])('discountStalls, given %s', (_, given, changes) => {
    const property: PropertyResult = {
      name: 'detection',
      verdict: 'invalid',
      reason: 'too late',
      judged: 2,
      violations: 2,
      isLate: true,
      witness: witness('first'),
      ...given,
    };
    expect(discountStalls(property)).toEqual({ ...property, ...changes });
  });
});
