import { UserError } from '../../../util/errors.ts';
import { isSameCode } from '../../app/subjects/identity/same-code.ts';
import type { Suite } from '../../gates/suite/suite.ts';
import { uninstalledUpdate } from '../node-modules.ts';
import { isInside } from '../trees.ts';
import type { CheckoutBuild } from './build-revision.ts';
import { filesOf, type LocatedSide, locateSide } from './locate-side.ts';

/**
 * Equal builds of different sources are right if the change does not concern them, and wrong if the working tree's
 * build has reused earlier output. The build of the working tree's copy tells which. Rejects with a UserError.
 */
export async function checkNotStale(
  suite: Suite,
  old: CheckoutBuild,
  copy: CheckoutBuild | undefined,
  copyAt: (commit: string) => Promise<CheckoutBuild | undefined>,
): Promise<void> {
  const ignored = { commits: [old.commit, copy?.commit ?? old.commit], lockFiles: true };
  let restamped = copy?.commit === old.commit ? copy : undefined;
  for (const { name, options } of suite.scenarios) {
    const side = await locateSide(options).catch(() => undefined);
    if (side === undefined) continue;
    const outdated = uninstalledUpdate(filesOf(side.build), old.sources);
    if (outdated !== undefined)
      throw new UserError(
        'the working tree has not installed an update of its lock file',
        outdated,
        `install its packages, or add that to build in ${suite.path}`,
      );
    if (filesOf(side.build).some((file) => isInside(file, old.sources.trees.old))) throw staleError(suite);
    const isAsOld = (other: LocatedSide | undefined): boolean =>
      isSameCode(old.sides.get(name)?.build, other?.build, ignored);
    if (copy === undefined || !isAsOld(side) || isAsOld(copy.sides.get(name))) continue;
    // The copy may differ only by something that derives from its commit, such as a linker's build id.
    restamped ??= await copyAt(old.commit);
    if (!isAsOld(restamped?.sides.get(name))) throw staleError(suite);
  }
}

const staleError = ({ build, path }: Suite): UserError =>
  new UserError(
    "the working tree's build is stale: it has the old code, and a clean build does not",
    build,
    `clean its output, and change build in ${path} to rebuild what has changed, inside the repository`,
  );
