/** What `test --against` makes of a violation, by how often each build has it. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { lastLine } from '../../cli/wording.testkit.ts';
import { enterChange, hearsay, jsonIn } from './projects.testkit.ts';

const SCENARIOS = 'scenarios: { only: { time: 1s } }\n';
const ACCEPTING = `acceptOldFailures: true\n${SCENARIOS}`;
/** With seed 1, only the sixth of the first 30 runs has the bug. */
const RARE = 0.08;
const GATE = ['test', '--against', 'HEAD', '--seed', '1'];
const SIX_RUNS = [...GATE, '--runs', '6', '--max-runs', '7'];

const failuresIn = (out: string) => jsonIn(`${out}/suite.json`).scenarios[0].failures;

test('a flaky violation passes, and is reported with its run and a command that takes more runs', async () => {
  enterChange(ACCEPTING, 0, RARE);
  const { code, stdout, stderr } = await hearsay(...SIX_RUNS, '--time-limit', '10m', '--out', 'out');
  expect([code, lastLine(stdout)]).toEqual([0, expect.stringContaining('1 flaky failure (only)')]);
  expect(failuresIn('out')).toMatchObject([
    { status: 'flaky', run: 6, before: { count: 0, runs: 7 }, after: { count: 1, runs: 7 } },
  ]);
  expect(stderr).toMatch(/^ *\d+:\d\d {2}only: .*duplicated.* in run 6$/m);
  expect(existsSync(stdout.match(/out\/only\/after\/run-0*6\/report\.html/)?.[0] ?? '')).toBe(true);
  expect(stdout.replace(/ \\\n +/g, ' ')).toMatch(
    /go on .* test only --against HEAD --runs 21 --time-limit 30m --seed 1\n/,
  );
  const pageOf = (run: number): string => readFileSync(`out/only/after/run-${run}/report.html`, 'utf8');
  expect(pageOf(6)).toMatch(/INVALID.*scenario only, after, run 6 .*for this run alone/s);
  const [, command = ''] = /<pre><code>.* (check \S+ --write)<\/code>/.exec(pageOf(2)) ?? [];
  expect([pageOf(2).length < 5000, existsSync('out/only/after/run-2/report.json')]).toEqual([true, false]);
  expect((await hearsay(...command.split(' '))).code).toBe(0);
  expect([pageOf(2).includes('id="latency"'), existsSync('out/only/after/run-2/report.json')]).toEqual([true, true]);
  const checked = await hearsay('check', 'out/only/after');
  expect([checked.code, lastLine(checked.stdout)]).toEqual([0, expect.stringContaining('1 flaky failure')]);
});

test.each([
  ['with --fail-on-flaky', ACCEPTING, ['--fail-on-flaky']],
  ['without acceptOldFailures', SCENARIOS, []],
])('a flaky violation fails %s', async (_, text, flags) => {
  enterChange(text, 0, RARE);
  const { code, stdout } = await hearsay(...SIX_RUNS, ...flags, '--out', 'out');
  expect([code, lastLine(stdout)]).toEqual([1, expect.stringContaining('duplicated')]);
  expect(stdout.includes('--fail-on-flaky')).toBe(flags.length > 0);
  expect((await hearsay('check', 'out/only/after')).code).toBe(1);
});

test('a violation of both builds is a known defect, also with --fail-on-flaky', async () => {
  enterChange(ACCEPTING, 1, 1);
  const { code, stdout } = await hearsay(...GATE, '--time-limit', '10m', '--fail-on-flaky', '--out', 'out');
  expect([code, lastLine(stdout)]).toEqual([0, expect.stringContaining('1 known defect')]);
  expect(failuresIn('out')).toMatchObject([{ status: 'known', violation: { property: 'delivery' } }]);
  const filesNamed = (name: string) =>
    readdirSync('out/only/after', { recursive: true }).filter((path) => `${path}`.endsWith(name));
  expect(filesNamed('history.jsonl').length).toBeGreaterThan(1);
  expect([filesNamed('report.json'), filesNamed('play.html')]).toEqual([[expect.stringMatching(/^run-0*1\//)], []]);
});

test('a violation that recurs in the new build alone fails', async () => {
  enterChange(ACCEPTING, 0, 1);
  expect((await hearsay(...GATE, '--time-limit', '10m', '--allow-regression', '--out', 'out')).code).toBe(1);
  expect(failuresIn('out')).toMatchObject([
    { status: 'regression', before: { count: 0, runs: 4 }, after: { count: 4, runs: 4 } },
  ]);
  expect((await hearsay('check', 'out/only/after')).code).toBe(1);
});

test('check --write and --combine read the stored decision', async () => {
  enterChange(SCENARIOS, 0, 0);
  const gate = [...GATE, '--runs', '4'];
  const combine = async () => {
    const { code, stdout } = await hearsay(...gate, '--combine', 'out', '--json');
    return { code, ...JSON.parse(stdout).scenarios[0] };
  };
  expect((await hearsay(...gate, '--out', 'out')).code).toBe(0);
  expect(await combine()).toMatchObject({ code: 0, primary: jsonIn('out/suite.json').scenarios[0].primary });

  // No decision from these runs would have this figure.
  const [dir, path] = ['out/only/comparison', 'out/only/comparison/decision.json'];
  const stored = jsonIn(path);
  stored.comparison.primary[0].before = 12_345;
  writeFileSync(path, JSON.stringify(stored));
  expect(await combine()).toMatchObject({ code: 0, primary: [{ before: 12_345 }] });
  stored.comparison.missing = 'a stored doubt';
  writeFileSync(path, JSON.stringify(stored));
  await hearsay('check', '--write', dir);
  expect(readFileSync(`${dir}/summary.md`, 'utf8')).toContain('a stored doubt');

  writeFileSync(path, '{');
  expect(await combine()).toMatchObject({ code: 2, reason: expect.stringContaining('incomplete result') });
  expect(await hearsay('check', '--write', dir)).toMatchObject({
    code: 64,
    stderr: expect.stringMatching(/^.*corrupt.*\n$/),
  });
});
