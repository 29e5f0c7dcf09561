/**
 * Keeps the build of an old revision apart from the next one, which may overwrite an image tag or an installed file.
 */

import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, realpathSync, statSync, symlinkSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isIdentified, isSameBuild } from '../../domain/model/recorded/build.ts';
import type { LocatedBuild, LocatedPart } from '../app/subjects/build-identity.ts';
import { formatOf } from '../app/subjects/identity/dependencies.ts';
import { createNewDirectory } from '../host/directories.ts';
import type { Cleanup } from './cleanup.ts';
import { tagImage } from './image-tags.ts';
import { FILE_CLOCK_TICK_MS } from './sources.ts';

export interface BuiltRevision {
  readonly build: LocatedBuild;
  readonly checkout: string;
  /** The files of its parts that the build command wrote. Undefined if there is no such command. */
  readonly written: readonly string[] | undefined;
}

/** Resolves to a file time that is later than that of all existing files. */
export async function fileClockMs(scratch: string): Promise<number> {
  await sleep(FILE_CLOCK_TICK_MS);
  return statSync(createNewDirectory(join(scratch, `start-${randomUUID()}`))).ctimeMs;
}

export function filesWrittenSince(startMs: number, { parts }: LocatedBuild): string[] {
  // `cp -p` and `install -p` keep the modification time, but not this one.
  return parts
    .flatMap(({ files = [] }) => files)
    .filter((file) => existsSync(file) && statSync(file).ctimeMs >= startMs);
}

/** A container, or a Go service in the simulator, cannot load what a build has installed on this machine. */
const isIsolated = ({ kind, files }: LocatedPart): boolean =>
  kind === 'image' || (kind === 'package' && files === undefined);

const mayLoadAnything = ({ kind, path }: LocatedPart): boolean =>
  kind !== 'package' && path !== undefined && (!existsSync(path) || ['script', 'directory'].includes(formatOf(path)));

/** Returns the parts with code that members run, and that the build command wrote. */
function productsOf({ build, written = [] }: BuiltRevision): LocatedPart[] {
  const isProduct = (file: string): boolean =>
    written.includes(file) && existsSync(file) && (formatOf(file) !== 'data' || /\.(jar|wasm|so[.\d]*)$/.test(file));
  return build.parts.filter(({ kind, files = [] }) => kind !== 'adapter' && files.some(isProduct));
}

/** Returns why the next build might change what this one runs, even if all its parts are kept. */
export function whyNotKept(old: BuiltRevision): string | undefined {
  const { build, written } = old;
  if (!isIdentified(build)) return 'the build cannot be identified';
  if (build.parts.some(isIsolated)) return undefined;
  const script = build.parts.find(mayLoadAnything);
  if (script !== undefined) return `${script.name} may load files that hearsay cannot see`;
  return written === undefined || productsOf(old).length > 0
    ? undefined
    : 'the build wrote no code that hearsay can see';
}

/** Returns why the difference between two builds may lie in something that both sides would share. */
export function whyNotDistinct(old: BuiltRevision, next: LocatedBuild): string | undefined {
  if (old.build.parts.some(isIsolated)) return undefined;
  const hasChanged = ({ digest }: LocatedPart): boolean => next.parts.every((part) => part.digest !== digest);
  const differs = old.written === undefined ? !isSameBuild(old.build, next) : productsOf(old).some(hasChanged);
  return differs ? undefined : 'the files that hearsay can see are the same on both sides';
}

/**
 * Tags the image, and copies what was built outside the checkout into `directory`. Returns them as values of
 * `--against`.
 */
export async function keepBuild(old: BuiltRevision, directory: string, cleanup: Cleanup): Promise<string[]> {
  const { build, checkout, written = [] } = old;
  const image = build.parts.find(({ kind }) => kind === 'image');
  const copies = build.parts.flatMap(({ path, files = [] }) =>
    path === undefined || path.startsWith(checkout + sep) || !files.some((file) => written.includes(file))
      ? []
      : copyPart(path, files, directory),
  );
  return image === undefined ? copies : [(await tagImage(image, cleanup)) ?? image.name, ...copies];
}

/** Keeps the layout, for relative imports, and the name, on which some programs dispatch. */
export function copyPart(path: string, files: readonly string[], directory: string): string {
  const root = createNewDirectory(join(directory, `kept-${randomUUID()}`));
  for (const file of files) cpSync(file, join(root, 'files', file), { dereference: true });
  const copy = join(root, 'files', realpathSync(path));
  if (basename(copy) === basename(path)) return copy;
  symlinkSync(copy, join(root, basename(path)));
  return join(root, basename(path));
}
