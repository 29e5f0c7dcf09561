/** The runs and plans that earlier releases stored keep their meaning. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { verdictSchema } from '../../../domain/model/results/verdict-schema.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { READABLE_HISTORY_VERSIONS } from '../../migrations/history.ts';
import { migratePlanFields } from '../../migrations/plan.ts';
import { migrateVerdict } from '../../migrations/verdict.ts';
import { enterCopyOf, fixtureJson, fixtureLines, fixturePath, fixtures, fixtureText } from './fixtures.testkit.ts';

const RUNS = fixtures(/^\w+\/(run-\w+|(several|gate\/before)\/run-1)$/);
const headerOf = (run: string) => JSON.parse(fixtureLines(`${run}/history.jsonl`)[0] ?? '');

test('there is a run for each version of the history', () => {
  expect(new Set(RUNS.map((run) => headerOf(run).version))).toEqual(new Set(READABLE_HISTORY_VERSIONS));
});

test.each(RUNS)('%s gets the same verdicts, and its report and JUnit file are regenerated', async (run) => {
  const stored = verdictSchema.parse(migrateVerdict(fixtureJson(`${run}/verdict.json`)));
  enterCopyOf(run);
  const { code, stdout, stderr } = await callCli('check', '--write', 'stored', '--json');
  expect(stderr).not.toContain('hearsay: ');
  const current = verdictSchema.parse(JSON.parse(stdout));
  const verdictsOf = ({ properties }: typeof current) =>
    properties.map(({ name, channel, verdict }) => `${name} ${channel}: ${verdict}`);
  // A later release may check what an earlier one could not.
  const isKept = (was: string): boolean =>
    [was, was.replace(/not-applicable$/, 'valid')].some((now) => verdictsOf(current).includes(now));
  expect(verdictsOf(stored).filter((was) => !isKept(was))).toEqual([]);
  expect([code, current.historyHash]).toEqual([stored.exitCode, stored.historyHash]);
  // A measured value changes if the definition of its metric is corrected, and 0.9.0 stored no lower bound.
  const [measured, atLeast] = [expect.any(Number), expect.any(Number)];
  expect(current.slos).toMatchObject(
    stored.slos.map((slo) => ({
      ...slo,
      measured,
      ...(slo.recoveries && { recoveries: { ...slo.recoveries, atLeast } }),
    })),
  );
  const cases = (xml: string) => xml.match(/<test(suite|case) [^>]*?(?=( tests="[^>]*)?>)/g);
  const junit = readFileSync('stored/junit.xml', 'utf8');
  expect(cases(junit)).toEqual(expect.arrayContaining(cases(fixtureText(`${run}/junit.xml`)) ?? ['none']));
});

test.each(RUNS.filter((run) => headerOf(run).cluster === 'sim'))(
  'the plan of %s violates the same properties',
  async (run) => {
    enterCopyOf(run);
    const { stdout } = await callCli('nemesis', '--plan', 'stored/plan.json', '--cluster', 'sim', '--json');
    const violatedIn = ({ properties }: RunVerdict) =>
      properties.flatMap(({ name, verdict }) => (verdict === 'invalid' ? name : []));
    expect(violatedIn(JSON.parse(stdout))).toEqual(violatedIn(fixtureJson(`${run}/verdict.json`)));
  },
);

test('a history without removals shows no ghosts, unless its plan asked for them', async () => {
  enterCopyOf('unreleased/run-ghosts');
  const ghosts = async () => {
    const { properties } = JSON.parse((await callCli('check', 'stored', '--json')).stdout) as RunVerdict;
    return properties.find(({ name }) => name === 'ghosts')?.verdict;
  };
  const edit = (file: string, from: RegExp, to: string): void =>
    writeFileSync(`stored/${file}`, readFileSync(`stored/${file}`, 'utf8').replace(from, to));
  // The final reads come 100 s later, long after the retention time.
  const [before = '', after = ''] = readFileSync('stored/history.jsonl', 'utf8').split(/^(?=.*"phase":"final")/m);
  writeFileSync('stored/history.jsonl', before + after.replace(/(?<="time":)\d+/g, (ns) => `${Number(ns) + 100e9}`));
  expect(await ghosts()).toBe('valid');
  edit('history.jsonl', /^.*"kind":"forget".*\n/gm, '');
  expect(await ghosts()).toBe('invalid');
  edit('history.jsonl', /"version":8/, '"version":2');
  expect(await ghosts()).toBe('not-applicable');
  edit('plan.json', /\{/, '{ "tracksRetention": true,');
  expect(await ghosts()).toBe('invalid');
});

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

test.each(fixtures(/\/plans\/.+/))('%s is read whole', async (plan) => {
  const adapter = fixturePath(plan.replace(/plans\/(.*)\.json/, 'own/$1.mjs'));
  const system = existsSync(adapter) ? ['--system', adapter] : [];
  const { code, stdout, stderr } = await callCli('nemesis', '--plan', fixturePath(plan), ...system, '--plan-only');
  expect(code, stderr).toBe(EXIT.ok);
  expect(JSON.parse(stdout)).toMatchObject(migratePlanFields(fixtureJson(plan)));
});

test.each(fixtures(/found\/refutation-1\.plan\.json$/))('%s still violates its property', async (plan) => {
  const { code, stdout } = await callCli('replay', fixturePath(plan), '--cluster', 'sim');
  expect([code, stdout]).toEqual([EXIT.invalid, expect.stringMatching(/violated: [\w, ]*refutation/)]);
});
