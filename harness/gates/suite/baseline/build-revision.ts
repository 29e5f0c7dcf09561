/** Checks another revision out, builds it, and loads the old side of each scenario. */

import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseUpgrade } from '../../../app/options/parse-upgrade.ts';
import { checkOut } from '../../../app/revisions/checkout.ts';
import { Cleanup } from '../../../app/revisions/cleanup.ts';
import type { Repository } from '../../../app/revisions/git.ts';
import { preserveTag, tagImage } from '../../../app/revisions/image-tags.ts';
import { separateCacheMounts } from '../../../app/revisions/isolation/cache-mounts.ts';
import { isolateBuild } from '../../../app/revisions/isolation/isolated-build.ts';
import { keepLinkedOutput } from '../../../app/revisions/isolation/keep-links.ts';
import { fileClockMs } from '../../../app/revisions/keep-build.ts';
import { copyNodeModules } from '../../../app/revisions/node-modules.ts';
import { oldBuildVariables } from '../../../app/revisions/old-environment.ts';
import { OldPython } from '../../../app/revisions/python.ts';
import { compareSources, copyChanges } from '../../../app/revisions/sources.ts';
import { inOldTree } from '../../../app/revisions/trees.ts';
import type { Image } from '../../../clusters/docker/image/image-ids.ts';
import { addSecretArguments } from '../../../util/mask.ts';
import type { Scenario, Suite } from '../suite.ts';
import { checkApart } from './check-apart.ts';
import { isolateSide } from './isolate-side.ts';
import type { LocatedSide } from './locate-side.ts';
import { copyGoWork, copyMissingFiles } from './missing-files.ts';
import { readOldSuite } from './old-suite.ts';
import { installPackages, runOldBuild } from './run-old-build.ts';

export interface BuildContext {
  readonly signal: AbortSignal;
  readonly cleanup: Cleanup;
  log(line: string): void;
}

export interface OldRevision {
  readonly repository: Repository;
  readonly commit: string;
  readonly label: string;
  /** Whether the checkout gets the working tree's sources. */
  readonly hasChanges?: boolean;
}

export interface OldBuild {
  /** By scenario. */
  readonly sides: ReadonlyMap<string, LocatedSide>;
  /** The tracked files in which the working tree differs. */
  readonly changed: readonly string[];
  /** Call it once the working tree is built. Rejects with a UserError if the sides would run code of that. */
  checkApart(): Promise<void>;
}

/** Rejects with a UserError, whose message calls the revision "it". */
export async function buildRevision(
  suite: Suite,
  { repository, commit, label, hasChanges }: OldRevision,
  context: BuildContext,
): Promise<OldBuild> {
  const { cleanup, log, signal } = context;
  const scratch = cleanup.scratch();
  const trees = await checkOut(commit, repository, scratch, signal);
  if (hasChanges) await copyChanges(repository, trees);
  const dir = inOldTree(realpathSync(dirname(suite.path)), trees);
  const oldPath = [join(dir, basename(suite.path))].find(existsSync);
  const copied = await copyMissingFiles(suite, repository, trees, oldPath !== undefined);
  const missing = new Set([...(oldPath === undefined ? [suite.path] : []), ...copied]);
  if (missing.size > 0) log(`note: ${label} gets from the working tree what it lacks: ${[...missing].join(', ')}`);
  mkdirSync(dir, { recursive: true });
  const { build, scenarios } = readOldSuite(suite, dir, oldPath);
  addSecretArguments([build]);
  const sources = await compareSources(repository, trees);
  copyGoWork(dir, sources);
  const withPackages = await copyNodeModules(repository, sources);
  const isolated = await isolateBuild(build ?? '', dir, sources, scratch);
  const hasPython = sources.names.some((name) => name.endsWith('.py'));
  const python = hasPython ? new OldPython(sources, scratch.path, isolated.overlay) : undefined;
  const checkout = { sources, scratch, isolated, python, signal, log };
  await installPackages(withPackages, checkout);
  const startMs = await fileClockMs(scratch.path);
  const tags = new Cleanup();
  const sides = new Map<string, LocatedSide>();
  try {
    if (build !== undefined) {
      await separateCacheMounts(sources, hasChanges ? randomUUID() : commit);
      for (const image of imagesOf([...scenarios, ...suite.scenarios])) await preserveTag(image, tags);
      log(`building ${label}: ${build.trim()}`);
      await runOldBuild(build, dir, checkout);
      // The working tree's build must not find a daemon that writes into the overlay.
      if (isolated.overlay.isOpen) scratch.killProcesses();
    }
    const built = { ...checkout, startMs, written: isolated.overlay.writtenSince(startMs) };
    await keepLinkedOutput(trees.old, isolated.overlay, built.written);
    python?.keepPackages(startMs);
    if (oldBuildVariables(trees).GOWORK !== undefined)
      log(`warning: GOWORK leads into the working tree, so ${label} may load the new code; unset it`);
    const kept = new Map<unknown, string | undefined>();
    if ((build ?? suite.build) !== undefined)
      for (const image of imagesOf(scenarios)) kept.set(image.name, await tagImage(image, cleanup));
    // Which values are paths depends on the files that the build has written.
    for (const { name, options } of readOldSuite(suite, dir, oldPath).scenarios) {
      const image = kept.get(options.image) ?? options.image;
      const upgradeTo = options.upgradeTo && [options.upgradeTo].flat().map((part) => kept.get(part) ?? part);
      sides.set(name, await isolateSide({ ...options, image, upgradeTo }, built));
    }
    return {
      sides,
      changed: sources.changed,
      checkApart: () => checkApart(sides.values(), built),
    };
  } finally {
    for (const name of await tags.run()) log(`warning: could not remove ${name}`);
  }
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
