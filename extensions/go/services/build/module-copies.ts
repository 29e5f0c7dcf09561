/** Go refuses an overlay inside its module cache, so a module that the build changes is copied to hearsay's cache. */
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, linkSync, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDirectory, markUsed, removeEntry, temporaryName } from '../../../sandbox/build-cache.ts';

export interface ModuleVersion {
  readonly Path: string;
  readonly Version: string;
}

/** Where the copy of a module version is, if there is one. */
export function copyPath({ Path, Version }: ModuleVersion): string {
  return join(cacheDirectory(), `${createHash('sha256').update(`${Path}@${Version}`).digest('hex')}.module`);
}

/**
 * Returns the copy of `directory`, which is in Go's module cache. Its files may be hard links: change them only by an
 * overlay.
 */
export function copyModule(module: ModuleVersion, directory: string): string {
  const copy = copyPath(module);
  if (markUsed(copy)) return copy;
  const partial = temporaryName(copy);
  try {
    removeEntry(partial);
    copyTree(directory, partial);
    // Modules that predate go.mod have none.
    if (!existsSync(join(partial, 'go.mod'))) writeFileSync(join(partial, 'go.mod'), `module ${module.Path}\n`);
    renameSync(partial, copy);
  } catch (error) {
    // A concurrent build may have been faster.
    if (!existsSync(copy)) throw error;
  } finally {
    removeEntry(partial);
  }
  return copy;
}

/** Unlike `cpSync`, makes the directories writable, so that the copy can be evicted. */
function copyTree(from: string, to: string): void {
  mkdirSync(to);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) copyTree(source, target);
    else linkOrCopy(source, target);
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch {
    copyFileSync(source, target);
  }
}
