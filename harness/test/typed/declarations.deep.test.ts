/** A user's TypeScript compiles against the built declarations. */
import { copyFileSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaNode } from 'execa';
import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';

test('adapters compile, also with exactOptionalPropertyTypes', async () => {
  await execaNode('esbuild.config.mjs', ['--types'], { cwd: ROOT });
  enterProject({});
  copyFileSync(join(import.meta.dirname, 'adapters.mts'), 'adapters.mts');
  mkdirSync('node_modules');
  symlinkSync(ROOT, 'node_modules/hearsay');
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2023'];
  const tsc = join(ROOT, 'node_modules/typescript-7/bin/tsc');
  for (const stricter of [[], ['--exactOptionalPropertyTypes']]) {
    const { stdout, exitCode } = await execa(tsc, [...options, ...stricter, 'adapters.mts'], { reject: false });
    expect([stdout, exitCode]).toEqual(['', 0]);
  }
});
