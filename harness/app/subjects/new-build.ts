/** Resolves the binary, image or module that `--upgrade-to` names. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Upgradable } from '../../../domain/model/plans/upgrade.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import type { NewBuild } from '../../clusters/common/backend.ts';
import { findBuild, findProgram } from '../../clusters/requirements.ts';
import { isProgramProtocol } from '../../clusters/sim/program-environment.ts';
import { withProtocolFiles } from '../load-custom-protocols.ts';
import { isModule } from '../options/parse-options.ts';
import { splitParts } from '../options/parse-upgrade.ts';
import { createProtocolSet, customProtocolsIn, type ProtocolSet } from '../protocol-registry.ts';

export const sameBuildError = (given: string): UserError =>
  new UserError('--upgrade-to names the build that members start with', given, 'name another one, or leave it out');

function areSameFiles(a: string, b: string): boolean {
  return statSync(a).size === statSync(b).size && readFileSync(a).equals(readFileSync(b));
}

/** Resolves the new build of a real system, whose members start with `program`, or in `image`. Throws a UserError. */
export function resolveNewBuild(given: string, program: string, image: string | undefined): NewBuild {
  const isPath = /^\.{0,2}\//.test(given);
  if (image !== undefined) {
    if (isPath)
      throw new UserError('with --image, an upgrade needs an image too', given, 'pass a name such as redis:8');
    if (given === image) throw sameBuildError(given);
    return { image: given };
  }
  const found = findBuild(given);
  if (found === undefined) {
    const hint =
      !isPath && /[:/]/.test(given)
        ? 'to upgrade to an image, start from one with --image'
        : 'pass a binary, an image, a configuration file, or NAME=VALUE';
    throw new UserError('--upgrade-to is neither a file nor a program on the PATH', given, hint);
  }
  const old = findProgram(process.env, program);
  if (old !== undefined && areSameFiles(old, found)) throw sameBuildError(given);
  return { program: found };
}

/**
 * Returns the protocols with the module at `given` as the new version of the custom protocol of its name. Rejects with
 * a UserError.
 */
export async function withNewModule(protocols: ProtocolSet, given: string): Promise<ProtocolSet> {
  if (!isModule(given) || !existsSync(given)) {
    const hint = "pass NAME=VALUE or your protocol's new module, or add --system NAME";
    throw new UserError('--upgrade-to is neither a setting nor an existing module', given, hint);
  }
  const file = resolve(given);
  const [next] = [...(await withProtocolFiles(new Map(), [file])).values()] as [AnyProtocol];
  const { files } = protocols.sources;
  const index = customProtocolsIn(protocols.byName).findIndex(({ name }) => name === next.name);
  const [old, oldFile] = [protocols.byName.get(next.name), files[index]];
  if (old === undefined || oldFile === undefined) {
    const hint = 'pass the old version with --protocol ./FILE.mjs, and give both the same name';
    throw new UserError(`--upgrade-to defines ${next.name}, which is no custom protocol of this run`, given, hint);
  }
  if (resolve(oldFile) === file) throw sameBuildError(given);
  const byName = new Map(protocols.byName).set(next.name, withNewVersion(old, next, given));
  return createProtocolSet(byName, { ...protocols.sources, newFiles: files.with(index, file) });
}

/** Throws a UserError if the two cannot share a channel. */
export function withNewVersion(old: AnyProtocol, next: AnyProtocol, given?: string): Upgradable<AnyProtocol> {
  if (isProgramProtocol(old) !== isProgramProtocol(next) || old.role !== next.role) {
    const hint = 'both versions need the same role, and both or neither a program';
    throw new UserError(`the new version of ${next.name} is another kind of protocol`, given, hint);
  }
  return { ...old, newVersion: next };
}

export const needsGoError = (flag: string, given: string | undefined): UserError =>
  new UserError(`${flag} needs --system or a Go protocol`, given, 'add --system NAME or --protocol memberlist');

/** Rethrows `error`, or a more helpful one if the part of `--upgrade-to` that it refuses is a git revision. */
export async function explainRevision(error: unknown, upgradeTo: readonly string[]): Promise<never> {
  const refused = splitParts(upgradeTo).find((part) => error instanceof UserError && error.given === part);
  if (!refused || existsSync(refused)) throw error;
  const { commitOf, repositoryOf } = await import('../../revisions/git.ts');
  const repository = await repositoryOf('.', '.').catch(() => undefined);
  if ((await commitOf(refused, repository).catch(() => undefined)) === undefined) throw error;
  const hint = 'use hearsay test --against, or pass a directory from git worktree add';
  throw new UserError('--upgrade-to takes no git revision', refused, hint);
}
