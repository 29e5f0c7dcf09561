import { expect, it } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { thrownBy } from '../../../cli/wording.testkit.ts';
import { FILE_LIMITS } from './limits.ts';
import { parseSuite } from './read-suite.ts';

const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');
const scenarios = (count: number, value = ''): string => `scenarios:\n${lines(count, (n) => `  s${n}: ${value}`)}`;
const slos = (count: number): string => lines(count, (n) => `  p${n}/convergence_ms.max: "< 1s"`);
const expectations = (count: number): string => lines(count, (n) => `  p${n}/ghosts: known`);
const parse = (text: string) => parseSuite(text, 'hearsay.yaml');

it('reads the most scenarios that are allowed, with shared SLOs', () => {
  expect(parse(`slo:\n${slos(50)}${scenarios(FILE_LIMITS.scenarios)}`).scenarios).toHaveLength(FILE_LIMITS.scenarios);
});

it.each([
  ['one scenario too many', scenarios(FILE_LIMITS.scenarios + 1), FILE_LIMITS.scenarios],
  ['10,000 scenarios', scenarios(10_000), FILE_LIMITS.scenarios],
  ['inherited SLOs', `slo:\n${slos(201)}${scenarios(100)}`, FILE_LIMITS.totalSlos],
  ['an SLO file in each scenario', scenarios(100, '{ slo: slo.yaml }'), FILE_LIMITS.totalSlos],
  [
    'aliased expectations',
    `x-a: &a\n${expectations(201)}${scenarios(100, '{ expect: *a }')}`,
    FILE_LIMITS.totalExpectations,
  ],
  [
    'inherited settings',
    `set:\n${lines(500, (n) => `  a.b${n}: 1`)}${scenarios(200)}`,
    FILE_LIMITS.totalOptionCharacters,
  ],
  ['a long option', `kill: a${' '.repeat(100_000)}b\n${scenarios(1)}`, FILE_LIMITS.valueCharacters],
  [
    'a long threshold',
    `slo: { merge_ms.max: "< 1s${' '.repeat(5000)}" }\n${scenarios(1)}`,
    FILE_LIMITS.valueCharacters,
  ],
  ['a long aliased text', `x-a: &a ${'a'.repeat(100_000)}\n${scenarios(30, '{ expect: { ghosts: *a } }')}`, 2_000_000],
])('refuses %s in one line that states the limit', (_, text, limit) => {
  enterProject({ 'slo.yaml': slos(201) });
  expect(thrownBy(() => parse(text))).toMatch(new RegExp(`^UserError: hearsay\\.yaml:\\d+: .* than ${limit} .*$`));
});
