/** Oversized plans are rejected before they are built. The tests prove this with a heap too small to build them. */
// @module-tag slow
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { callCli } from './call-cli.testkit.ts';
import { errorLine } from './wording.testkit.ts';

const dist = (file: string): URL => new URL(`../../dist/${file}`, import.meta.url);
const root = mkdtempSync(join(tmpdir(), 'hearsay-size-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const withSmallHeap = (...argv: string[]) =>
  execa(process.execPath, ['--max-old-space-size=128', ...argv], { cwd: root, reject: false, timeout: 120_000 });

const PLAN = 'nemesis --plan-only';
const LARGE = `${PLAN} --protocol swim --members 10000`;

test.each([
  [`${PLAN} --loss 0.1 --fault-every 10ms --time 24h`, ['8,208,000', '10,000', '--fault-every']],
  [`${PLAN} --loss 0.1 --kill --fault-every 10s --time 24h`, ['15,120', '10,000']],
  [`${PLAN} --clock-skew 1s --fault-every 10s --time 24h`, ['13,824', '10,000']],
  [`${LARGE} --churn 400/s --time 24h`, ['27,648,000', '10,000', '--churn']],
  [`${LARGE} --partition ring`, ['99,980,000', '5,000,000']],
  [`${LARGE} --partition --fault-every 1s --time 1h`, ['5,000,000']],
  [`${LARGE} --kill --fault-every 1s --time 1h`, ['5,000,000']],
  [`${PLAN} --rate 20/s --time 24h`, ['5,000,000']],
  [`${PLAN} --protocol swim --regions us:999999,eu:999999 --rtt 80ms`, ['1,999,998', '10,000']],
  [`${PLAN} --protocol anti-entropy --scale +994`, ['1,001', '--scale']],
  [`${PLAN} --protocol swim --members 30 --rollout min-ready=1h`, ['24 hours', '--rollout']],
  ['explore --time 1s-24h --rate 1000/s', ['5,000,000']],
  ['capacity --time 24h --rate 20/s', ['5,000,000']],
])('%s', async (call, expected) => {
  const { exitCode, stderr } = await withSmallHeap(fileURLToPath(dist('cli.js')), ...call.split(' '));
  for (const name of expected) expect(stderr).toContain(name);
  expect(errorLine(stderr)).toMatchSnapshot();
  expect([exitCode, stderr.split('\n').length, existsSync(join(root, 'runs'))]).toEqual([64, 1, false]);
});

test('the library rejects with the same message', async () => {
  const program = `import { run } from '${dist('index.js')}';
    await run({ cluster: 'sim', loss: 0.1, faultEvery: '10ms', time: '24h' }).catch((error) => console.log(error.message));`;
  const { stdout } = await withSmallHeap('--input-type=module', '--eval', program);
  expect(stdout).toMatchInlineSnapshot(
    `"the plan would have more than 10,000 faults (given: 8,208,000); raise --fault-every, or lower --time"`,
  );
});

test.each([
  ['tune --kill --members 201 --system', ['201']],
  ['explore --members 4-201 --for 1s --system', ['201']],
  ['explore --time 1s-24h --rate 1000/s --for 1s --system', ['5,000,000']],
  ['capacity --members 201 --validate', ['201', 'members']],
])('rejects %s serf before any member starts', async (call, expected) => {
  const { code, stderr } = await callCli(...call.split(' '), 'serf');
  for (const name of expected) expect(stderr).toContain(name);
  expect(errorLine(stderr)).toMatchSnapshot();
  expect(code).toBe(64);
});

test('a plan with exactly the maximum number of faults is written, and can be read again', async () => {
  const out = join(root, 'max');
  const flags = ['--protocol', 'swim', '--loss', '0.1', '--fault-every', '19ms', '--out', out];
  expect((await callCli(...PLAN.split(' '), ...flags, '--time', '200020ms')).code).toBe(64);
  expect((await callCli(...PLAN.split(' '), ...flags, '--time', '200s')).code).toBe(0);
  const { stdout } = await callCli(...PLAN.split(' '), '--plan', join(out, 'plan.json'));
  expect((JSON.parse(stdout) as Plan).faults).toHaveLength(10_000);
});

test('a plan that could not be read again is not written', async () => {
  const file = join(root, 'redis.conf');
  writeFileSync(file, 'save 1 1\n'.repeat(10_001));
  const { code, stderr } = await callCli(...PLAN.split(' '), '--system', 'redis', '--config', file);
  expect([code, stderr]).toEqual([64, expect.stringContaining('config.lines')]);
});

test('the plans of a series with the longest seed can be read again', async () => {
  const out = join(root, 'series');
  const flags = ['--cluster', 'sim', '--protocol', 'swim', '--time', '1s', '--runs', '2', '--out', out];
  await callCli('nemesis', ...flags, '--seed', 's'.repeat(64));
  expect((await callCli(...PLAN.split(' '), '--plan', join(out, 'run-2', 'plan.json'))).code).toBe(0);
});
