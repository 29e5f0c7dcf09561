import { expect, test } from 'vitest';
import { nameList } from './member-names.ts';

test('collapses three or more consecutive names into a range, and truncates long lists', () => {
  expect(nameList(['n1', 'n2', 'n3', 'n5', 'n6', 'x'])).toBe('n1–n3, n5, n6, x');
  expect(nameList(['n9', 'n10', 'n11', 'm12'])).toBe('n9–n11, m12');
  const odd = Array.from({ length: 20 }, (_, index) => `n${index * 2}`);
  expect(nameList(odd, 3)).toMatch(/^n0, n2, n4 \D+20\D*$/);
  expect(nameList(odd, 3)).toMatchInlineSnapshot(`"n0, n2, n4 and others (20 in all)"`);
});
