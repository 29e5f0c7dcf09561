/** Looks at paths that may be missing or unreadable. */
import { type Dirent, lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync, type Stats } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { attempt } from '../../util/attempt.ts';

/** Does not follow a link. */
export const statsOf = (path: string): Stats | undefined => attempt(() => lstatSync(path));

export const textOf = (path: string): string => attempt(() => readFileSync(path, 'utf8')) ?? '';

export const jsonOf = (path: string) => attempt(() => JSON.parse(textOf(path).trim()));

/** Resolves the links in the part of an absolute path that exists. */
export const realPathOf = (path: string): string =>
  attempt(() => realpathSync(path)) ?? join(realPathOf(dirname(path)), basename(path));

export const targetOf = (link: string): string => resolve(dirname(link), readlinkSync(link));

/** Returns /a and /a/b for /a/b. */
export const lineageOf = (path: string): string[] =>
  dirname(path) === path ? [] : [...lineageOf(dirname(path)), path];

/** Does not follow links. */
export function entriesBelow(directory: string, isWanted: (entry: Dirent) => boolean): string[] {
  return (attempt(() => readdirSync(directory, { withFileTypes: true })) ?? []).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (isWanted(entry)) return [path];
    return entry.isDirectory() ? entriesBelow(path, isWanted) : [];
  });
}

/** Returns a path and all that is below it, or undefined if that is more than `limit`, or cannot all be read. */
export function entriesUpTo(root: string, limit: number): string[] | undefined {
  const entries = [root];
  for (const path of entries) {
    const names = statsOf(path)?.isDirectory() ? attempt(() => readdirSync(path)) : [];
    if (names === undefined || entries.length + names.length > limit) return undefined;
    for (const name of names) entries.push(join(path, name));
  }
  return entries;
}
