// @module-tag slow
import { appendFileSync, cpSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { commit, enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';

const SWIM = 'protocol: swim\ncluster: sim\nmembers: 4\nruns: 1\n';
const STEADY = `${SWIM}scenarios: { a: { time: 2s }, b: { time: 3s } }\n`;
const CRASH = `${SWIM}seed: 1\nscenarios: { a: { time: 2s }, b: { kill: one } }\n`;

async function runApart(text: string): Promise<void> {
  commit(enterProject({ 'hearsay.yaml': text, '.gitignore': 'parts\nruns\n' }));
  for (const name of (await callCli('test', '--list')).stdout.trim().split('\n'))
    await callCli('test', name, '--out', `parts/${name}`);
}
const combine = (...flags: string[]) => callCli('test', '--combine', 'parts', '--json', ...flags);

test.each([
  ['an SLO that is due in one scenario', `${CRASH}slo: { detection_ms.max: "< 9s" }`, 0],
  ['a missed SLO', `${CRASH}slo: { detection_ms.max: "< 1ms" }`, 3],
  ['an SLO that is due nowhere', `${STEADY}slo: { refutation_ms.max: "< 9s" }`, 2],
  ['a violation', CRASH.replace('swim', 'textbook/swim').replace('kill: one', 'partition: true'), 1],
])('%s has the exit code of the single command', async (_, text, code) => {
  await runApart(text);
  expect([(await combine()).code, (await callCli('test')).code]).toEqual([code, code]);
});

test.each<[string, () => unknown, ...string[]]>([
  ['no result', () => rmSync('parts/b', { recursive: true })],
  ['incomplete result', () => rmSync('parts/b/b/summary.json')],
  ['two results', () => cpSync('parts/b', 'parts/again', { recursive: true })],
  ['another commit', () => commit('.')],
  ['another file', () => appendFileSync('hearsay.yaml', 'loss: 1%\n')],
  ['another --against', () => undefined, '--against', 'HEAD'],
  ['another --runs', () => undefined, '--runs', '5'],
])('a scenario does not pass with %s', async (reason, change, ...flags) => {
  await runApart(STEADY);
  expect((await combine()).code).toBe(0);
  change();
  const { code, stdout } = await combine(...flags);
  expect([code, JSON.parse(stdout).scenarios[1].reason]).toEqual([2, expect.stringContaining(reason)]);
});

test('bad input gets one line', async () => {
  await runApart(STEADY);
  const refusal = (text: string) => ({ code: 64, stderr: expect.stringMatching(`^.*${text}.*\n$`) });
  expect(await callCli('test', '--combine', 'none')).toMatchObject(refusal('needs a directory'));
  expect(await combine('--list')).toMatchObject(refusal('cannot be used with'));
  writeFileSync('parts/a/suite.json', '{"scenarios": [');
  expect(await combine()).toMatchObject(refusal('corrupt'));
});
