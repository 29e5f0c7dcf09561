/** Identifies the version of a user's program by hashing the files that its command names. */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { findUp } from '../../harness/host/find-up.ts';
import { languageOf } from '../sandbox/languages.ts';

/** Returns a label such as `node, program 3f2a91c0`; undefined if the command names no file. */
export function programVersion(command: string): string | undefined {
  const args = existsSync(command) ? [command] : command.split(/[\s'"]+/);
  const files = args.filter((arg) => arg !== '' && existsSync(arg)).flatMap((arg) => filesOf(arg));
  if (files.length === 0) return undefined;
  const hash = createHash('sha256');
  for (const file of files) hash.update(`${basename(file)}\n`).update(readFileSync(file));
  return `node, program ${hash.digest('hex').slice(0, 8)}`;
}

function filesOf(path: string): readonly string[] {
  const language = languageOf(path);
  if (language === undefined) return statSync(path).isDirectory() ? [] : [path];
  // Hash the whole module, because the program may import its other packages.
  const dir = findUp(language.root, resolve(path));
  if (dir === undefined) return [];
  return readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((name) => language.sources.test(basename(name)))
    .sort()
    .map((name) => join(dir, name));
}
