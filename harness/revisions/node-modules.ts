/** Gives another revision's checkout the installed packages, which git does not have. */
import { constants, cpSync, existsSync, lstatSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Environment } from '../../util/environment.ts';
import { removeFile } from '../host/directories.ts';
import { listFiles, type Repository } from './git.ts';
import { copiedPackages } from './local-packages.ts';
import { jsonOf, realPathOf, statsOf, targetOf, textOf } from './paths.ts';
import type { Sources } from './sources.ts';
import { inOldTree, isInside } from './trees.ts';

/** Yarn's Plug'n'Play has a file in place of node_modules. */
const INSTALLED = ['node_modules', '.pnp.cjs'];
/** What tools remember of the working tree's build. */
const BUILD_STATE = /^\.cache$|\.tsbuildinfo$/;

/**
 * Copies, because a build may change them. Copies none if they include a copy of the working tree's code, which an
 * installer would take for up to date. Resolves to the directories that need packages, relative to the root.
 */
export async function copyNodeModules(repository: Repository, sources: Sources): Promise<string[]> {
  const { trees, changed } = sources;
  const hasNewCode = copiedPackages(sources).some(({ source }) =>
    statsOf(join(trees.working, source))?.isFile() ? changed.includes(source) : changed.length > 0,
  );
  const patterns = [':(glob)**/package.json', ':(glob,exclude)**/node_modules/**'];
  const manifests = await listFiles(repository, '-co', '--exclude-standard', ...patterns);
  // A committed link that leaves the checkout leads nowhere, or to the working tree's packages.
  const lacksOwn = (path: string): boolean =>
    statsOf(path)?.isSymbolicLink() ? !isInside(targetOf(path), trees.old) : !existsSync(path);
  const directories = [...new Set(['.', ...manifests.map(dirname)])].filter((dir) =>
    INSTALLED.some((name) => existsSync(join(trees.working, dir, name)) && lacksOwn(join(trees.old, dir, name))),
  );
  for (const dir of directories) {
    mkdirSync(join(trees.old, dir), { recursive: true });
    if (!lacksOwn(join(trees.old, dir, 'node_modules'))) continue;
    removeFile(join(trees.old, dir, 'node_modules'));
    if (
      hasNewCode ||
      !existsSync(join(trees.working, dir, 'node_modules')) ||
      existsSync(join(trees.working, dir, '.pnp.cjs'))
    )
      continue;
    const [working, old] = [
      realpathSync(join(trees.working, dir, 'node_modules')),
      join(trees.old, dir, 'node_modules'),
    ];
    cpSync(working, old, {
      recursive: true,
      // Generated files must not look newer than the checkout's sources.
      preserveTimestamps: true,
      mode: constants.COPYFILE_FICLONE,
      filter(from, to) {
        if (!lstatSync(from).isSymbolicLink()) return !BUILD_STATE.test(basename(from));
        // The link to a workspace must lead to the old code, also if `npm link` has made it through a global directory.
        symlinkSync(inOldTree(inOldTree(realPathOf(targetOf(from)), { working, old }), trees), to);
        return false;
      },
    });
  }
  return directories;
}

/** pnpm would choose another store on another mount, and then refuse the copied packages. */
export function pnpmVariables({ trees, names }: Sources): Environment {
  const lock = names.find((name) => basename(name) === 'pnpm-lock.yaml');
  const record = lock === undefined ? '' : textOf(join(trees.working, dirname(lock), 'node_modules/.modules.yaml'));
  const store = /\bstoreDir"?: "?([^"\n]+)/.exec(record)?.[1];
  return store === undefined ? {} : { npm_config_store_dir: store, pnpm_config_store_dir: store };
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
    const [manifest, origin] = [jsonOf(join(dir, path, 'package.json')), installed[path]];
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
  // The root of a workspace installs for its members.
  const isRoot = file !== 'package.json' || existsSync(join(working, 'node_modules/.package-lock.json'));
  if (isRoot && !INSTALLED.some((name) => existsSync(join(old, name)))) return { what: 'installation', command };
  const [wanted, current] = [old, working].map((root) => jsonOf(join(root, file)));
  // npm's record of what it has installed. The members of a workspace have none.
  const installed = jsonOf(join(old, 'node_modules/.package-lock.json'));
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

function isLocked(lock: string, name: string, version: string): boolean {
  // As pnpm and Bun, Yarn 2 and Yarn 1 write it.
  const spellings = [`${name}@${version}`, `${name}@npm:${version}`, `${name}/-/${basename(name)}-${version}.tgz`];
  return spellings.some((text) => [...'":#\'('].some((end) => lock.includes(text + end)));
}

/** npm's lock file has the name and the version apart. */
function lockText(path: string): string {
  if (!path.endsWith('.json')) return textOf(path);
  const packages: LockedPackages = jsonOf(path)?.packages ?? {};
  return JSON.stringify(Object.entries(packages).map(([name, { version }]) => `${name}@${version}`));
}

/** Returns a package among the working tree's `files` that has a version which only the old lock file lists. */
export function uninstalledUpdate(files: readonly string[], { trees, changed }: Sources): string | undefined {
  for (const lock of changed.filter((name) => Object.hasOwn(INSTALLERS, basename(name)))) {
    const [before = '', after = ''] = [trees.old, trees.working].map((root) => lockText(join(root, lock)));
    for (const file of files.filter((each) => /\/node_modules\/.*\/package\.json$/.test(each))) {
      const { name = '', version = '' } = jsonOf(file) ?? {};
      if (!isInside(file, join(trees.working, dirname(lock))) || !after.includes(`${name}@`)) continue;
      if (isLocked(before, name, version) && !isLocked(after, name, version)) return `${name}@${version}`;
    }
  }
  return undefined;
}
