/** Chooses and creates a run's output directory. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { createOutputDirectory, type OutputDirectory } from './files.ts';

/** Returns a path such as `runs/2026-11-22-16-05-59-SEED`, with a numeric suffix if that exists. */
export function defaultRunDirectory(seed: string, now: Date, root = 'runs'): string {
  const stamp = now.toISOString().slice(0, 19).replace(/[T:]/g, '-');
  // A seed may contain any printable character; a directory name should not.
  const slug = seed
    .replace(/[^A-Za-z0-9]+/g, '-')
    .replace(/^-+|-+$/g, '')
    .slice(0, 32);
  const base = join(root, slug === '' ? stamp : `${stamp}-${slug}`);
  let path = base;
  for (let count = 2; existsSync(path); count++) path = `${base}-${count}`;
  return path;
}

const HINT = 'choose a new directory with --out';

/** Creates the directory given by `--out`, or a default one. Throws a UserError if it cannot be used. */
export function createRunDirectory(out: string | undefined, seed: string, now: Date, root?: string): OutputDirectory {
  if (out !== undefined) return createOutputDirectory(out, HINT);
  for (;;) {
    const path = defaultRunDirectory(seed, now, root);
    try {
      return createOutputDirectory(path, HINT);
    } catch (error) {
      // If a concurrent run with the same seed took this name, retry with the next suffix.
      if (!(error instanceof UserError) || defaultRunDirectory(seed, now, root) === path) throw error;
    }
  }
}
