/** A checkout that npm linked into a project before its dependencies were installed or it was built. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };
import { EXIT } from '../../util/exit-codes.ts';
import { maskPaths } from '../cli/wording.testkit.ts';
import { ROOT } from '../clusters/common/context.testkit.ts';

const directory = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-unbuilt-')));
afterAll(() => rmSync(directory, { recursive: true }));

function checkoutWith(name: string, files: readonly string[]): string {
  for (const file of files) cpSync(join(ROOT, file), join(directory, name, file), { recursive: true });
  return join(directory, name);
}

it('installs its build tools before building, even if the outer npm omits dev dependencies', async () => {
  const cwd = checkoutWith('prepared', ['install-dependencies.mjs']);
  // Local stand-ins for the dependencies and the build keep the test off the network.
  mkdirSync(join(cwd, 'compiler'));
  writeFileSync(join(cwd, 'compiler/package.json'), JSON.stringify({ name: 'typescript', version: '1.0.0' }));
  writeFileSync(join(cwd, 'compiler/index.js'), "require('node:fs').writeFileSync('built', '');");
  writeFileSync(join(cwd, 'esbuild.config.mjs'), "import 'typescript';");
  const standIn = { scripts: manifest.scripts, dependencies: {}, devDependencies: { typescript: 'file:compiler' } };
  writeFileSync(join(cwd, 'package.json'), JSON.stringify(standIn));
  const env = { npm_config_offline: 'true', npm_config_audit: 'false', npm_config_update_notifier: 'false' };
  await execa('npm', ['install', '--package-lock-only', '--ignore-scripts'], { cwd, env });

  await execa('npm', ['run', 'prepare', '--omit=dev'], { cwd, env });
  expect(existsSync(join(cwd, 'built'))).toBe(true);
});

it('asks for npm ci if a script runs without the dependencies', async () => {
  const cwd = checkoutWith('cloned', ['esbuild.config.mjs', 'bundled-packages.mjs']);
  const { stderr, exitCode } = await execa(process.execPath, ['esbuild.config.mjs'], { cwd, reject: false });
  expect([exitCode, stderr]).toEqual([EXIT.unavailable, "hearsay's dependencies are not installed; run: npm ci"]);
});

it('prints the build command if npm skipped the prepare script', async () => {
  const cwd = checkoutWith('skipped', ['entry', 'package.json']);
  const node = (...args: string[]) => execa(process.execPath, args, { cwd, reject: false });
  const { stderr: advice, exitCode } = await node(manifest.bin.hearsay, 'list');
  expect(exitCode).toBe(EXIT.unavailable);
  expect(advice).toContain(`npm ci --prefix "${cwd}"`);
  expect(maskPaths(advice)).toMatchInlineSnapshot(
    `"hearsay is not built, because npm did not run its prepare script; run: npm ci --prefix "<tmp>/skipped""`,
  );
  for (const load of ["import('hearsay')", "(async () => require('hearsay'))()"]) {
    const { stdout } = await node(
      '--input-type=commonjs',
      '--eval',
      `${load}.catch((error) => console.log(error.stack))`,
    );
    expect(stdout).toBe(advice);
  }
});
