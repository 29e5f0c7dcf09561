/** `.ci/suite` on a small suite, with a fake measurement of the host's load. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../harness/clusters/common/context.testkit.ts';

const ALONE = "'HEARSAY_CI_ALONE' in process.env";
const USUAL = { name: "'costs $1 (or [more])'", wait: 0.5, isConclusive: ALONE };

const sourceOf = ({ name, wait, isConclusive }: typeof USUAL): string => `
import { watchHostLoad } from ${JSON.stringify(join(ROOT, 'harness/test/e2e/host-load.testkit.ts'))};
describe('a suite', () => {
  test('passes', (context) => watchHostLoad(context, () => 1e6 * performance.now())(false));
  test(${name}, async (context) => {
    const skipIfOverloaded = watchHostLoad(context, () => ${wait} * performance.now());
    await new Promise((resolve) => setTimeout(resolve, 100));
    skipIfOverloaded(!(${isConclusive}));
    expect(${isConclusive}).toBe(true);
  });
});`;

test.each([
  ['passes if it passes alone', {}, { exitCode: 0, passed: 2, repeated: 1, failed: 0 }],
  ['fails if it fails alone', { isConclusive: 'false' }, { exitCode: 1, passed: 1, repeated: 1, failed: 1 }],
  ['fails on an idle host', { wait: 0.01 }, { exitCode: 1, passed: 1, repeated: 0, failed: 1 }],
  ['fails if it is not found again', { name: `String(${ALONE})` }, { exitCode: 1, passed: 1, repeated: 1, failed: 1 }],
])('an inconclusive test %s', async (_, fields, expected) => {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-ci-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  writeFileSync(join(cwd, 'small.test.mjs'), sourceOf({ ...USUAL, ...fields }));
  const vitest = [join(ROOT, 'node_modules/.bin/vitest'), 'run', '--globals'];
  const env = { HEARSAY_CI_RESULTS: cwd };
  const { exitCode, all } = await execa(join(ROOT, '.ci/suite'), vitest, { cwd, env, all: true, reject: false });
  const [passed, repeated, failed] = ['passed', 'repeated', 'failed'].map((name) =>
    existsSync(join(cwd, name)) ? readFileSync(join(cwd, name), 'utf8').split('\n').length - 1 : 0,
  );
  expect({ exitCode, passed, repeated, failed }, all).toEqual(expected);
});
