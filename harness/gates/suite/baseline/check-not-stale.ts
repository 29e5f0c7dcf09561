import { isInside } from '../../../app/revisions/trees.ts';
import { isSameCode } from '../../../app/subjects/identity/same-code.ts';
import { UserError } from '../../../model/errors.ts';
import type { Suite } from '../suite.ts';
import type { CheckoutBuild } from './build-revision.ts';
import { filesOf, type LocatedSide, locateSide } from './locate-side.ts';

/**
 * Equal builds of different sources are right if the change does not concern them, and wrong if the working tree's
 * build has reused earlier output. The build of the working tree's copy tells which. Rejects with a UserError.
 */
export async function checkNotStale(suite: Suite, old: CheckoutBuild, copy: CheckoutBuild): Promise<void> {
  for (const { name, options } of suite.scenarios) {
    const isAsOld = (side: LocatedSide | undefined): boolean =>
      isSameCode(old.sides.get(name)?.build, side?.build, [old.commit, copy.commit]);
    const side = await locateSide(options).catch(() => undefined);
    const loadsOld = side !== undefined && filesOf(side.build).some((file) => isInside(file, old.root));
    if (loadsOld || (isAsOld(side) && !isAsOld(copy.sides.get(name))))
      throw new UserError(
        "the working tree's build is stale: it has the old code, and a clean build does not",
        suite.build,
        `clean its output, and change build in ${suite.path} to rebuild what has changed, inside the repository`,
      );
  }
}
