import { expect, it } from 'vitest';
import { checkers } from '../../../workloads/registry.ts';
import { code, expectGenerated, list } from '../../test/manual/generated.testkit.ts';
import { parseExpectations, VIOLATION_FORMS } from './violation-forms.ts';

it('has forms for every property that can be violated', () => {
  const properties = checkers.flatMap((checker) => checker.properties.map(({ name }) => name));
  expect([...Object.keys(VIOLATION_FORMS), 'preload', 'fault-effect']).toEqual(properties);
});

it('the manual lists every property and form', async () => {
  const formsOf = new Map(Object.entries(VIOLATION_FORMS));
  const items = checkers
    .flatMap((checker) => checker.properties)
    .map(({ name, doc }) => {
      const forms = Object.entries(formsOf.get(name) ?? {}).map(([form, meaning]) => `${code(form)}: ${meaning}`);
      return `${list([`**${code(name)}**: ${doc}`])}\n${list(forms, '  ')}`.trim();
    });
  await expectGenerated('docs/reference/properties.md', { properties: items.join('\n') });
});

it.each([
  ['ghosts', 'why', ['old-address']],
  ['textbook/swim/ghosts', { reason: 'why\n' }, ['old-address']],
  ['detection', ['why', { form: 'late', reason: 'why' }], ['never', 'late']],
])('parses %s: %j', (property, value, forms) => {
  expect(parseExpectations(property, value)).toEqual(forms.map((form) => ({ property, form, reason: 'why' })));
});

it.each([
  ['ghost', 'why', 'ghosts'],
  ['fault-effect', 'why', 'fault-effect'],
  ['constructor', 'why', 'constructor'],
  ['ghosts', true, 'reason'],
  ['ghosts', null, 'reason'],
  ['ghosts', ' ', 'reason'],
  ['ghosts', [], 'reason'],
  ['ghosts', 'removed-member', 'form: removed-member'],
  ['ghosts', { 'removed-member': 'why' }, 'form: removed-member'],
  ['ghosts', { form: 'unclassified', reason: 'why' }, 'old-address'],
  ['ghosts', { from: 'old-address', reason: 'why' }, 'from'],
  ['ghosts', ['one', 'two'], 'old-address'],
])('rejects %s: %j, and names %s', (property, value, named) => {
  expect(() => parseExpectations(property, value)).toThrow(named);
});
