/** Makes sure that the old side runs nothing of the working tree, and nothing that the next build can overwrite. */

import { existsSync } from 'node:fs';
import { basename, delimiter, dirname, join, relative, resolve } from 'node:path';
import { groupsOf } from '../../../domain/model/claims/declarations.ts';
import { isIdentified } from '../../../domain/model/recorded/build.ts';
import { UserError } from '../../../util/errors.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { isProgramSource } from '../../app/declaration-points.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { copyPart, filesWrittenSince } from '../keep-build.ts';
import { oldMemberVariables } from '../old-environment.ts';
import { realPathOf } from '../paths.ts';
import { inOldTree, isInside } from '../trees.ts';
import { type BuiltCheckout, checkExecutable } from './build-checkout.ts';
import { type LocatedSide, locateSide } from './locate-side.ts';

/** Rejects with a UserError. */
export async function isolateSide(given: Scenario['options'], checkout: BuiltCheckout): Promise<LocatedSide> {
  const {
    sources: { trees },
    scratch,
    python,
    startMs,
  } = checkout;
  const installedBinary = given.binary && installedProgram(given.binary, checkout);
  const options = installedBinary ? { ...given, binary: installedBinary } : given;
  const side = await locateSide(options);
  const {
    build,
    subject: { only },
  } = side;
  const [, tagged] = groupsOf(only).find(([, { image }]) => image !== undefined && !image.includes('@sha256:')) ?? [];
  if (tagged !== undefined && options.image !== undefined && checkout.build !== undefined) {
    const hint = "name it as NAME@sha256:DIGEST, or build it as the file's image and leave the group's out";
    throw new UserError("a build could replace a group's image on both sides", tagged.image, hint);
  }
  const leaked = filesWrittenSince(startMs, build).filter((file) => !isInside(file, scratch.path));
  const program = only !== undefined && 'program' in only ? String(only.program) : undefined;
  // A relative program is looked up in the current directory, where it may not be built yet.
  const isRelative = /^[^/]+\//.test(program ?? '') && build.parts.some(({ kind }) => kind === 'binary');
  let binary = isRelative ? inOldTree(resolve(program ?? ''), trees) : undefined;
  for (const { kind, path, files = [] } of build.parts) {
    if (path === undefined || kind === 'hearsay') continue;
    const installed = files.find((file) => leaked.includes(file));
    const counterpart = inOldTree(path, trees);
    if (kind === 'binary' && program !== undefined && (installed !== undefined || !isInside(path, scratch.path))) {
      if (installed !== undefined) binary = copyPart(path, files, scratch.path);
      // An interpreter on the PATH may lie in the working tree, as that of a virtual environment does.
      else if (counterpart !== path && (program.includes('/') || existsSync(counterpart))) binary = counterpart;
    } else if (counterpart !== path && kind !== 'binary') {
      const hint = "name it by a relative path, in an adapter with new URL('./FILE', import.meta.url)";
      throw new UserError('it would run a file of the working tree', relative('', path) || '.', hint);
    }
  }
  if (program !== undefined && build.parts.some(({ kind }) => kind === 'binary')) {
    binary = installedProgram(program, checkout) ?? binary;
    if (isInside(binary ?? program, scratch.path)) checkExecutable(scratch);
    if (binary !== undefined && isInside(binary, trees.old) && !existsSync(binary)) {
      const hint = 'let `build` in hearsay.yaml create it, or install it outside the repository';
      throw new UserError('the old revision lacks the program', relative(trees.old, binary), hint);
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

/** Returns a program that the build has written outside the checkout, where it may not exist yet. */
function installedProgram(program: string, { isolated, outside }: BuiltCheckout): string | undefined {
  const directories = program.includes('/') ? [''] : (process.env.PATH ?? '').split(delimiter);
  for (const path of directories.map((directory) => resolve(directory, program))) {
    const own = [join(realPathOf(dirname(path)), basename(path)), realPathOf(path)].find((each) =>
      outside.shadowed.includes(each),
    );
    if (own !== undefined) return isolated.overlay.shadowOf(own);
    if (existsSync(path)) break;
  }
  return undefined;
}
