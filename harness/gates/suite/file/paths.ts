/** Paths in hearsay.yaml are relative to the file, and those of the library to the current directory. */

import { existsSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { shellQuote } from '../../../../util/shell-quote.ts';
import { isProtocolFile } from '../../../app/load-custom-protocols.ts';
import { isSetting } from '../../../app/options/parse-upgrade.ts';
import { builtinSystems } from '../../../app/subjects/builtin-systems.ts';
import type { Options } from './options.ts';

const isExplicit = (path: string): boolean => /^\.\.?(\/|$)/.test(path);

/** Keeps a leading `./`, which tells a path from a name. */
export function pathFrom(dir: string, path: string): string {
  if (isAbsolute(path) || resolve(dir) === resolve()) return path;
  const joined = join(dir, path);
  return isAbsolute(joined) || isExplicit(joined) ? joined : `./${joined}`;
}

const partsOf = (text: string): string[] => text.split(',').map((part) => part.trim());

/** `dir` is the file's directory. A file may not exist before `build` has run, so the form of a value decides first. */
export function withResolvedPaths(options: Options, dir: string): Options {
  const path = (text: string): string => pathFrom(dir, text);
  const isFile = (text: string): boolean => isExplicit(text) || existsSync(join(dir, text));
  // The alternatives are a program on the PATH, and a Go package with its version.
  const isBuild = (text: string): boolean => isFile(text) || /^[^@]*\/[^@]*$/.test(text);
  const hasImage = options.image !== undefined;
  const upgrade = (text: string): string => {
    const isPath = /\.(conf|json|ya?ml|[cm]js)(#.*)?$/.test(text) || (hasImage ? isExplicit(text) : isBuild(text));
    return isPath && !isSetting(text) ? path(text) : text;
  };
  const command = (text: string): string => {
    if (existsSync(join(dir, text)) || (!/\s/.test(text) && isBuild(text))) return path(text);
    return text.replace(/(?<!\S)[\w./-]+(?!\S)/g, (word) =>
      (/[./]/.test(word) && isFile(word)) || /\/.*\.[a-z]+$/.test(word) ? shellQuote(path(word)) : word,
    );
  };
  const resolvers: Readonly<Record<string, (text: string) => unknown>> = {
    system: (text) => (builtinSystems().has(text) ? text : path(text)),
    // With an image, the binary is inside it.
    binary: (text) => (!hasImage && isBuild(text) ? path(text) : text),
    config: path,
    plan: path,
    program: command,
    protocol: (text) => partsOf(text).map((part) => (isProtocolFile(part) ? path(part) : part)),
    upgradeTo: () =>
      [options.upgradeTo]
        .flat()
        .map(String)
        .flatMap((text) => (text.includes('#') ? text : partsOf(text)))
        .map(upgrade),
  };
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, resolvers[name]?.(String(value)) ?? value]),
  );
}
