/** The tracked files of the working tree and of another revision's checkout. */
import { lstatSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { digestOfFiles } from '../subjects/identity/digest.ts';
import { listFiles, type Repository } from './git.ts';
import type { Trees } from './trees.ts';

/** Names are relative to the roots. */
export interface Sources {
  readonly trees: Trees;
  /** What either tree tracks, with its submodules. */
  readonly names: readonly string[];
  readonly changed: readonly string[];
}

/** Does not follow a link. Returns undefined if the path cannot be reached. */
export function statsOf(path: string): Stats | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}

/** Compares what the builds will read. `git diff` would write the index, and see neither filters nor submodules' files. */
export async function compareSources(repository: Repository, trees: Trees): Promise<Sources> {
  const lists = [repository, { cwd: trees.old }].map((place) => listFiles(place, '--recurse-submodules'));
  const names = [...new Set((await Promise.all(lists)).flat())].sort();
  const changed: string[] = [];
  for (const name of names) {
    const [old, working] = await Promise.all([trees.old, trees.working].map((root) => contentOf(join(root, name))));
    if (old !== working) changed.push(name);
  }
  return { trees, names, changed };
}

async function contentOf(path: string): Promise<string | undefined> {
  const stats = statsOf(path);
  if (stats?.isSymbolicLink()) return readlinkSync(path);
  return stats?.isFile() ? digestOfFiles([path]).catch(() => undefined) : undefined;
}
