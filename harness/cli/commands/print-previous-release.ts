/** `hearsay test --previous-release`: prints what a CI job gives to `--against` for a tag. */
import { dirname } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import type { Suite } from '../../gates/suite/suite.ts';
import { repositoryOf } from '../../revisions/git.ts';
import { previousRelease } from '../../revisions/previous-release.ts';
import type { CliIo } from '../common/io.ts';

/** Only the hash goes to stdout: it is safe in any script, and a tag could move between jobs. */
export async function printPreviousRelease(tag: string, { path }: Suite, io: CliIo): Promise<void> {
  const repository = await repositoryOf(dirname(path), path);
  if (repository === undefined)
    throw new UserError(`git finds no repository for ${path}`, tag, 'use --previous-release in a clone with its tags');
  const release = await previousRelease(tag.replace(/^refs\/tags\//, ''), repository);
  const none = release.type === 'none-fits' ? `none, so the test is ${release.notCompared}` : 'none';
  io.stderr.write(`previous release: ${release.type === 'found' ? release.tag : none}\n`);
  if (release.type === 'found') io.stdout.write(`${release.commit}\n`);
}
