import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { environmentOf } from '../../../host/environment.ts';
import type { Revision } from '../../../model/build.ts';
import { isDirectory } from '../../execution/files.ts';
import { sha256 } from './digest.ts';

/** Returns the revision of the git repository that has `path`, if there is one. An installed package is not its project's code. */
export async function revisionAt(path: string): Promise<Revision | undefined> {
  if (path.includes('/node_modules/')) return undefined;
  try {
    const options = { cwd: isDirectory(path) ? path : dirname(path), maxBuffer: 2 ** 28, ...environmentOf() };
    const git = async (...args: string[]) => (await promisify(execFile)('git', args, options)).stdout;
    const commit = (await git('rev-parse', '--verify', 'HEAD')).trim();
    // Unlike `git diff`, this never writes the index, which would then belong to root under sudo.
    const patch = await git(
      'diff-index',
      '--patch',
      '--full-index',
      '--ignore-submodules=untracked',
      '--submodule=diff',
      commit,
    );
    return { commit, ...(patch !== '' && { changes: sha256(patch) }) };
  } catch {
    return undefined;
  }
}
