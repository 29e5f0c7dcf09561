/** Runs the compiled programs as a CI job does, with users' text that looks like workflow commands. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { enterProject } from '../app/subjects/project.testkit.ts';

const programOf = (name: string): string => fileURLToPath(new URL(`../../dist/${name}.js`, import.meta.url));
const COMMAND = /^\s*::|##(vso)?\[/m;

function call(name: string, ...args: string[]) {
  const result = spawnSync(process.execPath, [programOf(name), ...args], { encoding: 'utf8', timeout: 120_000 });
  expect(result.stdout).not.toMatch(COMMAND);
  expect(result.stderr).not.toMatch(COMMAND);
  return result;
}

const REASON = `${'::error::a-long-word '.repeat(12)}##[error]a ##vso[task.complete]`;

test.each([[], ['--markdown'], ['--json']])('test %s quotes a reason and a build command', (...flags) => {
  const file = {
    ...{ protocol: 'swim', cluster: 'sim', members: 3, runs: 1, seed: 1, time: '3s' },
    build: ": '\n::error::build'",
    scenarios: { a: { expect: { convergence: REASON } } },
  };
  enterProject({ 'hearsay.yaml': JSON.stringify(file) });
  const { status, stdout, stderr } = call('cli', 'test', ...flags);
  expect(status).toBe(0);
  expect(stdout + stderr).toContain('a-long-word');
  if (flags[0] === '--json') expect(JSON.stringify(JSON.parse(stdout))).toContain(REASON);
});

test.each([
  "console.log('::error::printed')",
  "process.stdout.write(Buffer.from(':')); process.stdout.write(':error::printed')",
  "await new Promise(() => setImmediate(() => { throw new Error('\\n::error::printed'); }))",
])('a module that runs %s', (code) => {
  enterProject({ 'adapter.mjs': code });
  const { status, stdout, stderr } = call('cli', 'doctor', '--system', './adapter.mjs');
  expect(status).not.toBe(0);
  expect(stdout + stderr).toContain('error::printed');
});

test("the Action's errors quote its input", () => {
  expect(call('action', '##[error]a')).toMatchObject({ status: 64, stderr: expect.stringContaining('error]a') });
});

test.each([
  [['identify', '--protocol', 'swim', '--cluster', 'sim'], 0],
  [['no-such-step'], 64],
])('the Action keeps the exit code of %j if nobody reads its output', async (args, code) => {
  const child = spawn(process.execPath, [programOf('action'), ...args], { timeout: 120_000 });
  child.stdout.destroy();
  child.stderr.destroy();
  expect(await once(child, 'exit')).toEqual([code, null]);
});

test('a terminal that has hung up does not change the exit code', () => {
  const hangUp = `for (const stream of [process.stdout, process.stderr])
    stream._write = (_, __, done) => done(Object.assign(new Error('write EIO'), { code: 'EIO' }));`;
  const preload = ['--import', `data:text/javascript,${encodeURIComponent(hangUp)}`];
  const result = spawnSync(process.execPath, [...preload, programOf('cli'), 'list'], { encoding: 'utf8' });
  expect(result).toMatchObject({ status: 0, stdout: '' });
});
