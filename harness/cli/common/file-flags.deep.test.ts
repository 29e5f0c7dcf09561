// @module-tag slow
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { callCli } from '../call-cli.testkit.ts';

beforeEach(() => process.chdir(mkdtempSync(join(tmpdir(), 'hearsay-section-'))));
afterEach(() => {
  const dir = process.cwd();
  process.chdir(ROOT);
  rmSync(dir, { recursive: true });
});

const call = (line: string) => callCli(...line.split(' '));
const jsonOf = async (line: string) => {
  const { stdout, stderr } = await call(`${line} --json`);
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
};

it('gives capacity the same request as flags do, and lets flags override the file', async () => {
  writeFileSync(
    'hearsay.yaml',
    `protocol: swim
cluster: local
members: 9
loss: 30%
set: { swim.probeIntervalMs: 900, swim.probeTimeoutMs: 200 }
capacity: { members: [4, 5], runs: 3, seed: 007, loss: 1% }`,
  );
  const fromFile = await jsonOf('capacity --file --runs 1 --set swim.probeIntervalMs=800 --out a');
  const flags =
    '--protocol swim --members 4,5 --runs 1 --seed 007 --loss 1% --set swim.probeIntervalMs=800 --set swim.probeTimeoutMs=200';
  expect({ ...fromFile, flags: [] }).toEqual(await jsonOf(`capacity ${flags} --out b`));
});

it("evaluates the section's SLOs", async () => {
  writeFileSync(
    'hearsay.yaml',
    'protocol: swim\ncapacity: { members: 6, fit: [3, 4, 5, 6], runs: 1, seed: 1, slo: { detection_ms.p50: "< 1ms" } }',
  );
  expect(await call('capacity --file')).toMatchObject({ code: 3 });
});

it.each(['capacity', 'explore'])("%s builds in the file's directory before it loads the subject", async (command) => {
  mkdirSync('project');
  const build = `cp ${JSON.stringify(join(ROOT, 'examples/my-protocol.mjs'))} built.mjs`;
  writeFileSync(
    'project/hearsay.yaml',
    `protocol: ./built.mjs\nbuild: ${build}\n${command}: { members: 4, runs: ${command === 'explore' ? 20 : 1}, seed: 1 }`,
  );
  expect(await call(`${command} --file project --no-build`)).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('built.mjs'),
  });
  expect(await call(`${command} --file project`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('my-protocol'),
  });
});

it.each([
  'capacity --members 4 --runs 1 --time 2s --profile quick --seed 1',
  'explore --members 4 --runs 1 --time 5s --parallel 1 --seed 1',
  'nemesis --plan-only --seed 1',
  'capacity --image a',
])('%s does not read the file', async (line) => {
  const outcome = async () => {
    const { code, stdout } = await call(line);
    // A search prints its speed.
    return { code, stdout: line.startsWith('explore') ? stdout.split('\n')[0] : stdout };
  };
  const without = await outcome();
  rmSync('runs', { recursive: true, force: true });
  writeFileSync('hearsay.yaml', 'system: ./missing.mjs\nbuild: touch built\nmistake: 1');
  expect(await outcome()).toEqual(without);
  expect(existsSync('built')).toBe(false);
});

it.each([
  ['program: ./a', 'capacity --file', 'program'],
  ['members: 5', 'explore --file', 'system'],
  ['protocol: swim', 'capacity --file --system serf', '--system'],
  ['protocol: swim', 'capacity --no-build', '--file'],
  ['system: redis\ncluster: sim', 'capacity --file', 'Go source'],
  ['system: serf\nconfig: a.json\nexplore: { runs: 1 }', 'explore --file', 'ignores config'],
  ['protocol: swim\nexplore:\n  members: 9-4', 'explore --file', 'hearsay.yaml:3'],
])('with %j, refuses %s', async (text, line, named) => {
  writeFileSync('hearsay.yaml', text);
  expect(await call(line)).toMatchObject({ code: 64, stderr: expect.stringContaining(named) });
});

it('points to --file only if the command names no subject', async () => {
  writeFileSync('hearsay.yaml', 'system: serf');
  expect((await call('capacity --image a')).stderr).toContain('--file');
  expect((await call('capacity --image a --protocol swim')).stderr).not.toContain('--file');
});
