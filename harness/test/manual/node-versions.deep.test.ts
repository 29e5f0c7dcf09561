/** The versions of Node that the README names are those that the locked packages accept. */
import { readFileSync, realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { findProgram } from '../../clusters/requirements.ts';

const FILES = ['package.json', 'package-lock.json', '.npmrc'].map((file) => [
  file,
  readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8'),
]);

test.each([
  ['26.0.0', '--engine-strict', 0],
  ['24.15.0', '--engine-strict', 1],
  ['24.15.0', '', 0],
])('on Node %s, npm ci %s exits with %d', async (version, flag, expected) => {
  enterProject({
    ...Object.fromEntries(FILES),
    'as.cjs': `Object.defineProperty(process, 'version', { value: 'v${version}' });`,
  });
  const npm = realpathSync(findProgram(process.env, 'npm') ?? 'npm');
  const args = [
    '--require',
    './as.cjs',
    npm,
    'ci',
    '--dry-run',
    '--offline',
    '--loglevel=error',
    '--ignore-scripts',
    ...(flag ? [flag] : []),
  ];
  const { exitCode, stderr } = await execa(process.execPath, args, { reject: false });
  expect([exitCode, stderr.includes('code EBADENGINE')], stderr).toEqual([expected, expected === 1]);
});

test.each([
  ['the command', 'cli.js', 69],
  ['the library', 'index.cjs', 1],
])('%s refuses a Node.js that cannot run it', async (_, file, expected) => {
  const asOld = ['--import', "data:text/javascript,Object.defineProperty(process, 'version', { value: 'v25.9.0' })"];
  const entry = fileURLToPath(new URL(`../../../entry/${file}`, import.meta.url));
  const { exitCode, stderr } = await execa(process.execPath, [...asOld, entry], { reject: false });
  expect(exitCode).toBe(expected);
  expect(stderr).toContain('hearsay needs Node.js 26, but this is v25.9.0');
});
