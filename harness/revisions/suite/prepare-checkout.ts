/** Makes a temporary checkout ready for its build. The old revision and the copy of the working tree are treated alike. */
import { existsSync, mkdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { names } from '../../../util/format.ts';
import type { Suite } from '../../gates/suite/suite.ts';
import type { Scratch } from '../../host/scratch.ts';
import { addSecretsOfCommand } from '../../host/secret-files.ts';
import { checkOut } from '../checkout.ts';
import type { Cleanup } from '../cleanup.ts';
import type { Repository } from '../git.ts';
import { type IsolatedBuild, isolateBuild } from '../isolation/isolated-build.ts';
import { copyLocalSettings, findLocalSettings, type LocalSetting, protectLocalSettings } from '../local-settings.ts';
import { copyNodeModules } from '../node-modules.ts';
import { OldPython } from '../python.ts';
import { compareSources, copyChanges, keepTimes, type Sources } from '../sources.ts';
import { inOldTree } from '../trees.ts';
import { copyGoWork, copyMissingFiles } from './missing-files.ts';
import { readOldSuite } from './old-suite.ts';

export interface BuildContext {
  readonly signal: AbortSignal;
  readonly cleanup: Cleanup;
  log(line: string): void;
}

export interface Revision {
  readonly repository: Repository;
  readonly commit: string;
  readonly label: string;
}

interface Preparation extends Revision {
  /** Whether the checkout gets the working tree's sources. */
  readonly isCopy?: boolean;
  /** The files of which a cache may have yet another version. */
  readonly changed?: readonly string[] | undefined;
  /** The directories that the overlay covers. By default, as many as it can. */
  readonly covered?: readonly string[] | undefined;
}

export interface Checkout extends BuildContext {
  readonly label: string;
  /** The commit, or a word for the working tree's sources. */
  readonly version: string;
  readonly settings: readonly LocalSetting[];
  /** The directory of hearsay.yaml. */
  readonly dir: string;
  /** As the user wrote it. */
  readonly build: string | undefined;
  readonly sources: Sources;
  readonly scratch: Scratch;
  readonly isolated: IsolatedBuild;
  /** The directories that have packages in the working tree. */
  readonly withPackages: readonly string[];
  /** Undefined if the repository has no Python code. */
  readonly python: OldPython | undefined;
  /** Which values are paths depends on the files that exist at the time. */
  readScenarios(): Suite['scenarios'];
}

/** Rejects with a UserError. */
export async function prepareCheckout(
  suite: Suite,
  { repository, commit, label, isCopy, changed = [], covered }: Preparation,
  context: BuildContext,
): Promise<Checkout> {
  const scratch = context.cleanup.scratch();
  const trees = await checkOut(commit, repository, scratch, context.signal);
  const local = await findLocalSettings(repository, suite.build ?? '', realpathSync(dirname(suite.path)));
  const settings = copyLocalSettings(local, trees);
  if (!isCopy && settings.length > 0 && suite.build !== undefined)
    context.log(`note: ${label} gets your local settings: ${names(settings.map(({ name }) => name))}`);
  if (isCopy) await copyChanges(repository, trees);
  const dir = inOldTree(realpathSync(dirname(suite.path)), trees);
  const oldPath = [join(dir, basename(suite.path))].find(existsSync);
  if (!isCopy) {
    const copied = await copyMissingFiles(suite, repository, trees, oldPath !== undefined);
    const missing = new Set([...(oldPath === undefined ? [suite.path] : []), ...copied]);
    if (missing.size > 0)
      context.log(`note: ${label} gets from the working tree what it lacks: ${[...missing].join(', ')}`);
  }
  mkdirSync(dir, { recursive: true });
  const read = (): Suite => (suite.scenarios.length === 0 ? suite : readOldSuite(suite, dir, oldPath));
  const { build } = read();
  addSecretsOfCommand([build], dir);
  const sources = await compareSources(repository, trees);
  copyGoWork(dir, sources);
  const withPackages = await copyNodeModules(repository, sources);
  const isolated = await isolateBuild(build ?? '', dir, sources, scratch, settings, covered);
  if (!isolated.overlay.isOpen) keepTimes(sources, changed);
  protectLocalSettings(settings, trees);
  const hasPython = sources.names.some((name) => name.endsWith('.py'));
  const python = hasPython ? new OldPython(sources, scratch.path, isolated.overlay) : undefined;
  return {
    ...context,
    label,
    version: isCopy ? 'working-tree' : commit,
    settings,
    dir,
    build,
    sources,
    scratch,
    isolated,
    withPackages,
    python,
    readScenarios: () => read().scenarios,
  };
}
