/** The project of someone who follows the guide. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';

export const guidePage = (name: string): string => readFileSync(`docs/guide/${name}.md`, 'utf8');

/** Creates a git repository in which hearsay is installed, until the test ends. */
export async function readerProject(variables: Readonly<Record<string, string>> = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-docs-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(resolve('.'), join(cwd, 'node_modules/hearsay'));
  writeFileSync(join(cwd, 'package.json'), '{}');
  writeFileSync(join(cwd, '.gitignore'), 'node_modules\n');
  // In a git hook, git's variables would select hearsay's own repository.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('GIT_'));
  const env = {
    ...Object.fromEntries(inherited),
    CLI: resolve('dist/cli.js'),
    NO_COLOR: '1',
    GIT_CONFIG_GLOBAL: '/dev/null',
    ...variables,
  };
  const shell = execa({ shell: true, cwd, env, extendEnv: false, all: true, reject: false });
  const run = (command: string) => shell(command.replace('npx --no hearsay', 'node "$CLI"'));
  await run('git init --quiet && git config user.name reader && git config user.email reader@example.com');
  return { cwd, run };
}
