/** Checks another revision out, builds it, and loads the old side of each scenario. */
import { existsSync, mkdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseUpgrade } from '../../../app/options/parse-upgrade.ts';
import { checkOut } from '../../../app/revisions/checkout.ts';
import { Cleanup } from '../../../app/revisions/cleanup.ts';
import type { Repository } from '../../../app/revisions/git.ts';
import { type Image, preserveTag, tagImage } from '../../../app/revisions/image-tags.ts';
import { fileClockMs } from '../../../app/revisions/keep-build.ts';
import { changedLockFile, copyNodeModules, outdatedPackage } from '../../../app/revisions/node-modules.ts';
import { oldBuildVariables, sharedCodePaths } from '../../../app/revisions/old-environment.ts';
import { runBuild } from '../../../app/revisions/run-build.ts';
import { inOldTree, type Trees } from '../../../app/revisions/trees.ts';
import { UserError } from '../../../model/errors.ts';
import type { Scenario, Suite } from '../suite.ts';
import { type BuiltCheckout, isolateSide } from './isolate-side.ts';
import type { LocatedSide } from './locate-side.ts';
import { copyMissingFiles } from './missing-files.ts';
import { readOldSuite } from './old-suite.ts';

export interface BuildContext extends Pick<BuiltCheckout, 'overwritten'> {
  readonly signal: AbortSignal;
  readonly cleanup: Cleanup;
  log(line: string): void;
}

export interface OldRevision {
  readonly repository: Repository;
  readonly commit: string;
  readonly label: string;
}

/** Resolves to the sides by scenario. Rejects with a UserError, whose message calls the revision "it". */
export async function buildRevision(
  suite: Suite,
  { repository, commit, label }: OldRevision,
  context: BuildContext,
): Promise<Map<string, LocatedSide>> {
  const { cleanup, log, signal, overwritten } = context;
  const scratch = cleanup.scratch();
  const trees = await checkOut(commit, repository, scratch, signal);
  const dir = inOldTree(realpathSync(dirname(suite.path)), trees);
  const oldPath = [join(dir, basename(suite.path))].find(existsSync);
  const copied = await copyMissingFiles(suite, repository, trees, oldPath !== undefined);
  const missing = new Set([...(oldPath === undefined ? [suite.path] : []), ...copied]);
  if (missing.size > 0) log(`note: ${label} gets from the working tree what it lacks: ${[...missing].join(', ')}`);
  mkdirSync(dir, { recursive: true });
  const { build, scenarios } = readOldSuite(suite, dir, oldPath);
  const run: RunCommand = (command, cwd) =>
    runBuild(command, { cwd, variables: oldBuildVariables(trees), scratch, signal, output: 'stderr' });
  await installPackages(await copyNodeModules(repository, trees), trees, build, { run, log });
  const startMs = await fileClockMs(scratch.path);
  const tags = new Cleanup();
  try {
    if (build !== undefined) {
      for (const image of imagesOf([...scenarios, ...suite.scenarios])) await preserveTag(image, tags);
      log(`building ${label}: ${build.trim()}`);
      if (!(await run(build, dir)))
        throw new UserError('its build failed', build, 'choose another revision, or add --allow-regression');
    }
    for (const name of sharedCodePaths(trees))
      log(`warning: ${name} leads into the working tree, so ${label} may load the new code; unset it`);
    const kept = new Map<unknown, string | undefined>();
    if ((build ?? suite.build) !== undefined)
      for (const image of imagesOf(scenarios)) kept.set(image.name, await tagImage(image, cleanup));
    const sides = new Map<string, LocatedSide>();
    // Which values are paths depends on the files that the build has written.
    for (const { name, options } of readOldSuite(suite, dir, oldPath).scenarios) {
      const image = kept.get(options.image) ?? options.image;
      const upgradeTo = options.upgradeTo && [options.upgradeTo].flat().map((part) => kept.get(part) ?? part);
      sides.set(
        name,
        await isolateSide({ ...options, image, upgradeTo }, { trees, scratch: scratch.path, startMs, overwritten }),
      );
    }
    return sides;
  } finally {
    for (const name of await tags.run()) log(`warning: could not remove ${name}`);
  }
}

/** Kubernetes pulls its images, so they are not among them. */
function imagesOf(scenarios: readonly Scenario[]): Image[] {
  const images = scenarios.flatMap(({ options: { image, upgradeTo, cluster, dockerHost } }) => {
    if (image === undefined || cluster === 'kubernetes') return [];
    const newImage = upgradeTo && parseUpgrade([upgradeTo].flat().map(String)).build;
    return [image, newImage || []].flat().map((name) => ({ name, host: [dockerHost].flat()[0] }));
  });
  return [...new Map(images.map((image) => [image.name, image])).values()];
}

type RunCommand = (command: string, cwd: string) => Promise<boolean>;

/** `directories` have got a copy of the working tree's packages. */
async function installPackages(
  directories: readonly string[],
  trees: Trees,
  build: string | undefined,
  { run, log }: { readonly run: RunCommand; log(line: string): void },
): Promise<void> {
  if (/\b(npm|pnpm|yarn|bun) (ci|i|install)\b/.test(build ?? '')) return;
  for (const dir of directories) {
    const [lockFile, outdated] = [changedLockFile(dir, trees), outdatedPackage(join(trees.old, dir))];
    if (lockFile !== undefined)
      log(`warning: ${lockFile} has changed, but both sides get the installed packages; install them in build`);
    if (outdated === undefined) continue;
    log(`the other revision needs another ${outdated}: npm ci`);
    if (!(await run('npm ci --no-audit --no-fund', join(trees.old, dir))))
      throw new UserError('npm ci failed', undefined, 'choose another revision, or add --allow-regression');
  }
}
