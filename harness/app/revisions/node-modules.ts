/** Gives another revision's checkout the installed packages, which git does not have. */
import {
  constants,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { git, type Repository } from './git.ts';
import { inOldTree, type Trees } from './trees.ts';

const OTHER_LOCK_FILES = ['yarn.lock', 'pnpm-lock.yaml', 'bun.lock'];

/** Copies, because a build may change them. Resolves to the directories that got packages, relative to the root. */
export async function copyNodeModules(repository: Repository, trees: Trees): Promise<string[]> {
  const manifests = await git(
    repository,
    'ls-files',
    '-z',
    '-co',
    '--exclude-standard',
    ':(glob)**/package.json',
    ':(glob,exclude)**/node_modules/**',
  );
  const directories = [...new Set(manifests.split('\0').map(dirname))].filter(
    (dir) => existsSync(join(trees.working, dir, 'node_modules')) && !existsSync(join(trees.old, dir, 'node_modules')),
  );
  for (const dir of directories) {
    mkdirSync(join(trees.old, dir), { recursive: true });
    cpSync(realpathSync(join(trees.working, dir, 'node_modules')), join(trees.old, dir, 'node_modules'), {
      recursive: true,
      mode: constants.COPYFILE_FICLONE,
      filter(from, to) {
        if (!lstatSync(from).isSymbolicLink()) return basename(from) !== '.cache';
        // The link to a workspace must lead to the old code.
        symlinkSync(inOldTree(resolve(dirname(from), readlinkSync(from)), trees), to);
        return false;
      },
    });
  }
  return directories;
}

function readJson(path: string) {
  try {
    return JSON.parse(readFileSync(path, 'utf8').trim());
  } catch {
    return undefined;
  }
}

/** Returns a package that is not installed as the directory's package-lock.json says. */
export function outdatedPackage(dir: string): string | undefined {
  const locked: Record<string, { version?: string; optional?: true; devOptional?: true }> =
    readJson(join(dir, 'package-lock.json'))?.packages ?? {};
  return Object.entries(locked).find(([path, { version, optional, devOptional }]) => {
    if (!path.includes('node_modules/') || version === undefined) return false;
    const installed = readJson(join(dir, path, 'package.json'))?.version;
    return installed === undefined ? !(optional ?? devOptional) : installed !== version;
  })?.[0];
}

/** Returns a lock file of another package manager that differs between the trees. */
export function changedLockFile(dir: string, { working, old }: Trees): string | undefined {
  const read = (path: string) => existsSync(path) && readFileSync(path, 'utf8');
  return OTHER_LOCK_FILES.map((name) => join(dir, name)).find(
    (path) => read(join(working, path)) !== read(join(old, path)),
  );
}
