import { isSameCode } from '../../../app/subjects/identity/same-code.ts';
import { UserError } from '../../../model/errors.ts';
import type { Suite } from '../suite.ts';
import { type BuildContext, buildRevision, type OldBuild, type OldRevision } from './build-revision.ts';
import { type LocatedSide, locateSide } from './locate-side.ts';

/**
 * Equal builds of different sources are right if the change does not concern them, and wrong if the working tree's
 * build has reused earlier output. A clean build of a copy of the working tree tells which. If the old build has reached
 * a shared cache, this one also leaves the new code there. Rejects with a UserError.
 */
export async function checkNotStale(
  suite: Suite,
  old: OldBuild,
  revision: OldRevision,
  context: BuildContext,
): Promise<void> {
  if (suite.build === undefined || old.changed.every((name) => name.endsWith('.md'))) return;
  const isAsOld = (name: string, side: LocatedSide | undefined): boolean =>
    isSameCode(old.sides.get(name)?.build, side?.build);
  const same: string[] = [];
  for (const { name, options } of suite.scenarios)
    if (isAsOld(name, await locateSide(options).catch(() => undefined))) same.push(name);
  if (same.length === 0) return;
  const label = 'a copy of the working tree, to rule out stale output';
  const { sides } = await buildRevision(suite, { ...revision, label, hasChanges: true }, context);
  if (!same.every((name) => isAsOld(name, sides.get(name))))
    throw new UserError(
      "the working tree's build is stale: it has the old code, and a clean build does not",
      suite.build,
      `clean its output, and change build in ${suite.path} to rebuild what has changed, inside the repository`,
    );
}
