/** Builds what a suite tests: the working tree, and the revision of `--against`. */

import { dirname } from 'node:path';
import { isIdentified } from '../../../domain/model/recorded/build.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { InterruptedError, UserError } from '../../../util/errors.ts';
import type { LocatedBuild } from '../../app/subjects/build-identity.ts';
import { revisionOf } from '../../app/subjects/identity/revision.ts';
import { withPinnedImages } from '../../clusters/docker/image/image-ids.ts';
import type { GateFlags } from '../../gates/multi-run/plan-gate.ts';
import { compareChange } from '../../gates/suite/no-effect.ts';
import type { Scenario, Suite, SuiteResult } from '../../gates/suite/suite.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { addSecretsOfCommand } from '../../host/secret-files.ts';
import { StepError } from '../../plan/steps/requested-steps.ts';
import { Cleanup } from '../cleanup.ts';
import { commitOf, type Repository, repositoryOf } from '../git.ts';
import { removeLeftBuilds } from '../undo.ts';
import { buildInOrder } from './build-in-order.ts';
import { imagesOf, type OldBuild } from './build-revision.ts';
import { checkNoRevision } from './check-no-revision.ts';
import { type LocatedSide, locateSide } from './locate-side.ts';
import type { Revision } from './prepare-checkout.ts';

export interface Builds
  extends Pick<
    SuiteResult,
    'revision' | 'against' | 'notCompared' | 'untestedChanges' | 'missedChanges' | 'changedFiles'
  > {
  baselineOf?(scenario: Scenario): GateFlags['against'];
  /** The old side's abbreviated commit, or the value of `--against` if that is no revision. */
  readonly oldName?: string | undefined;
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
  addSecretsOfCommand([suite.build], dirname(suite.path));
  await removeLeftBuilds(log);
  const repository = await repositoryOf(dirname(suite.path), suite.path);
  const head = await revisionOf(repository);
  const revision = head && short(head.commit) + (head.changes === undefined ? '' : '-dirty');
  const other = against === undefined ? undefined : await findRevision(against, suite, repository);
  const [interrupt, cleanup] = [trapInterrupt(), new Cleanup()];
  const throwIfInterrupted = (): void => {
    if (interrupt.wasInterrupted()) throw new InterruptedError();
  };
  const context = { signal: interrupt.signal, cleanup, log };
  const pinned = (next: () => Promise<T>): Promise<T> => withPinnedImages(imagesOf(suite.scenarios), next);
  try {
    const old = await buildInOrder(
      suite,
      { repository, revision: other, buildsWorkingTree: options.build },
      context,
    ).finally(throwIfInterrupted);
    if (other === undefined || old === undefined) {
      if (old instanceof UserError) throw asUnknown(old);
      interrupt.end();
      return await pinned(() =>
        use({ revision, against, oldName: against, ...(against !== undefined && { baselineOf: () => [against] }) }),
      );
    }
    return await pinned(async () => {
      const builds = await compareBuilds(suite, old, other.label, options).finally(throwIfInterrupted);
      return use({
        ...builds,
        revision,
        oldName: other.commit.slice(0, 12),
        throwIfInterrupted,
        signal: interrupt.signal,
      });
    });
  } finally {
    for (const name of await cleanup.run()) log(`warning: could not remove ${name}`);
    interrupt.end();
  }
}

/** Resolves to undefined if `against` is a value of `nemesis --against`. Rejects with a UserError. */
async function findRevision(
  against: string,
  suite: Suite,
  repository: Repository | undefined,
): Promise<Revision | undefined> {
  const commit = await commitOf(against, repository);
  if (commit === undefined || repository === undefined)
    return checkNoRevision(against, suite, repository).then(() => undefined);
  const attach = suite.scenarios.map((scenario) => scenario.options.attach).find(Boolean);
  if (attach !== undefined)
    throw new UserError('an attached cluster cannot run another revision', attach, 'leave --against out');
  return { repository, commit, label: commit.startsWith(against) ? short(commit) : `${against} (${short(commit)})` };
}

const asUnknown = (error: UserError): UserError => Object.assign(error, { exitCode: exitCodeFor({ unknown: true }) });

async function compareBuilds(
  suite: Suite,
  old: OldBuild | UserError,
  label: string,
  options: BuildOptions,
): Promise<Builds> {
  // Node caches modules, so nothing of the working tree is loaded before its build. Its mistakes come first, since both
  // sides may have them.
  const builds = new Map<string, LocatedBuild>();
  for (const { name, source, options: given } of suite.scenarios) {
    const isOmitted = suite.omitted?.includes(name) === true;
    const side = await locateSide(given).catch((error: unknown) => {
      if (error instanceof UserError && isOmitted) return undefined;
      if (error instanceof UserError && !(error instanceof StepError))
        error.message = `${source}: scenario ${name}: ${error.message}`;
      throw error;
    });
    const isKnown = side !== undefined && isIdentified(side.build);
    if (side !== undefined && (isKnown || !isOmitted)) builds.set(name, side.build);
    if (!isKnown && !isOmitted) options.log(`warning: ${name}: hearsay cannot verify that the two builds differ`);
  }
  if (old instanceof UserError) {
    const notCompared = `not compared with ${options.against}: ${old.what.split('\n')[0]}`;
    old.message = `cannot compare with ${label}: ${old.message}`;
    if (options.allowRegression !== true) throw asUnknown(old);
    options.log(`warning: ${old.message}`);
    return { notCompared };
  }
  const pairs = new Map([...builds].map(([name, after]) => [name, { before: old.sides.get(name)?.build, after }]));
  const { same, isSame, missed } = compareChange(suite, pairs, old.sources);
  if (same.length > 0)
    options.log(
      `note: ${label} and the working tree give the same build${isSame ? '' : ` for ${same.join(', ')}`}` +
        (suite.build === undefined ? `; ${suite.path} has no build command` : ''),
    );
  return {
    against: isSame ? `${label}, the same build` : label,
    ...(isSame && old.sources.changed.length > 0 && { untestedChanges: old.sources.changed }),
    ...(missed.length > 0 && { missedChanges: missed }),
    changedFiles: old.sources.changed,
    baselineOf: ({ name }) => old.sides.get(name) as LocatedSide,
  };
}
