/** Checks another revision out, builds it, and loads the old side of each scenario. */

import { existsSync, mkdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseUpgrade } from '../../../app/options/parse-upgrade.ts';
import { separateCaches, type TouchedSources, touchSources } from '../../../app/revisions/build-caches.ts';
import { checkOut } from '../../../app/revisions/checkout.ts';
import { Cleanup } from '../../../app/revisions/cleanup.ts';
import type { Repository } from '../../../app/revisions/git.ts';
import { preserveTag, tagImage } from '../../../app/revisions/image-tags.ts';
import { fileClockMs } from '../../../app/revisions/keep-build.ts';
import { copyNodeModules, neededInstall } from '../../../app/revisions/node-modules.ts';
import { oldBuildVariables } from '../../../app/revisions/old-environment.ts';
import { OldPython } from '../../../app/revisions/python.ts';
import { runBuild } from '../../../app/revisions/run-build.ts';
import { compareSources, type Sources } from '../../../app/revisions/sources.ts';
import { inOldTree } from '../../../app/revisions/trees.ts';
import type { Image } from '../../../clusters/docker/image/image-ids.ts';
import type { Environment } from '../../../host/environment.ts';
import { UserError } from '../../../model/errors.ts';
import { addSecretArguments } from '../../../util/mask.ts';
import type { Scenario, Suite } from '../suite.ts';
import { type BuiltCheckout, changedPart, isolateSide } from './isolate-side.ts';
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

export interface OldBuild {
  /** A changed file that may look older than the old build's output. */
  readonly untouched: string | undefined;
  /** By scenario. */
  readonly sides: ReadonlyMap<string, LocatedSide>;
  /** The tracked files in which the working tree differs. */
  readonly changed: readonly string[];
  /** Call it once the working tree is built. Rejects with a UserError if that has changed what the sides run. */
  afterNextBuild(): Promise<void>;
}

/** Rejects with a UserError, whose message calls the revision "it". */
export async function buildRevision(
  suite: Suite,
  { repository, commit, label }: OldRevision,
  context: BuildContext,
): Promise<OldBuild> {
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
  addSecretArguments([build]);
  const sources = await compareSources(repository, trees);
  const python = sources.names.some((name) => name.endsWith('.py')) ? new OldPython(sources, scratch.path) : undefined;
  const variables = (): Environment => python?.addTo(oldBuildVariables(trees)) ?? oldBuildVariables(trees);
  const run: RunCommand = (command, cwd) =>
    runBuild(command, { cwd, variables: variables(), scratch, signal, output: 'stderr' });
  await installPackages(await copyNodeModules(repository, trees), sources, build, { run, log });
  const startMs = await fileClockMs(scratch.path);
  const tags = new Cleanup();
  const sides = new Map<string, LocatedSide>();
  let touched: TouchedSources | undefined;
  try {
    if (build !== undefined) {
      await separateCaches(sources, commit, scratch.path);
      for (const image of imagesOf([...scenarios, ...suite.scenarios])) await preserveTag(image, tags);
      log(`building ${label}: ${build.trim()}`);
      if (!(await run(build, dir)))
        throw new UserError('its build failed', build, 'choose another revision, or add --allow-regression');
    }
    if (oldBuildVariables(trees).GOWORK !== undefined)
      log(`warning: GOWORK leads into the working tree, so ${label} may load the new code; unset it`);
    const kept = new Map<unknown, string | undefined>();
    if ((build ?? suite.build) !== undefined)
      for (const image of imagesOf(scenarios)) kept.set(image.name, await tagImage(image, cleanup));
    // Which values are paths depends on the files that the build has written.
    for (const { name, options } of readOldSuite(suite, dir, oldPath).scenarios) {
      const image = kept.get(options.image) ?? options.image;
      const upgradeTo = options.upgradeTo && [options.upgradeTo].flat().map((part) => kept.get(part) ?? part);
      sides.set(
        name,
        await isolateSide(
          { ...options, image, upgradeTo },
          { trees, scratch: scratch.path, python, startMs, overwritten },
        ),
      );
    }
  } finally {
    if (build !== undefined) touched = await touchSources(sources, scratch.path);
    if (touched?.refused !== undefined)
      log(`warning: cannot touch ${touched.refused}, so a shared build directory may keep the output of ${label}`);
    for (const name of await tags.run()) log(`warning: could not remove ${name}`);
    for (const path of python?.keepPackages(startMs) ?? []) overwritten.add(path);
  }
  const afterNextBuild = async (): Promise<void> => {
    touched?.restore();
    let lost = python?.lostPackage();
    for (const side of sides.values()) lost ??= await changedPart(side);
    if (lost !== undefined)
      throw new UserError(
        "the working tree's build replaced one of its files",
        lost,
        'build and install inside the repository',
      );
  };
  return { sides, changed: sources.changed, untouched: touched?.refused, afterNextBuild };
}

/** Kubernetes pulls its images, so they are not among them. */
export function imagesOf(scenarios: readonly Scenario[]): Image[] {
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
  sources: Sources,
  build: string | undefined,
  { run, log }: { readonly run: RunCommand; log(line: string): void },
): Promise<void> {
  if (/\b(npm|pnpm|yarn|bun) (ci|i|install)\b/.test(build ?? '')) return;
  for (const dir of directories) {
    const { what, command } = neededInstall(dir, sources) ?? {};
    if (command === undefined) continue;
    log(`the other revision needs another ${what}: ${command}`);
    if (!(await run(command, join(sources.trees.old, dir))))
      throw new UserError(
        'its packages could not be installed',
        command,
        'install them in build, or add --allow-regression',
      );
  }
}
