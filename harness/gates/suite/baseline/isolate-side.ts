/** Makes sure that the old side runs nothing of the working tree, and nothing that the next build can overwrite. */

import { existsSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { isProgramSource } from '../../../app/declaration-points.ts';
import { shellQuote } from '../../../app/execution/self-command.ts';
import { copyPart, filesWrittenSince, installedFiles } from '../../../app/revisions/keep-build.ts';
import { oldMemberVariables } from '../../../app/revisions/old-environment.ts';
import type { OldPython } from '../../../app/revisions/python.ts';
import { inOldTree, isInside, type Trees } from '../../../app/revisions/trees.ts';
import { digestOfFiles } from '../../../app/subjects/identity/digest.ts';
import { UserError } from '../../../model/errors.ts';
import { isIdentified } from '../../../model/recorded/build.ts';
import type { Scenario } from '../suite.ts';
import { type LocatedSide, locateSide } from './locate-side.ts';

export interface BuiltCheckout {
  readonly trees: Trees;
  readonly scratch: string;
  /** Undefined if the repository has no Python code. */
  readonly python: OldPython | undefined;
  /** The file time at which its build began. */
  readonly startMs: number;
  /** Collects the files that the build has written outside the checkout. */
  readonly overwritten: Set<string>;
}

/** Rejects with a UserError. */
export async function isolateSide(
  options: Scenario['options'],
  { trees, scratch, python, startMs, overwritten }: BuiltCheckout,
): Promise<LocatedSide> {
  const side = await locateSide(options);
  const {
    build,
    subject: { only },
  } = side;
  const built = { build, checkout: trees.old, written: filesWrittenSince(startMs, build) };
  for (const file of installedFiles(built)) overwritten.add(file);
  const program = only !== undefined && 'program' in only ? String(only.program) : undefined;
  // A relative program is looked up in the current directory, where it may not be built yet.
  const isRelative = /^[^/]+\//.test(program ?? '') && build.parts.some(({ kind }) => kind === 'binary');
  let binary = isRelative ? inOldTree(resolve(program ?? ''), trees) : undefined;
  for (const { kind, path, files = [] } of build.parts) {
    if (path === undefined || kind === 'hearsay') continue;
    const installed = files.find((file) => overwritten.has(file));
    const counterpart = inOldTree(path, trees);
    if (kind === 'binary' && program !== undefined && (installed !== undefined || !isInside(path, trees.old))) {
      if (installed !== undefined) binary = copyPart(path, files, scratch);
      // An interpreter on the PATH may lie in the working tree, as that of a virtual environment does.
      else if (counterpart !== path && (program.includes('/') || existsSync(counterpart))) binary = counterpart;
    } else if (installed !== undefined) {
      throw new UserError('both builds write the same file', installed, 'build it inside the repository');
    } else if (counterpart !== path && kind !== 'binary') {
      const hint = "name it by a relative path, in an adapter with new URL('./FILE', import.meta.url)";
      throw new UserError('it would run a file of the working tree', relative('', path) || '.', hint);
    }
  }
  const paths = options.image !== undefined || options.cluster === 'sim' ? undefined : oldMemberVariables(trees);
  const variables = paths && python && (await python.isNeededBy(build, startMs)) ? python.addTo(paths) : paths;
  const steps = Object.entries(variables ?? {}).map(([name, value = '']) => `export ${name}=${shellQuote(value)}`);
  if (options.program === undefined)
    return binary === undefined && steps.length === 0
      ? side
      : locateSide({ ...options, ...(binary && { binary }) }, variables);
  // A command such as `python3 -m node` finds its code in the current directory.
  if (!isIdentified(build)) steps.push(`cd ${shellQuote(inOldTree(resolve(), trees))}`);
  const command = String(options.program);
  const isShell = options.cluster !== 'sim' && !isProgramSource(command) && !/^\S+\.([cm]?[jt]s|wasm)$/.test(command);
  return isShell && steps.length > 0 ? locateSide({ ...options, program: [...steps, command].join(' && ') }) : side;
}

/** Resolves to a part of the old side that has changed since the side was located. */
export async function changedPart({ build }: LocatedSide): Promise<string | undefined> {
  for (const { path, files, digest } of build.parts)
    if (files !== undefined && (await digestOfFiles(files).catch(() => undefined)) !== digest) return path;
  return undefined;
}
