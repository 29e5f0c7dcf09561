/**
 * The order of builds: the old revision, a new copy of the working tree, and the working tree. A build tool takes the
 * old build's output for newer than the working tree's sources. The copy's sources are newer still, so its build
 * overwrites that output wherever it lies, without hearsay knowing where.
 */
import { dirname } from 'node:path';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { InterruptedError, UserError } from '../../../util/errors.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { commandPrefix } from '../../app/execution/self-command.ts';
import { SUITE_FILE, type Suite } from '../../gates/suite/suite.ts';
import { commitOf, type Repository } from '../git.ts';
import { PendingRebuild } from '../pending-rebuild.ts';
import { runBuild } from '../run-build.ts';
import { buildCopy, buildRevision, type OldBuild } from './build-revision.ts';
import { checkNotStale } from './check-not-stale.ts';
import type { BuildContext, Revision } from './prepare-checkout.ts';

interface Order {
  readonly repository: Repository | undefined;
  readonly revision: Revision | undefined;
  readonly buildsWorkingTree: boolean;
}

const asUserError = (error: unknown) => (error instanceof UserError ? error : Promise.reject(error));

const MAY_BE_OLD = "build caches and image tags may hold another revision's code";

/**
 * Resolves to the old side if there is a revision, or to an error if a result could be that of the wrong code. Rejects
 * with an InterruptedError, or with a UserError if the working tree does not build.
 */
export async function buildInOrder(
  suite: Suite,
  { repository, revision, buildsWorkingTree }: Order,
  context: BuildContext,
): Promise<OldBuild | UserError | undefined> {
  const { log, signal } = context;
  const pending = suite.build === undefined || repository === undefined ? undefined : new PendingRebuild(suite.path);
  if (pending?.exposure) log(`note: an earlier comparison has not finished, so ${MAY_BE_OLD}`);
  try {
    const old = revision && (await buildRevision(suite, revision, pending, context).catch(asUserError));
    if (signal.aborted) throw new InterruptedError();
    const exposure = pending?.exposure;
    const copyAt = async (commit: string | undefined) =>
      exposure && repository && commit ? buildCopy(suite, { repository, commit, exposure }, context) : undefined;
    const copy =
      exposure && (await copyAt((await commitOf('HEAD', repository)) ?? revision?.commit).catch(asUserError));
    if (signal.aborted) throw new InterruptedError();
    if (!(copy instanceof UserError)) pending?.clear();
    if (buildsWorkingTree) await buildWorkingTree(suite, repository, context);
    if (copy instanceof UserError) {
      // The sources are not at fault, so another attempt would fail too.
      if (buildsWorkingTree) pending?.clear();
      log(`warning: ${MAY_BE_OLD}; clean your build's output before you use it`);
      return old instanceof UserError ? old : copy;
    }
    if (old === undefined || old instanceof UserError) return old;
    return await old
      .checkApart()
      .then(() => checkNotStale(suite, old, copy, copyAt))
      .then(() => old, asUserError);
  } finally {
    const file = suite.path === SUITE_FILE ? '' : ` --file ${shellQuote(suite.path)}`;
    if (pending?.exposure) log(`warning: ${MAY_BE_OLD}; to repair them, run: ${commandPrefix()} test${file} --runs 1`);
  }
}

async function buildWorkingTree(
  { path, build }: Suite,
  repository: Repository | undefined,
  { signal, log, cleanup }: BuildContext,
): Promise<void> {
  if (build === undefined) return;
  log(`building: ${build.trim()}`);
  // What the build starts in the background, such as a compiler's daemon, stays as after the same command in a shell.
  const scratch = cleanup.scratch({ mayRunOn: () => !signal.aborted });
  if (
    !(await runBuild(build, { cwd: dirname(path), variables: repository?.location, scratch, signal, output: 'stderr' }))
  )
    throw new UserError(`${path}: the build failed`, build, 'see its output above', exitCodeFor({ invalid: true }));
}
