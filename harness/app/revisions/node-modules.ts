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
import { removeFile } from '../../host/directories.ts';
import { listFiles, type Repository } from './git.ts';
import { type Sources, statsOf } from './sources.ts';
import { inOldTree, isInside, type Trees } from './trees.ts';

/** What tools remember of the working tree's build. */
const BUILD_STATE = /^\.cache$|\.tsbuildinfo$/;

/** Copies, because a build may change them. Resolves to the directories that got packages, relative to the root. */
export async function copyNodeModules(repository: Repository, trees: Trees): Promise<string[]> {
  const patterns = [':(glob)**/package.json', ':(glob,exclude)**/node_modules/**'];
  const manifests = await listFiles(repository, '-co', '--exclude-standard', ...patterns);
  // A committed link that leaves the checkout leads nowhere, or to the working tree's packages.
  const lacksOwn = (path: string): boolean =>
    statsOf(path)?.isSymbolicLink()
      ? !isInside(resolve(dirname(path), readlinkSync(path)), trees.old)
      : !existsSync(path);
  const directories = [...new Set(['.', ...manifests.map(dirname)])].filter(
    (dir) => existsSync(join(trees.working, dir, 'node_modules')) && lacksOwn(join(trees.old, dir, 'node_modules')),
  );
  for (const dir of directories) {
    mkdirSync(join(trees.old, dir), { recursive: true });
    removeFile(join(trees.old, dir, 'node_modules'));
    cpSync(realpathSync(join(trees.working, dir, 'node_modules')), join(trees.old, dir, 'node_modules'), {
      recursive: true,
      // Generated files must not look newer than the checkout's sources.
      preserveTimestamps: true,
      mode: constants.COPYFILE_FICLONE,
      filter(from, to) {
        if (!lstatSync(from).isSymbolicLink()) return !BUILD_STATE.test(basename(from));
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

interface LockedPackage {
  readonly version?: string;
  readonly resolved?: string;
  readonly integrity?: string;
  readonly optional?: true;
  readonly devOptional?: true;
}

type LockedPackages = Readonly<Record<string, LockedPackage>>;

/** Returns a package of `dir` that is not installed as `locked` says. `installed` has the origins of its packages. */
function outdatedPackage(dir: string, locked: LockedPackages, installed: LockedPackages = {}): string | undefined {
  return Object.entries(locked).find(([path, { version, resolved, integrity, optional, devOptional }]) => {
    if (!path.includes('node_modules/') || (version ?? resolved) === undefined) return false;
    const [manifest, origin] = [readJson(join(dir, path, 'package.json')), installed[path]];
    if (manifest === undefined) return !(optional ?? devOptional);
    if (version !== undefined && manifest.version !== version) return true;
    // Two commits or archives may have the same version, and a mirror has the same archive at another URL.
    return integrity && origin?.integrity ? integrity !== origin.integrity : resolved !== origin?.resolved;
  })?.[0];
}

/** By the file that says which packages to install. */
const INSTALLERS = {
  'npm-shrinkwrap.json': 'npm ci --no-audit --no-fund',
  'package-lock.json': 'npm ci --no-audit --no-fund',
  // Without a terminal, pnpm replaces node_modules only in CI.
  'pnpm-lock.yaml': 'CI=true pnpm install --frozen-lockfile',
  'yarn.lock': 'yarn install',
  'bun.lock': 'bun install',
  'bun.lockb': 'bun install',
  'package.json': 'npm install --no-audit --no-fund',
};

/** Returns what is wrong with the packages that were copied to `dir`, if anything is, and the command that installs them. */
export function neededInstall(dir: string, { trees, changed }: Sources): { what: string; command: string } | undefined {
  const [old, working] = [join(trees.old, dir), join(trees.working, dir)];
  const [file, command] = Object.entries(INSTALLERS).find(([name]) => existsSync(join(old, name))) ?? [];
  if (file === undefined || command === undefined) return undefined;
  const [wanted, current] = [old, working].map((root) => readJson(join(root, file)));
  // npm's record of what it has installed. The members of a workspace have none.
  const installed = readJson(join(old, 'node_modules/.package-lock.json'));
  const difference = (): string | undefined => {
    if (wanted?.packages) return outdatedPackage(old, wanted.packages, (installed ?? current)?.packages);
    if (file !== 'package.json') return changed.find((name) => name === join(dir, file));
    const [before, after] = [wanted, current].map((each) => ({ ...each?.devDependencies, ...each?.dependencies }));
    return installed && Object.keys(before).find((name) => before[name] !== after[name]);
  };
  // patch-package changes packages after their installation.
  const what =
    difference() ?? changed.find((name) => isInside(name, join(dir, 'patches')) && /\+.*\.patch$/.test(name));
  return what === undefined ? undefined : { what, command };
}
