/** Runs the compiled programs as a CI job does, with users' text that looks like workflow commands. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { hasProgram } from '../clusters/requirements.ts';

const programOf = (name: string): string => fileURLToPath(new URL(`../../dist/${name}.js`, import.meta.url));
const COMMAND = /^\s*::|##(vso)?\[/m;

function call(name: string, ...args: string[]) {
  const result = spawnSync(process.execPath, [programOf(name), ...args], { encoding: 'utf8', timeout: 120_000 });
  expect(result.stdout).not.toMatch(COMMAND);
  expect(result.stderr).not.toMatch(COMMAND);
  return result;
}

const REASON = `${'::error::a-long-word '.repeat(12)}##[error]a ##vso[task.complete]`;

test.each(['--verbose', '--markdown', '--json'])('test %s quotes a reason and a build command', (flag) => {
  const file = {
    protocol: 'swim',
    cluster: 'sim',
    members: 3,
    runs: 1,
    seed: 1,
    time: '3s',
    build: ": '\n::error::build'",
    scenarios: { a: { expect: { convergence: REASON } } },
  };
  enterProject({ 'hearsay.yaml': JSON.stringify(file) });
  const { status, stdout, stderr } = call('cli', 'test', flag);
  expect(status).toBe(0);
  expect(stdout + stderr).toContain('a-long-word');
  if (flag === '--json') expect(JSON.stringify(JSON.parse(stdout))).toContain(REASON);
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

/**
 * Runs its arguments on a terminal that hangs up after the first output, and prints the exit code. Node cannot open
 * one.
 */
const HANG_UP = `
import os, subprocess, sys
master, terminal = os.openpty()
child = subprocess.Popen(sys.argv[1:], stdin=terminal, stdout=terminal, stderr=terminal, start_new_session=True)
os.close(terminal)
os.read(master, 1)
os.close(master)
print(child.wait(120))`;

test.runIf(hasProgram(process.env, 'python3'))('a terminal that has hung up does not change the exit code', () => {
  enterProject({});
  const command = [process.execPath, programOf('cli'), ...'nemesis --cluster sim --protocol swim --seed 1'.split(' ')];
  expect(spawnSync('python3', ['-c', HANG_UP, ...command], { encoding: 'utf8', timeout: 150_000 }).stdout).toBe('0\n');
});
