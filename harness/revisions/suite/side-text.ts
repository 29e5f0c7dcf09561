/** The text in which a side can name the files that it loads: its members' command, and its scripts. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { isCode } from '../../app/subjects/identity/dependencies.ts';
import { isInstalled, isLockFile } from '../../app/subjects/identity/installed-packages.ts';
import { namedPaths } from '../isolation/named-paths.ts';
import { entriesBelow, statsOf, textOf } from '../paths.ts';
import { isInside } from '../trees.ts';
import type { BuiltCheckout } from './build-checkout.ts';
import { filesOf, type LocatedSide } from './locate-side.ts';

const MAX_TEXT_BYTES = 1_000_000;

const smallTextOf = (file: string): string =>
  (statsOf(file)?.size ?? 0) > MAX_TEXT_BYTES ? '' : ([textOf(file)].find((text) => !text.includes('\0')) ?? '');

/** Includes the files that a script names, such as one with a class path. */
function sideText({ command, build }: LocatedSide): string {
  const scripts = filesOf(build).filter((file) => !isInstalled(file) && !isLockFile(file));
  const named = scripts.flatMap((script) =>
    [...new Set(smallTextOf(script).match(/[\w./-]+/g))]
      .map((word) => join(dirname(script), word))
      .filter((path) => statsOf(path)?.isFile()),
  );
  return [command, ...[...new Set([...scripts, ...named])].map(smallTextOf)].join('\n');
}

/** Returns the absolute paths in that text, apart from the home directory itself. */
export function pathsNamedBy(side: LocatedSide): string[] {
  const line = { file: undefined, index: 0, text: sideText(side), isContinued: false };
  return namedPaths([line], process.env).flatMap(({ path }) => (isInside(homedir(), path) ? [] : path));
}

export const codeInOverlay = ({ outside, isolated }: BuiltCheckout): string[] =>
  outside.shadowed.filter((file) => isCode(isolated.overlay.shadowOf(file)));

/** Returns the code that exists only inside the overlay. Members run outside it. */
export const downloadsOf = (checkout: BuiltCheckout): string[] =>
  codeInOverlay(checkout).filter((file) => !existsSync(file));

/** Returns such a file that the side names. */
export function libraryInOverlay(side: LocatedSide, checkout: BuiltCheckout): string | undefined {
  const [downloads, { sources }] = [downloadsOf(checkout), checkout];
  if (downloads.length === 0 || side.build.parts.some(({ kind }) => kind === 'image')) return undefined;
  const [paths, names] = [new Set(pathsNamedBy(side)), new Set(sideText(side).match(/[\w.+-]+/g))];
  for (const own of [...filesOf(side.build), ...entriesBelow(sources.trees.old, (entry) => !entry.isDirectory())])
    names.delete(basename(own));
  return downloads.find(
    (file) =>
      paths.has(file) || paths.has(dirname(file)) || (names.has(basename(file)) && /[.\d]/.test(basename(file))),
  );
}
