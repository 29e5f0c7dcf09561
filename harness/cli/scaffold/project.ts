/** What `init` needs to know about the project in the current directory. */

import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { execa } from 'execa';
import { environmentFor } from '../../../util/environment.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { readText } from '../../app/execution/files.ts';
import { packagePath } from '../../app/execution/self-command.ts';
import { findUp } from '../../host/find-up.ts';
import { tryGit } from '../../revisions/git.ts';
import type { NewFile } from './write-files.ts';

interface Manifest {
  readonly main?: unknown;
  readonly scripts?: Readonly<Partial<Record<'start' | 'start:prod' | 'prepare' | 'build' | 'compile', unknown>>>;
  readonly dependencies?: Readonly<Record<string, unknown>>;
  readonly devDependencies?: { readonly hearsay?: unknown };
}

/** Returns the root of the repository, or the current directory outside one. */
export const repositoryRoot = (): string => findUp('.git', resolve()) ?? resolve();

/** Returns the nearest directory that has the file, up to the root of the repository. */
export function directoryWith(file: string, dir = resolve()): string | undefined {
  if (existsSync(join(dir, file))) return dir;
  return dir === repositoryRoot() || dir === dirname(dir) ? undefined : directoryWith(file, dirname(dir));
}

/** Returns a relative path that cannot be taken for a name. */
export const explicitPath = (from: string, to: string): string => relative(from, to).replace(/^(?!\.\.(\/|$))/, './');

export const packageDir = (): string =>
  explicitPath(
    '.',
    process.versions.pnp
      ? packagePath('.')
      : join(directoryWith('node_modules/hearsay') ?? '.', 'node_modules/hearsay'),
  );

export function manifestIn(dir: string): Manifest {
  try {
    return JSON.parse(readText(join(dir, 'package.json'), 'package.json')) ?? {};
  } catch {
    // It only improves guesses.
    return {};
  }
}

/** Returns the script that starts a Node service, if the project seems to be one. */
export function nodeEntry(): string | undefined {
  const { main, scripts } = manifestIn('.');
  const [started] = [scripts?.start, scripts?.['start:prod']].flatMap((command) => {
    const text = String(command);
    // Node adds the extension, as in `node dist/main`.
    const bare = /(?<![\w-])node (\S+\/[\w-]+)$/.exec(text)?.[1];
    return (
      /\bnode\s.*?(\S+\.[cm]?[jt]s)\s*$/.exec(text)?.[1] ?? (bare && (existsSync(bare) ? bare : `${bare}.js`)) ?? []
    );
  });
  const usual = ['server', 'service', 'index', 'main', 'app'].flatMap((name) => [`${name}.js`, `${name}.mjs`]);
  // A compiler may not have written it yet.
  const compiled = (scripts?.build || existsSync('tsconfig.json')) && /\/.*\.[cm]?js$/.test(String(main));
  if (compiled) return started ?? String(main);
  return started ?? [String(main), ...usual, ...usual.map((file) => `src/${file}`)].find((file) => existsSync(file));
}

/** Returns a valid name for an adapter, which is none of `taken`. */
export function projectName(taken: readonly string[], path = '.'): string {
  const name = basename(resolve(path))
    .replace(/[:@].*/, '')
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-');
  return /^[a-z].{0,31}$/.test(name) && !taken.includes(name) ? name : 'service';
}

/** Returns why a fresh checkout could not install hearsay, if it could not. */
export async function installProblem(): Promise<string | undefined> {
  const dirs = [directoryWith('package.json'), directoryWith('node_modules/hearsay')].flatMap((dir) => dir ?? []);
  for (const dir of dirs) {
    const { dependencies, devDependencies } = manifestIn(dir);
    const source = devDependencies?.hearsay ?? dependencies?.hearsay;
    if (typeof source !== 'string') continue;
    const path = /^(?:file:|(?=\.{0,2}\/))(.*)/s.exec(source)?.[1];
    if (path === undefined) return undefined;
    if (relative(repositoryRoot(), resolve(dir, path)).startsWith('..'))
      return `${source} is outside the repository; install it from a git URL, or from an archive that you commit`;
    return ignoredProblem(resolve(dir, path));
  }
  return 'it is not in package.json; install it from a git URL, or from an archive that you commit';
}

/** Returns how to commit a file that git ignores. One that is tracked all the same is no problem. */
export async function ignoredProblem(path: string): Promise<string | undefined> {
  const name = explicitPath('.', path);
  const { exitCode } = await tryGit({ cwd: '.' }, 'check-ignore', '--quiet', '--', name);
  return exitCode === 0 ? `git ignores ${name}; run: git add --force ${shellQuote(name)}` : undefined;
}

export const usesLfs = async (): Promise<boolean> =>
  Boolean(
    (
      await tryGit(
        { cwd: repositoryRoot() },
        'ls-files',
        '--cached',
        '--others',
        '--exclude-standard',
        ':(attr:filter=lfs)',
      )
    ).stdout,
  );

/** Returns the remote's default branch, or else the current one of a repository that has neither main nor master. */
export async function defaultBranch(): Promise<string | undefined> {
  const git = async (...args: string[]): Promise<string> => (await tryGit({ cwd: '.' }, ...args)).stdout ?? '';
  const remote = await git('symbolic-ref', '--quiet', 'refs/remotes/origin/HEAD');
  if (remote !== '') return remote.replace('refs/remotes/origin/', '');
  if ((await git('branch', '--all', '--list', 'main', 'master', '*/main', '*/master')) !== '') return undefined;
  return (await git('branch', '--show-current')) || undefined;
}

/** Returns the release of the Go that builds the module here, such as 1.26.8. */
export async function goVersionIn(directory: string): Promise<string | undefined> {
  const { stdout = '' } = await execa('go', ['env', 'GOVERSION'], {
    cwd: directory,
    reject: false,
    ...environmentFor('go'),
  });
  return /^go(\d+\.\d+\.\d+)/.exec(stdout)?.[1];
}

/** Keeps results out of `git status`, unless they are ignored already or runs/ has the project's own files. */
export async function ignoreFiles(): Promise<NewFile[]> {
  const path = 'runs/.gitignore';
  const [ignored, tracked] = await Promise.all([
    tryGit({ cwd: '.' }, 'check-ignore', 'runs/latest'),
    tryGit({ cwd: '.' }, 'ls-files', 'runs'),
  ]);
  if (existsSync(path) || ignored.exitCode === 0 || tracked.stdout) return [];
  return [{ path, text: "# hearsay's results\n*\n!.gitignore\n" }];
}
