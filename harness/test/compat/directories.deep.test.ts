/** The results of several runs that earlier releases stored are still read, and new results have their keys. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli, callCliWithEnv } from '../../cli/call-cli.testkit.ts';
import { resumedSeed } from '../../gates/runner/resumable-directory.ts';
import { migrateSloResult } from '../../migrations/slo-result.ts';
import { enterCopyOf, fixtureJson, fixtureLines, fixturePath, fixtures } from './fixtures.testkit.ts';

const read = (path: string): string => readFileSync(path, 'utf8');

/** Returns the path and the type of each value, such as `.scenarios.0.name: string`. */
const shapeOf = (value: unknown, path = ''): string[] =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).flatMap(([key, child]) => shapeOf(child, `${path}.${key}`))
    : [`${path}: ${typeof value}`];

function expectFormatOf(fixture: string, path: string): void {
  const [stored, current] = [fixtureJson(fixture), JSON.parse(read(path))];
  expect(current).toMatchObject({ format: stored.format, version: stored.version, exitCode: stored.exitCode });
  const kept = new Set(shapeOf(current));
  // An SLO's `status` says what its `met` did.
  const inTodaysTerms = shapeOf(stored).map((entry) =>
    entry.replace(/(slos\.\d+)\.met: boolean$/, '$1.status: string'),
  );
  expect(inTodaysTerms.filter((entry) => !kept.has(entry))).toEqual([]);
}

test.each(fixtures(/\/several$/))('compares the summary of %s', async (path) => {
  const { stdout, stderr } = await callCli('compare', fixturePath(path), fixturePath(path), '--json');
  expect([stderr, JSON.parse(stdout).ran]).toEqual(['', fixtureJson(`${path}/summary.json`).ran]);
});

test.each(fixtures(/\/found$/))('merges the search in %s', async (path) => {
  const { stdout } = await callCli('merge', fixturePath(path), '--json');
  const { tried, invalid } = fixtureJson(`${path}/explore.json`).tally;
  expect(JSON.parse(stdout).tally).toMatchObject({ tried, invalid });
});

test('merges a benchmark, and measures its runs again', async () => {
  enterCopyOf('f7e92da/benchmark');
  const { code, stderr } = await callCli('merge', 'stored', '--out', 'merged');
  expect(code, stderr).toBe(EXIT.ok);
  const rowOf = ([header = '', row = '']: string[]) =>
    Object.fromEntries(header.split(',').map((column, index) => [column, row.split(',')[index]]));
  const stored = rowOf(fixtureLines('f7e92da/benchmark/benchmark.csv'));
  const redefined = expect.stringMatching(/^0\.\d+$/);
  const expected = {
    ...stored,
    'whole again (s)': redefined,
    'sends (kB/s)': redefined,
    'sends when idle (kB/s)': redefined,
  };
  expect(rowOf(read('merged/benchmark.csv').split('\n'))).toMatchObject(expected);
});

test('compares the sides of a gate, also by a metric that was redefined', async () => {
  enterCopyOf('648f2bc/gate');
  expect(resumedSeed('stored')).toBe('kept');
  const { stdout, stderr } = await callCli('compare', 'stored/before', 'stored/after', '--json');
  expect(stderr).toContain('computing its metrics again');
  const figure = expect.objectContaining({ name: 'detection_ms.p50' });
  expect(JSON.parse(stdout).rows).toContainEqual(
    expect.objectContaining({ figure, before: expect.any(Number), after: expect.any(Number) }),
  );
});

test('brings the summary of a scenario up to date, and keeps its SLO', async () => {
  enterCopyOf('648f2bc');
  const { code, stderr } = await callCliWithEnv(
    { HEARSAY_PROTOCOLS: './stored/project/my-membership.mjs' },
    'check',
    '--write',
    'stored/suite/steady',
  );
  expect(code, stderr).toBe(EXIT.ok);
  const slos = fixtureJson('648f2bc/suite/steady/summary.json').slos.map(migrateSloResult);
  expect(JSON.parse(read('stored/suite/steady/summary.json'))).toMatchObject({ definitions: DEFINITIONS, slos });
});

test.each(fixtures(/\/project$/))('runs the hearsay.yaml of %s, and writes suite.json as before', async (path) => {
  enterCopyOf(path);
  const { code, stderr } = await callCli(...'test --file stored/hearsay.yaml --runs 1 --seed x --out out'.split(' '));
  expect(code, stderr).toBe(EXIT.ok);
  expectFormatOf('648f2bc/suite/suite.json', 'out/suite.json');
});

test('writes differential.json as before', async () => {
  enterCopyOf('648f2bc/project');
  const builds = '--protocol ./stored/late-membership.mjs --against ./stored/my-membership.mjs';
  const space = '--faults kill --members 3 --time 30s --profile quick --runs 40 --seed x';
  const { code, stderr } = await callCli(...`explore ${builds} ${space} --parallel 1 --out out`.split(' '));
  expect(code, stderr).toBe(EXIT.invalid);
  expectFormatOf('648f2bc/differential/differential.json', 'out/differential.json');
});
