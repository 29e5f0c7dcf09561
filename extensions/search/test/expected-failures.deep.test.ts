/** A project expects old generations to stay in views. A second bug keeps departed members there too. */
// @module-tag slow

import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { violationsOf } from '../../../domain/slo/expectations.ts';
import { callCli, callCliWithEnv } from '../../../harness/cli/call-cli.testkit.ts';
import { readSuite } from '../../../harness/gates/suite/file/read-suite.ts';
import { planScenario } from '../../../harness/gates/suite/plan-scenario.ts';
import { runAlone } from '../../../harness/gates/suite/run-scenario.testkit.ts';
import type { Scenario } from '../../../harness/gates/suite/suite.ts';
import { mutantScript } from '../../../harness/test/e2e/mutant-protocol.testkit.ts';
import type { ExploreFile } from '../explore-file.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-expected-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const PROTOCOL = fileURLToPath(new URL('../../../harness/test/e2e/generations.mjs', import.meta.url));
const callStored = (...argv: string[]) => callCliWithEnv({ HEARSAY_PROTOCOLS: PROTOCOL }, ...argv);
const REASON = 'see ticket 12';
const KNOWN_BUG = { 'generations.bug': 'keeps-old-generations' };
const BOTH_BUGS = { ...KNOWN_BUG, 'generations.keepsDeparted': true };
const MIXED = {
  rollout: undefined,
  kill: 'n2',
  scale: '-1',
  time: '6s',
};

function project(name: string, set: object, scenario: object = {}, sections: object = {}): string {
  const deploy = { rollout: true, members: 4, time: '12s', expect: { ghosts: REASON }, ...scenario };
  const path = join(root, `${name}.yaml`);
  writeFileSync(path, JSON.stringify({ protocol: PROTOCOL, cluster: 'sim', set, scenarios: { deploy }, ...sections }));
  return path;
}

async function test(name: string, set: object, scenario?: object, baseline?: string) {
  const [dir, log] = [join(root, name), () => undefined];
  const [deploy] = readSuite(project(name, set, scenario)).scenarios;
  const gate = baseline && { runs: 10, against: [baseline] };
  const planned = await planScenario(deploy as Scenario, { seed: '1', runs: 2, log, ...gate });
  const series = await runAlone(planned, dir);
  const { exitCode } = series.model.result;
  return { exitCode, series, dir, read: (file: string) => readFileSync(join(dir, file), 'utf8') };
}

it('passes with the known bug, shows it everywhere, and gives the same result from stored runs', async () => {
  const { exitCode, series, dir, read } = await test('known', KNOWN_BUG);
  expect(exitCode).toBe(0);
  expect(series.model.expectations).toMatchObject([{ form: 'old-address', occurred: 2, checked: 2 }]);
  for (const command of [['check'], ['check', '--write']]) {
    const { code, stderr } = await callStored(...command, dir);
    expect(code, stderr).toBe(0);
    for (const file of ['report.html', 'summary.md', 'junit.xml']) expect(read(file)).toContain(REASON);
    expect(read('junit.xml')).toContain('failures="0" errors="0"');
  }
  expect((await callStored('check', dir)).stdout).toContain(REASON);
});

it('follows the file when it reuses stored runs', async () => {
  const codes: number[] = [];
  for (const change of [{ expect: {} }, {}, { slo: { ghost_entries: '< 1' } }, { expect: {} }])
    codes.push((await test('reused', KNOWN_BUG, change)).exitCode);
  expect(codes).toEqual([1, 0, 3, 1]);
});

it('fails for the second bug in the same runs, and names its form', async () => {
  const { exitCode, series } = await test('both', BOTH_BUGS, MIXED);
  expect([exitCode, series.model.expectations?.[0]?.occurred]).toEqual([1, 2]);
  expect(series.model.findings[0]?.runs[0]?.detail).toContain('ghosts (removed-member)');
});

it('takes the old names of a rollout for old addresses', async () => {
  const { exitCode, series } = await test('names', BOTH_BUGS, { rollout: 'new-names' });
  expect([exitCode, series.model.expectations?.[0]?.occurred]).toEqual([0, 2]);
});

