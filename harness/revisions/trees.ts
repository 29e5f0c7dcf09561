import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';

/** The roots of a repository's working tree, and of another revision's checkout. */
export interface Trees {
  readonly working: string;
  readonly old: string;
}

export const isInside = (path: string, root: string): boolean => (path + sep).startsWith(root + sep);

/** Returns the counterpart of an absolute path in the working tree, and any other path as it is. */
export function inOldTree(path: string, { working, old }: Trees): string {
  return isInside(path, working) && !isInside(path, old) ? join(old, relative(working, path)) : path;
}

/** Marks another revision's checkout, and holds the root of the working tree. */
export const CHECKOUT_MARKER = '.git/hearsay-checkout';

/** Returns the trees if an absolute path lies in another revision's checkout. */
export function treesAround(path: string): Trees | undefined {
  const marker = join(path, CHECKOUT_MARKER);
  if (existsSync(marker)) return { working: readFileSync(marker, 'utf8'), old: path };
  return dirname(path) === path ? undefined : treesAround(dirname(path));
}
