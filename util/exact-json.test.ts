import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseExact, stringifyExact, withPlainNumbers } from './exact-json.ts';

const number = fc.oneof(
  fc.bigInt().map(String),
  fc.stringMatching(/^-?(0|[1-9]\d{0,20})(\.\d{1,20})?([eE][+-]?\d{1,3})?$/),
);
const text = fc
  .array(fc.constantFrom('"', '\\', '\ufdd0', '1.0', '9007199254740993', 'e', '\n'))
  .map((parts) => JSON.stringify(parts.join('')));

it('writes numbers and strings as they were read', async () => {
  const property = fc.property(text, fc.array(fc.oneof(number, text)), (key, items) => {
    const json = `{${key}:[${items.join(',')}]}`;
    expect(stringifyExact(parseExact(json))).toBe(json);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('reads ordinary values as JSON.parse does, and rejects what it rejects', () => {
  expect(parseExact('[1.5, -3, 9007199254740991, "1.0", true]')).toEqual([1.5, -3, 2 ** 53 - 1, '1.0', true]);
  expect(() => parseExact('[01.0]')).toThrow(SyntaxError);
});

it('converts to values that keep large integers apart', () => {
  const parsed = parseExact('{"a": [1.0, 1e2, 9007199254740992, 9007199254740993]}');
  expect(withPlainNumbers(parsed, String)).toEqual({ a: [1, 100, '9007199254740992', '9007199254740993'] });
});
