/** The versions of Node that the README names are those that the locked packages accept. */
import { readFileSync, realpathSync } from 'node:fs';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { findProgram } from '../../clusters/requirements.ts';

const FILES = ['package.json', 'package-lock.json', '.npmrc'].map((file) => [
  file,
  readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8'),
]);

test.each([
  ['20.19.0', '--engine-strict', 0],
  ['22.13.0', '--engine-strict', 0],
  ['24.0.0', '--engine-strict', 0],
  ['22.11.0', '--engine-strict', 1],
  ['22.11.0', '', 0],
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
