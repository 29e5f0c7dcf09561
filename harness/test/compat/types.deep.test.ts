/** Code that was typed against an earlier release compiles against the built declarations. */
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaNode } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { enterCopyOf, fixtureLines, fixtures } from './fixtures.testkit.ts';

beforeAll(async () => void (await execaNode('esbuild.config.mjs', ['--types'], { cwd: ROOT })));

test.each(fixtures(/\/typed$/))('%s compiles', async (path) => {
  enterCopyOf(path);
  mkdirSync('node_modules');
  symlinkSync(ROOT, 'node_modules/hearsay');
  const files = readdirSync('stored').map((file) => join('stored', file));
  const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2023'];
  const tsc = join(ROOT, 'node_modules/typescript-7/bin/tsc');
  for (const stricter of [[], ['--exactOptionalPropertyTypes']]) {
    const { stdout, exitCode } = await execa(tsc, [...options, ...stricter, ...files], { reject: false });
    expect([stdout, exitCode]).toEqual(['', 0]);
  }
});

test.each(fixtures(/library\.txt$/))('the declarations have each identifier of %s', (file) => {
  const names = readdirSync(join(ROOT, 'dist')).filter((name) => name.endsWith('.d.ts'));
  const text = names.map((name) => readFileSync(join(ROOT, 'dist', name), 'utf8')).join('\n');
  const identifiers = new Set(text.replace(/\/\*.*?\*\//gs, '').match(/\w+/g));
  expect(fixtureLines(file).filter((name) => !identifiers.has(name))).toEqual([]);
});
