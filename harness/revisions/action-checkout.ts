/** Checks out and builds a revision for the GitHub Action's inputs `build` and `args`, which need no hearsay.yaml. */
import { realpathSync } from 'node:fs';
import type { Environment } from '../../util/environment.ts';
import { InvariantError } from '../../util/errors.ts';
import type { Scratch } from '../host/scratch.ts';
import { checkOut } from './checkout.ts';
import type { Cleanup } from './cleanup.ts';
import { BuildContainers, type CloneBuild } from './containers/build-containers.ts';
import { git, repositoryOf } from './git.ts';
import { buildLines } from './isolation/build-lines.ts';
import { separateCacheMounts } from './isolation/cache-mounts.ts';
import { copyLocalSettings, findLocalSettings, protectLocalSettings } from './local-settings.ts';
import { oldBuildVariables } from './old-environment.ts';
import type { PendingRebuild } from './pending-rebuild.ts';
import { runBuild } from './run-build.ts';
import { compareSources, copyChanges } from './sources.ts';
import { inOldTree } from './trees.ts';

interface CheckoutOptions {
  /** In the working tree. */
  readonly cwd: string;
  readonly buildCommand: string;
  /** The flags of `nemesis`. */
  readonly args: readonly string[];
  /** Gets the checkout. */
  readonly scratch: Scratch;
  readonly pending: PendingRebuild;
  /** Gets what the build creates on Docker engines. */
  readonly containers: Cleanup;
  /** Removes the containers of the previous build. */
  removeContainers(): Promise<void>;
  warn(text: string): void;
  readonly signal: AbortSignal;
}

/**
 * Always a new checkout, where no earlier output can make the build skip a step. `directory` corresponds to `cwd`.
 * Without a commit, it has the working tree's sources.
 */
export async function checkOutForAction(commit: string | undefined, options: CheckoutOptions) {
  const { cwd, buildCommand, args, scratch, signal } = options;
  const repository = await repositoryOf(cwd);
  if (repository === undefined) throw new InvariantError('a baseline needs a repository');
  const trees = await checkOut(commit ?? (await git(repository, 'rev-parse', 'HEAD')), repository, scratch, signal);
  const directory = inOldTree(realpathSync(cwd), trees);
  const settings = copyLocalSettings(await findLocalSettings(repository, buildCommand, realpathSync(cwd)), trees);
  if (commit === undefined) await copyChanges(repository, trees);
  const sources = await compareSources(repository, trees);
  if (commit !== undefined && buildCommand !== '') {
    await separateCacheMounts(sources, commit);
    options.pending.add({ changed: sources.changed, covered: [] });
  }
  protectLocalSettings(settings, trees);
  const clone = {
    trees,
    scratch: scratch.path,
    lines: buildLines(buildCommand, directory, sources),
    settings,
    version: commit ?? 'working-tree',
    // Flags with an absolute path expect the build to write there, as through $GITHUB_WORKSPACE.
    usesWorkingTree: args.some((arg) => arg.includes(trees.working)),
  };
  return { directory, scratch: scratch.path, build: () => build(directory, clone, options) };
}

async function build(cwd: string, clone: CloneBuild, options: CheckoutOptions): Promise<boolean> {
  const { buildCommand, args, scratch, signal } = options;
  const run = (variables: Environment, prefix: string[] = []): Promise<boolean> =>
    runBuild(buildCommand, { cwd, variables, prefix, scratch, signal, output: 'stdout' });
  const variables = clone.usesWorkingTree ? {} : oldBuildVariables(clone.trees);
  // The build then deploys the very cluster that the flags name.
  if (args.some((arg) => /^--attach(=|$)/.test(arg))) return run(variables);
  await options.removeContainers();
  const containers = await BuildContainers.start(clone, options.containers);
  const isBuilt = await run(containers.addTo(variables), containers.prefix);
  if (containers.refusal !== undefined) options.warn(`the baseline cannot be compared: ${containers.refusal.message}`);
  return isBuilt && containers.refusal === undefined;
}
