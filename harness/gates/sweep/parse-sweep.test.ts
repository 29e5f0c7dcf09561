import { expect, it } from 'vitest';
import { parseSweep } from './parse-sweep.ts';

const setting = (text: string, key = 'probeIntervalMs') => ({ protocol: 'swim', key, text });
const valuesOf = (text: string): readonly string[] | undefined => parseSweep([setting(text)])?.values;

it('parses lists and ranges, and ignores single values', () => {
  expect(valuesOf('500')).toBeUndefined();
  expect(valuesOf('200, 500,500')).toEqual(['200', '500']);
  expect(valuesOf('1..4')).toEqual(['1', '2', '3', '4']);
  expect(valuesOf('100..1000')).toEqual(['100', '200', '300', '400', '500', '600', '700', '800', '900', '1000']);
  expect(valuesOf('0.1..1')).toHaveLength(10);
});

it('keeps the other settings for each value', () => {
  const sweep = parseSweep([setting('3', 'suspicionMultiplier'), setting('1,2')]);
  expect(sweep?.at('2').map(({ text }) => text)).toEqual(['3', '2']);
});

it('rejects a descending range, an empty value and a second swept setting', () => {
  expect(() => valuesOf('5..1')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: --set has a range that is not ascending (given: 5..1); put the smaller number first: 1..10]`,
  );
  expect(() => valuesOf('1,,2')).toThrowErrorMatchingInlineSnapshot(
    `[UserError: --set has an empty value (given: 1,,2); use a list or a range, such as 1,2,5 or 1..10]`,
  );
  expect(() => parseSweep([setting('1,2'), setting('3,4', 'indirectProbes')])).toThrowErrorMatchingInlineSnapshot(
    `[UserError: only one --set may have several values (given: swim.indirectProbes=3,4); give the others one value]`,
  );
});
