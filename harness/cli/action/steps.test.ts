import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { suiteArgs } from './steps.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-steps-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const SUITE = join(root, 'hearsay.yaml');
writeFileSync(SUITE, 'scenarios: { idle: {} }');

test.each([
  [{ BASELINE: 'abc', TIME_LIMIT: '', FAIL_ON_FLAKY: 'false' }, '--against abc'],
  [{ BASELINE: 'abc', TIME_LIMIT: '30m', FAIL_ON_FLAKY: 'true' }, '--against abc --time-limit 30m --fail-on-flaky'],
  [{ TIME_LIMIT: '30m', FAIL_ON_FLAKY: 'true' }, '--time-limit 30m'],
])('passes the inputs %j to hearsay test', (inputs, flags) => {
  expect(suiteArgs({ SUITE, ...inputs }).slice(2)).toEqual(flags.split(' '));
});
