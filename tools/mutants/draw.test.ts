import { expect, test } from 'vitest';
import { mutate, mutationsOf } from './draw.ts';

test('a mutant changes one operator of the code, and nothing in types, comments or messages', () => {
  const rest = ' // a < b\nthrow new Error(a + b); const all: Set<string> = `$' + '{a + 1}`;';
  const text = `if (!a && Math.min(b, 1) < 2) c();${rest}`;
  expect(mutationsOf(text).map((mutation) => mutate(text, mutation))).toEqual(
    [
      'if (!a || Math.min(b, 1) < 2) c();',
      'if (a && Math.min(b, 1) < 2) c();',
      'if (!a && Math.min(b, 1) >= 2) c();',
      'if (!a && Math.max(b, 1) < 2) c();',
    ].map((line) => line + rest),
  );
});
