/** The runs and plans that earlier releases stored keep their meaning. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { HISTORY_VERSIONS } from '../../model/history.ts';
import { createVerdictSchema } from '../../model/results/verdict-schema.ts';
import { EXIT } from '../../model/verdict.ts';
import { enterCopyOf, fixtureJson, fixtureLines, fixturePath, fixtures, fixtureText } from './fixtures.testkit.ts';

const RUNS = fixtures(/^\w+\/(run-\w+|(several|gate\/before)\/run-1)$/);
/** The simulator has changed since the earliest releases, so their plans have the hashes that a later one gave. */
const REPLAYS = Object.fromEntries(
  fixtures(/replays\.txt$/)
    .flatMap(fixtureLines)
    .map((line) => line.split(' ')),
);
const headerOf = (run: string) => JSON.parse(fixtureLines(`${run}/history.jsonl`)[0] ?? '');

test('there is a run for each version of the history', () => {
  expect(new Set(RUNS.map((run) => headerOf(run).version))).toEqual(new Set(HISTORY_VERSIONS));
});

test.each(RUNS)('%s gets the same verdicts, and its report and JUnit file are regenerated', async (run) => {
  const stored = createVerdictSchema(z).parse(fixtureJson(`${run}/verdict.json`));
  enterCopyOf(run);
  const { code, stdout, stderr } = await callCli('check', '--write', 'stored', '--json');
  expect(stderr).not.toContain('hearsay: ');
  const current = createVerdictSchema(z).parse(JSON.parse(stdout));
  const verdictsOf = ({ properties }: typeof current) =>
    properties.map(({ name, channel, verdict }) => `${name} ${channel}: ${verdict}`);
  // A later release may check what an earlier one could not.
  const isKept = (was: string): boolean =>
    [was, was.replace(/not-applicable$/, 'valid')].some((now) => verdictsOf(current).includes(now));
  expect(verdictsOf(stored).filter((was) => !isKept(was))).toEqual([]);
  expect([code, current.historyHash]).toEqual([stored.exitCode, stored.historyHash]);
  // A measured value changes if the definition of its metric is corrected.
  expect(current.slos).toMatchObject(stored.slos.map((slo) => ({ ...slo, measured: expect.any(Number) })));
  const cases = (xml: string) => xml.match(/<test(suite|case) [^>]*?(?=( tests="[^>]*)?>)/g);
  const junit = readFileSync('stored/junit.xml', 'utf8');
  expect(cases(junit)).toEqual(expect.arrayContaining(cases(fixtureText(`${run}/junit.xml`)) ?? ['none']));
});

test.each(RUNS.filter((run) => headerOf(run).cluster === 'sim'))(
  'the plan of %s gives the same history',
  async (run) => {
    enterProject({});
    const { stdout } = await callCli(
      'nemesis',
      '--plan',
      fixturePath(`${run}/plan.json`),
      '--cluster',
      'sim',
      '--json',
      '--out',
      'replay',
    );
    // A run with regions also counts its traffic by pair, which must be its only difference.
    const withoutPairs = readFileSync('replay/history.jsonl', 'utf8').replace(/^.*\n|,"sentTo":\{.*?\}\}/g, '');
    const hash = run.endsWith('run-regions')
      ? createHash('sha256').update(withoutPairs).digest('hex')
      : JSON.parse(stdout).historyHash;
    expect(hash).toBe(REPLAYS[run] ?? fixtureJson(`${run}/verdict.json`).historyHash);
  },
);

test('check names a stored report only once it has the current metrics', async () => {
  enterCopyOf('f8a873a/run-sim');
  writeFileSync('stored/report.html', '');
  expect((await callCli('check', 'stored')).stdout).not.toContain('report.html');
  await callCli('check', '--write', 'stored');
  expect((await callCli('check', 'stored')).stdout).toContain('report.html');
});

test('a regenerated report has --program in place of --node', async () => {
  enterCopyOf('f8a873a/run-node');
  const repeatCommand = 'hearsay nemesis --plan old/plan.json --cluster local --node ./mine';
  writeFileSync('stored/report.json', JSON.stringify({ repeatCommand }));
  await callCli('check', '--write', 'stored');
  expect(JSON.parse(readFileSync('stored/report.json', 'utf8')).repeatCommand).toContain(' --program ./mine');
});

test.each(fixtures(/\/plans\/.+/))('%s is read without a change', async (plan) => {
  const adapter = fixturePath(plan.replace(/plans\/(.*)\.json/, 'own/$1.mjs'));
  const system = existsSync(adapter) ? ['--system', adapter] : [];
  const { code, stdout, stderr } = await callCli('nemesis', '--plan', fixturePath(plan), ...system, '--plan-only');
  expect(code, stderr).toBe(EXIT.ok);
  expect(JSON.parse(stdout)).toEqual(fixtureJson(plan));
});

test.each(fixtures(/found\/refutation-1\.plan\.json$/))('%s still violates its property', async (plan) => {
  const { code, stdout } = await callCli('replay', fixturePath(plan), '--cluster', 'sim');
  expect([code, stdout]).toEqual([EXIT.invalid, expect.stringMatching(/violated: [\w, ]*refutation/)]);
});
