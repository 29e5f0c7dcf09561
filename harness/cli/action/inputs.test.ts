import { expect, test } from 'vitest';
import { cacheKey, splitArgs } from './inputs.ts';

test.each([
  [`--program "./a 'b'" --seed=''`, ['--program', "./a 'b'", '--seed=']],
  ['--kill\r\n  one \\\n --seed a\\ b\n', ['--kill', 'one', '--seed', 'a b']],
  [`$HOME * a;b c.yaml#key '' '\\'`, ['$HOME', '*', 'a;b', 'c.yaml#key', '', '\\']],
])('splits the args %j without expanding anything', (text, words) => {
  expect(splitArgs(text)).toEqual(words);
});

test('a label reuses only the runs of the same gate, commit and baseline', () => {
  const names = 'GITHUB_SHA GITHUB_WORKFLOW_REF GITHUB_JOB MATRIX NAME ARGS BUILD SLO RUNS BASELINE'.split(' ');
  const keys = [cacheKey({}, ['a']), cacheKey({}, ['b']), ...names.map((name) => cacheKey({ [name]: 'x' }, ['a']))];
  expect(new Set(keys).size).toBe(keys.length);
  expect(cacheKey({ ALLOW_REGRESSION: 'true', GITHUB_RUN_ID: '2' }, ['a'])).toBe(keys[0]);
});
