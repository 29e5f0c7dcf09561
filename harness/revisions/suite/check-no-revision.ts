/** Tells a value of `nemesis --against` from a revision that the repository lacks. */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { UserError, unknownName } from '../../../util/errors.ts';
import { imageIdOf } from '../../clusters/docker/image/image-ids.ts';
import { findBuild } from '../../clusters/requirements.ts';
import type { Scenario, Suite } from '../../gates/suite/suite.ts';
import { commitOf, type Repository, tryGit } from '../git.ts';

/** Rejects with a UserError if `against`, which git does not know, can only be meant as a revision. */
export async function checkNoRevision(
  against: string,
  { path, scenarios }: Suite,
  repository: Repository | undefined,
): Promise<void> {
  const what = 'unknown revision for --against';
  if (await commitOf(`origin/${against}`, repository)) throw new UserError(what, against, `use origin/${against}`);
  for (const { options } of scenarios) if (await namesPart(against, options)) return;
  if (repository === undefined) {
    const { stderr = '' } = await tryGit({ cwd: dirname(path) }, 'rev-parse');
    const command = /git config .*safe\.directory.*/.exec(stderr)?.[0];
    if (command) throw new UserError('the repository belongs to another user', path, `if you trust it, run ${command}`);
    const hint = 'give --against an old binary, image or NAME=VALUE';
    throw new UserError(`git finds no repository for ${path}`, against, hint);
  }
  if ((await tryGit(repository, 'rev-parse', '--is-shallow-repository')).stdout === 'true')
    throw new UserError(
      'this shallow clone lacks the revision of --against',
      against,
      'fetch it, or set fetch-depth: 0 in actions/checkout',
    );
  const { stdout: names } = await tryGit(repository, 'for-each-ref', '--format=%(refname:short)');
  throw unknownName(what, against, names.split('\n'), 'name a branch, tag or commit, or fetch it first');
}

async function namesPart(text: string, { system, image, cluster, dockerHost }: Scenario['options']): Promise<boolean> {
  if (/[=:,#\s]|@v|^\.{0,2}\//.test(text) || existsSync(text)) return true;
  if (image !== undefined) return imageIdOf({ name: text, host: [dockerHost].flat()[0] }).then(Boolean, () => false);
  if (system === undefined) return false;
  return cluster === 'sim' ? /^v\d+\.\d+\.\d/.test(text) : findBuild(text) !== undefined;
}
