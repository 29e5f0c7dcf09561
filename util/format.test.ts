import { expect, test } from 'vitest';
import { formatChange, formatDuration, formatNumber, percent, plural, seconds } from './format.ts';

test('formats numbers, percentages, durations and plurals', () => {
  expect(formatNumber(1234567)).toBe('1,234,567');
  expect(formatNumber(12.345)).toBe('12.3');
  expect(formatNumber(0.012345)).toBe('0.0123');
  expect(percent(0.1)).toBe('10 %');
  expect(percent(0.1234)).toBe('12.3 %');
  expect(percent(0.9996)).toBe('99.96 %');
  expect(percent(1)).toBe('100 %');
  expect([0.1234, -0.05, 0, -0].map(formatChange)).toEqual(['+12.3 %', '-5 %', '0 %', '0 %']);
  expect([0.5, 340, 1344, 85_230].map(formatDuration)).toEqual(['0.5 ms', '340 ms', '1.34 s', '85.2 s']);
  expect(plural(1, 'member')).toBe('1 member');
  expect(plural(1234, 'write')).toBe('1,234 writes');
  expect(seconds(8.12e9)).toBe('8.1 s');
  expect(seconds(Number.POSITIVE_INFINITY)).toMatchInlineSnapshot(`"the end"`);
});
