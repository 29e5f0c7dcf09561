/** A user's project in a temporary directory. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished, type TestContext } from 'vitest';

const EXAMPLE = readFileSync(new URL('../../../examples/my-protocol.mjs', import.meta.url), 'utf8');

export const protocolWithFanout = (fanout: number | string): string =>
  EXAMPLE.replace('default: 5,', `default: ${fanout},`);

/** Scripts with `#!` are executable, and WebAssembly too, as compilers write it. */
export function writeFiles(root: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, {
      mode: ['#!', '\0asm'].some((magic) => text.startsWith(magic)) ? 0o755 : 0o644,
    });
  }
}

export function git(cwd: string, ...args: string[]): string {
  const settings = [
    'user.name=test',
    'user.email=test@example.com',
    'protocol.file.allow=always',
    'commit.gpgsign=false',
  ];
  return execFileSync('git', [...settings.flatMap((setting) => ['-c', setting]), ...args], {
    cwd,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim();
}

/** Creates the repository if needed, and returns the commit. */
export function commit(root: string, files: Readonly<Record<string, string>> = {}): string {
  mkdirSync(root, { recursive: true });
  writeFiles(root, files);
  git(root, 'init');
  git(root, 'add', '.');
  git(root, 'commit', '--allow-empty', '--message', 'change');
  return git(root, 'rev-parse', 'HEAD');
}

/** Returns a new directory with these files, which lasts until the test ends. Concurrent tests can use it. */
export function createProject(
  test: Pick<TestContext, 'onTestFinished'>,
  files: Readonly<Record<string, string>> = {},
): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-project-')));
  writeFiles(root, files);
  test.onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  return root;
}

/** Makes a new directory with these files the working directory, until the test ends. */
export function enterProject(files: Readonly<Record<string, string>>): string {
  const [root, previous] = [createProject({ onTestFinished }, files), process.cwd()];
  process.chdir(root);
  onTestFinished(() => process.chdir(previous));
  return root;
}

/** An adapter whose members run `program` with a script that lies beside it. */
export const adapterOf = (program: string, script: string): string => `export default {
  name: 'app',
  program: '${program}',
  command: () => ({ args: ['--main=' + new URL('${script}', import.meta.url).pathname] }),
  connect: () => ({ view: async () => ({}), close() {} }),
};`;
