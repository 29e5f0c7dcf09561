/** Lists the source files of a Go or Rust program without compiling it. */

import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { isDirectory } from '../../harness/app/execution/files.ts';
import { filesBelow } from '../../harness/app/subjects/identity/dependencies.ts';
import { findUp } from '../../harness/host/find-up.ts';
import { go } from './build-go.ts';
import { rust } from './build-rust.ts';
import { parseObjects, runGo, SIMULATOR_TARGET } from './go-command.ts';

const FILE_LISTS = ['GoFiles', 'CgoFiles', 'CFiles', 'HFiles', 'SFiles', 'EmbedFiles'] as const;
type ListedPackage = { readonly Dir?: string; readonly Standard?: true } & {
  readonly [list in (typeof FILE_LISTS)[number]]?: readonly string[];
};

/** Throws if they cannot be listed. */
export function sourcesOf(program: string): string[] {
  if (go.isProgram(program)) return [...new Set([{}, SIMULATOR_TARGET].flatMap((env) => goSources(program, env)))];
  return isDirectory(program) ? crateSources(program) : [program, ...crateSources(crateOf(program))];
}

function goSources(program: string, env: Readonly<Record<string, string>>): string[] {
  const [cwd, target] = isDirectory(program) ? [program, '.'] : [dirname(program), basename(program)];
  const args = ['list', '-e', '-deps', `-json=Dir,Standard,${FILE_LISTS.join()}`, target];
  const { isOk, stdout, stderr } = runGo(args, { given: program, cwd, env });
  if (!isOk) throw new Error(stderr);
  return parseObjects<ListedPackage>(stdout).flatMap(({ Dir = '', Standard, ...lists }) =>
    Standard ? [] : FILE_LISTS.flatMap((list) => lists[list] ?? []).map((name) => join(Dir, name)),
  );
}

const crateOf = (file: string): string => findUp(rust.root, dirname(file)) ?? dirname(file);

/** Includes the crates that it depends on by path. */
function crateSources(crate: string, seen = new Set<string>()): string[] {
  if (seen.has(crate)) return [];
  seen.add(crate);
  const manifest = join(crate, rust.root);
  const paths = existsSync(manifest) ? readFileSync(manifest, 'utf8').match(/(?<=\bpath\s*=\s*")[^"]+/g) : [];
  const others = (paths ?? []).map((path) => resolve(crate, path)).filter((path) => existsSync(join(path, rust.root)));
  return [
    ...filesBelow(crate, (file) => rust.sources.test(basename(file))),
    ...others.flatMap((other) => crateSources(other, seen)),
  ];
}
