import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { checkers } from '../../../workloads/registry.ts';
import { parseExpectations, VIOLATION_FORMS } from './violation-forms.ts';

it('has forms for every property that can be violated', () => {
  const properties = checkers.flatMap((checker) => checker.properties.map(({ name }) => name));
  expect([...Object.keys(VIOLATION_FORMS), 'preload', 'fault-effect']).toEqual(properties);
});

it('the manual lists every form', async () => {
  const path = fileURLToPath(new URL('../../../docs/reference/configuration.md', import.meta.url));
  const rows = Object.entries(VIOLATION_FORMS).flatMap(([property, forms]) =>
    Object.entries(forms).map(
      ([form, doc], index) => `| ${index === 0 ? `\`${property}\`` : ''} | \`${form}\` | ${doc} |`,
    ),
  );
  const table = ['| property | form | meaning |', '|---|---|---|', ...rows].join('\n');
  const [before, , after] = readFileSync(path, 'utf8').split(/(?<=<!-- forms: .* -->)|(?=<!-- end of forms)/);
  await expect(`${before}\n\n${table}\n\n${after}`).toMatchFileSnapshot(path);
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
