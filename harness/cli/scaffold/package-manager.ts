/** The package manager of the project in the current directory, as its lock file shows. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { environmentFor } from '../../../util/environment.ts';
import { directoryWith, manifestIn } from './project.ts';

export interface PackageManager {
  readonly program: 'npm' | 'pnpm' | 'yarn';
  /** package.json if there is no lock file. */
  readonly lock: string;
  /** Has that file. */
  readonly directory: string;
  /** Installs the package manager, unless it comes with Node. */
  readonly setUp: string | undefined;
  /** Installs the project's packages. */
  readonly install: string;
}

export async function packageManager(): Promise<PackageManager> {
  const lock =
    ['package-lock.json', 'pnpm-lock.yaml', 'yarn.lock'].find((file) => directoryWith(file)) ?? 'package.json';
  const directory = directoryWith(lock) ?? '.';
  if (lock.endsWith('.json')) {
    const { dependencies, devDependencies } = manifestIn(directory);
    // npm 12 fetches from git only if told to.
    const hasGit = Object.values({ ...dependencies, ...devDependencies }).some((source) =>
      /^git(hub|lab)?[+:]/.test(String(source)),
    );
    const install = `npm ${lock === 'package.json' ? 'install' : 'ci'}${hasGit ? ' --allow-git=root' : ''}`;
    return { program: 'npm', lock, directory, setUp: undefined, install };
  }
  const program = lock === 'yarn.lock' ? 'yarn' : 'pnpm';
  // Yarn 2 and later have another lock format, another package and another flag.
  const isBerry = /^__metadata:/m.test(readFileSync(join(directory, lock), 'utf8'));
  const { stdout = '' } = await execa(program, ['--version'], {
    cwd: directory,
    reject: false,
    stdin: 'ignore',
    ...environmentFor('command'),
  });
  const version = /^\d+\.\d+\.\d+$/.test(stdout) && !(isBerry && stdout.startsWith('1.')) ? `@${stdout}` : '';
  // Node comes without Corepack. --force replaces the links of another installation.
  const setUp = `npm install --global --force ${isBerry ? '@yarnpkg/cli-dist' : program}${version}`;
  return {
    program,
    lock,
    directory,
    setUp,
    install: `${program} install --${isBerry ? 'immutable' : 'frozen-lockfile'}`,
  };
}
