/**
 * Builds what a suite tests: the revision of `--against` first, so that the working tree's build is the one that stays.
 */

import { dirname } from 'node:path';
import { Cleanup } from '../../app/revisions/cleanup.ts';
import { commitOf, repositoryOf } from '../../app/revisions/git.ts';
import { runBuild } from '../../app/revisions/run-build.ts';
import { removeLeftBuilds } from '../../app/revisions/undo.ts';
import { revisionOf } from '../../app/subjects/identity/revision.ts';
import { isSameCode } from '../../app/subjects/identity/same-code.ts';
import { withPinnedImages } from '../../clusters/docker/image/image-ids.ts';
import type { Environment } from '../../host/environment.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { InterruptedError, UserError } from '../../model/errors.ts';
import { isIdentified } from '../../model/recorded/build.ts';
import { exitCodeFor } from '../../model/results/exit-code.ts';
import { addSecretArguments } from '../../util/mask.ts';
import type { GateFlags } from '../multi-run/plan-gate.ts';
import {
  type BuildContext,
  buildRevision,
  imagesOf,
  type OldBuild,
  type OldRevision,
} from './baseline/build-revision.ts';
import { checkNoRevision } from './baseline/check-no-revision.ts';
import { checkNotStale } from './baseline/check-not-stale.ts';
import { type LocatedSide, locateSide } from './baseline/locate-side.ts';
import type { Scenario, Suite, SuiteResult } from './suite.ts';

export interface Builds extends Pick<SuiteResult, 'revision' | 'against' | 'notCompared' | 'untestedChanges'> {
  baselineOf?(scenario: Scenario): GateFlags['against'];
  /** While there is a checkout to remove, Ctrl-C does not end the process. */
  throwIfInterrupted?(): void;
  readonly signal?: AbortSignal;
}

interface BuildOptions {
  readonly against?: string | undefined;
  /** Whether the working tree is built. The other revision always is. */
  readonly build: boolean;
  /** A revision that cannot be built is then reported, and the working tree is tested alone. */
  readonly allowRegression?: boolean | undefined;
  log(line: string): void;
}

const short = (commit: string): string => commit.slice(0, 7);

/**
 * Rejects with a UserError or an InterruptedError. What it has created for the other revision is removed in any case.
 */
export async function withBuilds<T>(
  suite: Suite,
  options: BuildOptions,
  use: (builds: Builds) => Promise<T>,
): Promise<T> {
  const { against, log } = options;
  addSecretArguments([suite.build]);
  await removeLeftBuilds(log);
  const repository = await repositoryOf(dirname(suite.path), suite.path);
  const head = await revisionOf(repository);
  const revision = head && short(head.commit) + (head.changes === undefined ? '' : '-dirty');
  const commit = against === undefined ? undefined : await commitOf(against, repository);
  if (against !== undefined && commit === undefined) await checkNoRevision(against, suite, repository);
  const [interrupt, cleanup] = [trapInterrupt(), new Cleanup()];
  const throwIfInterrupted = (): void => {
    if (interrupt.wasInterrupted()) throw new InterruptedError();
  };
  const context = { signal: interrupt.signal, cleanup, log, variables: repository?.location };
  const pinned = (next: () => Promise<T>): Promise<T> => withPinnedImages(imagesOf(suite.scenarios), next);
  try {
    if (against === undefined || repository === undefined || commit === undefined) {
      if (options.build) await buildWorkingTree(suite, context);
      throwIfInterrupted();
      interrupt.end();
      return await pinned(() =>
        use({ revision, against, ...(against !== undefined && { baselineOf: () => [against] }) }),
      );
    }
    const label = commit.startsWith(against) ? short(commit) : `${against} (${short(commit)})`;
    const old = await buildBoth(suite, { repository, commit, label }, options, context).finally(throwIfInterrupted);
    return await pinned(async () => {
      const builds = await compareBuilds(suite, old, label, options).finally(throwIfInterrupted);
      return use({ ...builds, revision, throwIfInterrupted, signal: interrupt.signal });
    });
  } finally {
    for (const name of await cleanup.run()) log(`warning: could not remove ${name}`);
    interrupt.end();
  }
}

interface Context extends BuildContext {
  /** For the working tree's build. */
  readonly variables: Environment | undefined;
}

async function buildWorkingTree({ path, build }: Suite, context: Context): Promise<void> {
  const { signal, log, cleanup, variables } = context;
  if (build === undefined) return;
  log(`building: ${build.trim()}`);
  // What the build starts in the background, such as a compiler's daemon, stays as after the same command in a shell.
  const scratch = cleanup.scratch({ mayRunOn: () => !signal.aborted });
  if (!(await runBuild(build, { cwd: dirname(path), variables, scratch, signal, output: 'stderr' })))
    throw new UserError(`${path}: the build failed`, build, 'see its output above', exitCodeFor({ invalid: true }));
}

const asUserError = (error: unknown) => (error instanceof UserError ? error : Promise.reject(error));

/** Resolves to an error if there is no old side. */
async function buildBoth(
  suite: Suite,
  revision: OldRevision,
  options: BuildOptions,
  context: Context,
): Promise<OldBuild | UserError> {
  const attach = suite.scenarios.map((scenario) => scenario.options.attach).find(Boolean);
  if (attach !== undefined)
    throw new UserError('an attached cluster cannot run another revision', attach, 'leave --against out');
  const old = await buildRevision(suite, revision, context).catch(asUserError);
  if (context.signal.aborted) throw new InterruptedError();
  if (options.build) await buildWorkingTree(suite, context);
  if (old instanceof UserError) return old;
  return old
    .checkApart()
    .then(() => checkNotStale(suite, old, revision, context))
    .then(() => old, asUserError);
}

async function compareBuilds(
  suite: Suite,
  old: OldBuild | UserError,
  label: string,
  options: BuildOptions,
): Promise<Builds> {
  // Node caches modules, so nothing of the working tree is loaded before its build. Its mistakes come first, since both
  // sides may have them.
  const same: string[] = [];
  for (const { name, source, options: given } of suite.scenarios) {
    const { build } = await locateSide(given).catch((error: unknown) => {
      if (error instanceof UserError) error.message = `${source}: scenario ${name}: ${error.message}`;
      throw error;
    });
    if (!isIdentified(build)) options.log(`warning: ${name}: hearsay cannot verify that the two builds differ`);
    if (!(old instanceof UserError) && isSameCode(old.sides.get(name)?.build, build)) same.push(name);
  }
  if (old instanceof UserError) {
    const notCompared = `not compared with ${options.against}: ${old.what.split('\n')[0]}`;
    old.message = `cannot compare with ${label}: ${old.message}`;
    if (options.allowRegression !== true) throw Object.assign(old, { exitCode: exitCodeFor({ unknown: true }) });
    options.log(`warning: ${old.message}`);
    return { notCompared };
  }
  const isSame = same.length === suite.scenarios.length;
  if (same.length > 0)
    options.log(
      `note: ${label} and the working tree give the same build${isSame ? '' : ` for ${same.join(', ')}`}` +
        (suite.build === undefined ? `; ${suite.path} has no build command` : ''),
    );
  return {
    against: isSame ? `${label}, the same build` : label,
    ...(isSame && old.changed.length > 0 && { untestedChanges: old.changed }),
    baselineOf: ({ name }) => old.sides.get(name) as LocatedSide,
  };
}
