import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { UserError } from './errors.ts';
import { parseBandwidth, parseDuration, parseFraction, parseInteger, parseNumber, parseRate } from './units.ts';
import { userErrorMessage } from './user-error.testkit.ts';

test('parses durations in every unit', () => {
  const cases: [string, number][] = [
    ['500ms', 500],
    ['30s', 30_000],
    ['1.5s', 1500],
    ['2m', 120_000],
    ['2min', 120_000],
    ['1h', 3_600_000],
    ['250us', 0.25],
    [' 7 ms', 7],
    ['0', 0],
    ['1m30s', 90_000],
    ['1h 2min 3.5s', 3_723_500],
    ['1s500ms', 1500],
  ];
  for (const [text, ms] of cases) expect(parseDuration(text, '--time')).toBe(ms);
  expect(parseDuration('-2s', '--skew', { signed: true })).toBe(-2000);
  expect(parseDuration('-1m30s', '--skew', { signed: true })).toBe(-90_000);
});

test.each(['1m30', '30s1m', '1s1s', '1m-30s', '1m30x'])('%s is not a duration', (text) => {
  userErrorMessage(() => parseDuration(text, '--time'), '--time', text);
});

test('parses fractions, rates, bandwidths and numbers', () => {
  expect(parseFraction('10%', '--loss')).toBe(0.1);
  expect(parseFraction('0.1', '--loss')).toBe(0.1);
  expect(parseFraction('100%', '--loss')).toBe(1);
  expect(parseRate('10/s', '--rate')).toBe(10);
  expect(parseRate('100', '--rate')).toBe(100);
  expect(parseRate('6/min', '--rate')).toBe(0.1);
  expect(parseRate('36/h', '--rate')).toBe(0.01);
  expect(parseBandwidth('1mbit', '--bandwidth')).toBe(1e6);
  expect(parseBandwidth('64kbit', '--bandwidth')).toBe(64_000);
  expect(parseBandwidth('1mbps', '--bandwidth')).toBe(8e6);
  expect(parseInteger('12', '--members', 2, 100)).toBe(12);
  expect(parseNumber('-0.5', '--x', -1, 1)).toBe(-0.5);
});

const PARSERS: readonly [string, (text: string) => number][] = [
  ['duration', (text) => parseDuration(text, 'x')],
  ['share', (text) => parseFraction(text, 'x')],
  ['rate', (text) => parseRate(text, 'x')],
  ['bandwidth', (text) => parseBandwidth(text, 'x')],
  ['integer', (text) => parseInteger(text, 'x', 0, 10)],
  ['number', (text) => parseNumber(text, 'x', 0, 10)],
];

test.each(PARSERS)('%s: any invalid text throws a one-line UserError', async (_name, parse) => {
  for (const text of ['', ' ', 'NaN', 'Infinity', '1e3', '0x10', '1,5', '5 parsecs', '--1', '1_000', '１']) {
    expect(() => parse(text), text).toThrow(UserError);
  }
  await fc.assert(
    fc.property(fc.string(), (text) => {
      try {
        expect(Number.isFinite(parse(text))).toBe(true);
      } catch (error) {
        expect(error).toBeInstanceOf(UserError);
        expect((error as UserError).message).not.toMatch(/[\n\r]/);
      }
    }),
  );
});

test('rejects a number without a unit, and suggests the corrected flag', () => {
  const time = () => parseDuration('20', '--time', { suggestedUnit: 's' });
  expect(userErrorMessage(time, '--time 20s')).toMatchInlineSnapshot(
    `"--time has no unit (given: 20); write --time 20s"`,
  );
  expect(userErrorMessage(() => parseDuration('5', 'the jitter of --delay'), '5ms')).toMatchInlineSnapshot(
    `"the jitter of --delay has no unit (given: 5); write 5ms"`,
  );
  userErrorMessage(() => parseRate('6', '--churn', { suggestedUnit: '/min' }), '--churn 6/min');
});

test('an error for a value out of range names the range', () => {
  expect(userErrorMessage(() => parseFraction('1.5', '--loss'), '--loss', '1.5', '10%')).toMatchInlineSnapshot(
    `"--loss is not a rate in (0, 1] or a percentage (given: 1.5); write it as 0.1 or 10%"`,
  );
  expect(userErrorMessage(() => parseFraction('0', '--loss'), '--loss')).toMatchInlineSnapshot(
    `"--loss is not a rate in (0, 1] or a percentage (given: 0); write it as 0.1 or 10%"`,
  );
  expect(userErrorMessage(() => parseDuration('25h', '--time'), '25h', '0ms', '24h')).toMatchInlineSnapshot(
    `"--time is out of range (given: 25h); use a duration from 0ms to 24h"`,
  );
  expect(userErrorMessage(() => parseInteger('11', '--n', 1, 10), '--n', '10')).toMatchInlineSnapshot(
    `"--n is not an integer from 1 to 10 (given: 11); use a value such as 3"`,
  );
  expect(() => parseRate('0', '--rate')).toThrow('--rate');
});
