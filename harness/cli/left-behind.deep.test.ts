/** Which files the search commands leave behind, however they end. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { runCli } from '../../programs/commands.ts';
import { callCli } from './call-cli.testkit.ts';
import { errorLine, maskPaths } from './wording.testkit.ts';

const CLI = fileURLToPath(new URL('../../dist/cli.js', import.meta.url));
const CORPUS = fileURLToPath(new URL('../../corpus/', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'hearsay-left-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SMALL = '--runs 20 --time 10s --members 4-5 --seed cli --parallel 1'.split(' ');

/** Runs the CLI in a child process, because output goes to the working directory by default. */
function call(...argv: string[]): { code: number | null; stdout: string } {
  const { status, stdout } = spawnSync(process.execPath, [CLI, ...argv], { cwd: root, encoding: 'utf8' });
  return { code: status, stdout };
}

test('a search without --out stores a failing plan that shrinks, and writes nothing if none fails', async () => {
  expect(call('explore', '--protocol', 'rumor', ...SMALL)).toMatchObject({ code: 0 });
  expect(readdirSync(root)).toEqual([]);
  const { code, stdout } = call('explore', '--protocol', 'textbook/anti-entropy', ...SMALL);
  expect(code).toBe(1);
  expect(stdout.split('\n').filter((line) => line.includes('--keep-going'))).toMatchInlineSnapshot(`
    [
      "stopped at the first failure; --keep-going continues",
    ]
  `);
  const path = / shrink (runs\/\S+\.plan\.json) --property/.exec(stdout)?.[1] ?? '';
  const plan = join(root, path);
  expect(existsSync(plan)).toBe(true);
  const dir = join(plan, '..');
  const several = await callCli('replay', dir);
  expect(several.stderr).toContain(plan);
  expect(maskPaths(several.stderr.replaceAll(`${dir}/`, ''))).toMatchInlineSnapshot(
    `"hearsay: the directory contains several plans (given: <path>); pass one of them: convergence-1.plan.json, lost-writes-2.plan.json, version-order-3.plan.json"`,
  );

  // Ctrl-C could arrive after any output line, so record the directory's contents at each.
  const out = join(root, 'small');
  const snapshots: (readonly string[])[] = [];
  const watch = (text: string): void => {
    snapshots.push(existsSync(out) ? [text, ...readdirSync(out)] : [text]);
  };
  const stream = { isTTY: false, write: watch };
  expect(await runCli(['shrink', plan, '--out', out], { stdout: stream, stderr: stream, environment: {} })).toBe(0);
  const [first = [], ...rest] = snapshots;
  expect(first).toHaveLength(1);
  expect(rest.length).toBeGreaterThan(3);
  for (const [text, ...files] of rest) expect(files, text).toContain('plan.json');
});

test('handles Ctrl-C between two simulated runs', async () => {
  const argv = ['replay', join(CORPUS, 'textbook-swim.json'), '--cluster', 'sim', '--runs', '10000'];
  const child = spawn(process.execPath, [CLI, ...argv], { cwd: root, stdio: ['ignore', 'pipe', 'ignore'] });
  let stdout = '';
  child.stdout.setEncoding('utf8');
  child.stdout.on('data', (text: string) => {
    if (stdout === '') child.kill('SIGINT');
    stdout += text;
  });
  const code = await new Promise((resolve) => child.on('close', resolve));
  expect(code).toBe(130);
  const runs = Number(/^interrupted: .* (\d+) runs? on sim, \d+ not run/m.exec(stdout)?.[1]);
  expect(runs).toBeGreaterThan(0);
  expect(runs).toBeLessThan(10_000);
});

test('shrink reports a corpus plan that fails only with a mutant', async () => {
  const { stderr } = await callCli('shrink', join(CORPUS, 'bracha-broken-quorum.json'));
  expect(stderr).toContain('brachaBrokenQuorum');
  expect(errorLine(stderr)).toMatchInlineSnapshot(
    `"hearsay: the plan does not violate broadcast-safety in the simulator (given: <path>); its file notes that it fails only with the seeded bug brachaBrokenQuorum, which only tests can enable"`,
  );
});

test('--witness selects which kind of violation shrinking preserves', async () => {
  const planCommand =
    'nemesis --plan-only --protocol textbook/broadcast --members 4 --time 20s --byzantine 1:equivocate,withhold --loss 0.1 --seed';
  for (const seed of ['1', '3', '12', '36', '37', '38']) {
    const plan = join(root, `plan-${seed}`);
    expect(await callCli(...planCommand.split(' '), seed, '--out', plan)).toMatchObject({ code: 0 });
    const small = join(root, `small-${seed}`);
    const shrunk = await callCli('shrink', plan, '--witness', 'Totality:', '--out', small);
    if (shrunk.code !== 0) {
      // Most plans first violate the property in another way, which the error names.
      expect(shrunk.stderr).toMatch(/^hearsay: .*broadcast-safety.*Totality:.*: [A-Z].*\n$/);
      expect(existsSync(small)).toBe(false);
      continue;
    }
    const again = await callCli('replay', small, '--cluster', 'sim');
    expect(again.stdout).toContain('violated: broadcast-safety; Totality: ');
    // Control: without --witness, some such plan shrinks to a different kind of violation.
    const other = join(root, `any-${seed}`);
    expect((await callCli('shrink', plan, '--out', other)).code).toBe(0);
    const simplest = await callCli('replay', other, '--cluster', 'sim');
    expect(simplest.stdout).toContain('violated: broadcast-safety; ');
    if (!simplest.stdout.includes('violated: broadcast-safety; Totality: ')) return;
  }
  throw new Error('no plan shows a Totality first, and something else when shrunk without a witness');
});
