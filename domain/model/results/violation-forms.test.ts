import { expect, it } from 'vitest';
import { code, expectGenerated, table } from '../../../harness/test/manual/generated.testkit.ts';
import { checkedProperties } from '../../../workloads/registry.ts';
import { definitionOf } from '../properties/catalogue.ts';
import { parseExpectations } from './violation-forms.ts';

it('the manual lists every property and form', async () => {
  const rows = checkedProperties.map((name) => {
    const { doc, forms } = definitionOf(name);
    return [code(name), doc, Object.keys(forms).map(code).join(', ')];
  });
  await expectGenerated('docs/reference/properties.md', { properties: table(['property', 'meaning', 'forms'], rows) });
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
