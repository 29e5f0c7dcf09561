import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { lastLine } from '../../cli/wording.testkit.ts';
import { jsonIn, runNumbersIn } from './projects.testkit.ts';

const SWIM = 'protocol: swim\ncluster: sim\nmembers: 3\n';
const STEADY = 'scenarios: { only: { time: 2s } }\n';

function testWith(text: string, ...flags: string[]) {
  enterProject({ 'hearsay.yaml': text });
  return callCli('test', '--seed', '1', '--out', 'out', ...flags);
}

const withSlo = (percent: number): string => `scenarios:
  only:
    steps: [{ repeat: 3, steps: [{ partition: n1, for: 1s }, check] }]
    slo: { convergence_ms: "< 9s in ${percent}% of recoveries" }
`;

test.each<[string, string[], RegExp]>([
  [`${SWIM}timeLimit: soon\n${STEADY}`, [], /hearsay\.yaml:4: .*timeLimit.*soon/],
  [`${SWIM}timeLimit: 10\n${STEADY}`, [], /hearsay\.yaml:4: .*timeLimit/],
  [`${SWIM}scenarios: { only: { timeLimit: 10m } }\n`, [], /timeLimit/],
  [SWIM + STEADY, ['--time-limit', '0s'], /--time-limit.*0s/],
  [SWIM + STEADY, ['--time-limit', '1m', '--time-limit', '2m'], /--time-limit/],
  [SWIM + STEADY, ['--fail-on-flaky'], /--fail-on-flaky has no effect without --against/],
  [`${SWIM}timeLimit: 10m\nsloBudget: 5m\n${STEADY}`, [], /sloBudget has no effect beside timeLimit/],
  [`${SWIM}timeLimit: 10m\nscenarios: { only: { sloBudget: 5m } }\n`, [], /sloBudget has no effect beside timeLimit/],
  [`${SWIM}sloConfidence: 95%\n${STEADY}`, [], /sloConfidence/],
  [
    'protocol: swim\ncluster: local\ntimeLimit: 10m\nscenarios: { only: { time: 4m } }\n',
    ['--time-limit', '1m'],
    /one run of each scenario takes at least .* allow [56]m or more/,
  ],
])('a mistake is one line, and nothing runs (%#)', async (text, flags, message) => {
  const { code, stderr } = await testWith(text, ...flags);
  expect(stderr.trimEnd().split('\n')).toEqual([expect.stringMatching(message)]);
  expect([code, existsSync('out')]).toEqual([64, false]);
});

test('a clear result ends the test once its scenario has four runs', async () => {
  expect((await testWith(`${SWIM}timeLimit: 10m\n${STEADY}`)).code).toBe(0);
  expect([runNumbersIn('out/only'), jsonIn('out/suite.json').timeLimitMs]).toEqual([[1, 2, 3, 4], 600_000]);
});

test('within a time limit the observed fraction meets an SLO, unless the file asks for confidence', async () => {
  const sloWith = async (keys: string) => {
    const { code } = await testWith(`${SWIM}timeLimit: 10m\n${keys}${withSlo(90)}`, '--runs', '8');
    const [{ status, recoveries }] = jsonIn('out/suite.json').scenarios[0].slos;
    return [code, status, recoveries.met, (await callCli('check', 'out/only')).code];
  };
  expect(await sloWith('')).toEqual([0, 'met', 24, 0]);
  expect(await sloWith('sloConfidence: true\n')).toEqual([2, 'unknown', 24, 2]);
});

test('a limit that ends first gives exit code 2, and a longer one to try', async () => {
  const { code, stdout } = await testWith(`${SWIM}sloConfidence: true\n${withSlo(99.5)}`, '--time-limit', '2s');
  expect([code, lastLine(stdout)]).toEqual([2, expect.stringMatching(/try --time-limit \d+[sm]/)]);
});

test('so does a limit within which no run ends', async () => {
  const { code, stdout } = await testWith(`${SWIM}timeLimit: 1s\nscenarios: { only: { members: 30, time: 1h } }\n`);
  expect([code, lastLine(stdout)]).toEqual([2, expect.stringMatching(/try --time-limit \d+[sm]/)]);
  expect(runNumbersIn('out/only')).toEqual([]);
});
