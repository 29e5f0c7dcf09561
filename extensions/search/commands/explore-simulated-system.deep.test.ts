/** Searches and shrinks the example Go service in the simulator. Skipped if Go is not installed. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { SystemTrials } from '../explore/systems/system-trials.ts';
import type { ExploreFile } from '../explore-file.ts';
import { runTrial } from '../trial.ts';

const EXAMPLE = fileURLToPath(new URL('../../../examples/go-service', import.meta.url));
const workDir = mkdtempSync(join(tmpdir(), 'hearsay-system-search-'));
afterAll(() => rmSync(workDir, { recursive: true, force: true }));

/** The seeded bug: members get a timeout of an hour, whatever the settings say. */
const MUTANT = `
import example from ${JSON.stringify(join(EXAMPLE, 'adapter.mjs'))};
export default {
  ...example,
  go: ${JSON.stringify(EXAMPLE)},
  command: (member) => example.command({ ...member, settings: { ...member.settings, timeoutMs: 3_600_000 } }),
};`;
const SEARCH = ['explore', '--cluster', 'sim', '--seed', 'a', '--parallel', '1', '--faults', 'kill', '--members', '3'];
const SHORT = ['--time', '2s', '--rate', '1/s', '--set', 'go-service.timeoutMs=1000'];

const hearsay = (...args: string[]) =>
  spawnSync(process.execPath, [programPath('cli.js'), ...args], { encoding: 'utf8', cwd: workDir });

describe.skipIf(spawnSync('go', ['version']).status !== 0)('a system in the simulator (needs go)', () => {
  it('passes if it is correct', () => {
    const result = hearsay(...SEARCH, ...SHORT, '--system', join(EXAMPLE, 'adapter.mjs'), '--runs', '3', '--json');
    expect(result, result.stderr).toMatchObject({ status: EXIT.ok });
    expect((JSON.parse(result.stdout) as ExploreFile).tally).toMatchObject({ valid: 3, counted: 3 });
  });

  it('has the same history in a trial as in nemesis', async () => {
    const adapter = join(EXAMPLE, 'adapter.mjs');
    // With this seed, the history changes if a trial leaves out the plan's probes.
    const run = ['--system', adapter, '--cluster', 'sim', '--members', '3', '--time', '4s', '--kill', '--seed', 'z2'];
    expect(hearsay('nemesis', ...run, '--out', 'run').stdout).toContain('exit code');
    const read = (file: string): string => readFileSync(join(workDir, 'run', file), 'utf8');
    const compared = (history: readonly string[]) =>
      history.map((line) => JSON.parse(line)).filter(({ type }) => ['observe', 'view', 'member', 'ok'].includes(type));
    const stored = read('history.jsonl').trim().split('\n');
    const lines: string[] = [];
    const { deps } = await SystemTrials.load({ system: adapter });
    runTrial(JSON.parse(read('plan.json')), deps, { record: (line) => lines.push(JSON.stringify(line)) });
    expect(compared(lines).length).toBeGreaterThan(30);
    expect(compared(lines)).toEqual(compared(stored));
  });

  it('is unknown if no trial was long enough to test a claim', () => {
    // The only plan of this seed has one restart, long before the timeout.
    const search = SEARCH.map((arg) => (arg === 'a' ? 'i' : arg));
    const slow = ['--time', '2s', '--rate', '1/s', '--set', 'go-service.timeoutMs=60000', '--runs', '1'];
    const result = hearsay(...search, ...slow, '--system', join(EXAMPLE, 'adapter.mjs'));
    expect(result, result.stderr).toMatchObject({ status: EXIT.unknown });
    expect(result.stdout).toMatch(/^unknown: no trial tested go-service\/detection;/m);
  });

  it('has its failure shrunk, with a command for real processes', () => {
    writeFileSync(join(workDir, 'mutant.mjs'), MUTANT);
    const system = ['--system', './mutant.mjs'];
    const found = hearsay(...SEARCH, ...SHORT, ...system, '--runs', '10', '--out', 'found');
    expect(found, found.stderr).toMatchObject({ status: EXIT.invalid });
    const [, path = ''] =
      /--plan (found\/detection-\d\.shrunk\.json) --system \S+ --cluster netns\n/.exec(found.stdout) ?? [];
    const sizeOf = (file: string): number => {
      const { faults, operations } = JSON.parse(readFileSync(join(workDir, file), 'utf8')) as Plan;
      return faults.length + operations.length;
    };
    expect(sizeOf(path)).toBeLessThan(sizeOf(path.replace('.shrunk.', '.plan.')));

    const again = hearsay(
      'shrink',
      path,
      ...system,
      '--cluster',
      'sim',
      '--property',
      'detection',
      '--max-runs',
      '2',
      '--out',
      'small',
    );
    expect(again, again.stderr).toMatchObject({ status: EXIT.ok });
    expect(again.stdout).toMatch(/^confirm on real processes: .* --plan small\/plan.json .* --cluster netns$/m);
    expect(JSON.parse(readFileSync(join(workDir, 'small', 'verdict.json'), 'utf8'))).toMatchObject({
      verdict: 'invalid',
    });
  });
});