it('passes once the bug is fixed, and reports that', async () => {
  const { exitCode, series, read } = await test('fixed', {});
  expect(exitCode).toBe(0);
  expect(series.model.expectations).toMatchObject([{ occurred: 0, checked: 2 }]);
  expect(read('summary.md')).toContain(REASON);
});

it.each([
  ['keeps-old-generations', 0, []],
  ['none', 3, ['worse']],
])('a gate against a baseline with the bug %s exits with %d', async (bug, code, changes) => {
  const { exitCode, series } = await test(`gate-${bug}`, KNOWN_BUG, {}, `generations.bug=${bug}`);
  const rows = series.compared?.comparison.rows.filter(
    ({ figure }) => figure.name === 'expected' || figure.name === 'remaining_ghosts',
  );
  expect([exitCode, rows?.map(({ change }) => change).filter((change) => change !== 'same')]).toEqual([code, changes]);
});

async function search(name: string, set: object, scenario: object, section: object) {
  const explore = { members: 4, runs: 12, seed: '1', parallel: 1, profile: 'quick', ...section };
  const out = join(root, name);
  const { code, stdout, stderr } = await callCli(
    'explore',
    '--file',
    project(name, set, scenario, { explore }),
    '--json',
    '--out',
    out,
  );
  expect(stdout, stderr).not.toBe('');
  return { code, out, stderr, ...(JSON.parse(stdout) as ExploreFile).tally };
}

it("a search goes past a scenario's expected failure only in trials with its faults", async () => {
  const same = await search('rollouts', KNOWN_BUG, {}, { faults: 'rollout' });
  expect([same.code, same.invalid], same.stderr).toEqual([0, 0]);
  expect(same.expectations?.[0]?.occurred).toBeGreaterThan(1);
  expect(same.stderr).toContain(REASON);
  const other = await search('kills', KNOWN_BUG, {}, { faults: 'kill' });
  expect([other.code, other.groups[0]?.forms]).toEqual([1, ['old-address']]);
});

it('a search finds the second bug, and shrinking keeps its form', async () => {
  const { code, groups, out } = await search(
    'second',
    BOTH_BUGS,
    {},
    { faults: 'kill,scale', expect: { ghosts: REASON } },
  );
  const [form] = groups[0]?.forms ?? [];
  expect(code).toBe(1);
  expect(['removed-member', 'crashed-member']).toContain(form);
  // This plan has both forms, and is shrunk to the known bug if nothing prevents that.
  const { dir } = await test('mixed', BOTH_BUGS, MIXED);
  const formsOfShrunk = async (plan: string) => {
    const small = mkdtempSync(join(root, 'small-'));
    await callStored('shrink', plan, '--property', 'ghosts', '--max-runs', '60', '--out', small);
    return violationsOf(JSON.parse(readFileSync(join(small, 'verdict.json'), 'utf8'))).map((each) => each.form);
  };
  copyFileSync(join(dir, 'run-1', 'plan.json'), join(out, 'ghosts-2.plan.json'));
  expect(await formsOfShrunk(join(dir, 'run-1'))).toEqual(['old-address']);
  expect(await formsOfShrunk(join(out, 'ghosts-2.plan.json'))).toEqual(['removed-member']);
});

it('capacity counts a run with an expected failure as valid', async () => {
  const protocol = join(root, 'twice.mjs');
  writeFileSync(
    protocol,
    `${await mutantScript('rumorDeliversTwice')}export default { ...Object.values(mutant)[0], name: 'twice' };`,
  );
  const measure = (form: string) => {
    const capacity = {
      members: '3,5',
      runs: 1,
      time: '5s',
      profile: 'quick',
      seed: '1',
      expect: { delivery: { form, reason: REASON } },
    };
    return callCli('capacity', '--file', project(form, {}, {}, { protocol, capacity }), '--out', join(root, form));
  };
  const { code, stdout, stderr } = await measure('duplicate');
  expect(code, stderr).toBe(0);
  expect(stdout.replace(/\s+/g, ' ')).toContain(REASON);
  expect((await measure('altered')).code).toBe(1);
});
