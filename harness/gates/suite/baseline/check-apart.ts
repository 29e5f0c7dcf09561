/** Once both revisions are built, verifies that the old side loads nothing of the working tree's build. */
import { relative } from 'node:path';
import { filesWrittenSince } from '../../../app/revisions/keep-build.ts';
import { outdatedCopy } from '../../../app/revisions/local-packages.ts';
import { contentOf } from '../../../app/revisions/sources.ts';
import { isInside } from '../../../app/revisions/trees.ts';
import { UserError } from '../../../model/errors.ts';
import type { BuiltCheckout } from './isolate-side.ts';
import type { LocatedSide } from './locate-side.ts';

const HINT = 'change build in hearsay.yaml to build and install inside the repository';

const replaced = (path: string): UserError =>
  new UserError("the working tree's build replaced one of its files", path, HINT);

/** Rejects with a UserError. */
export async function checkApart(sides: Iterable<LocatedSide>, checkout: BuiltCheckout): Promise<void> {
  const { sources, python } = checkout;
  const [lost, copied] = [python?.lostPackage(), python?.copiedSource() ?? outdatedCopy(sources)];
  if (copied !== undefined)
    throw new UserError(
      'both sides would run one installed copy of a changed file',
      copied,
      'make build in hearsay.yaml install its package again, or install that as a link',
    );
  if (lost !== undefined) throw replaced(lost);
  for (const side of sides) await checkSide(side, checkout);
}

async function checkSide(
  side: LocatedSide,
  { sources, scratch, isolated, startMs, written }: BuiltCheckout,
): Promise<void> {
  // A script may name a file that did not exist before the working tree's build.
  const build = await side.locateAgain();
  const parts = build.parts.filter(({ kind }) => kind !== 'hearsay');
  const files = new Set(parts.flatMap(({ files = [] }) => files));
  const changed = new Set(sources.changed);
  for (const file of files)
    if (changed.has(relative(sources.trees.working, file)) || isolated.maven.isInstalledModule(file))
      throw new UserError(
        'it would run a file of the working tree',
        file,
        'name it by a relative path in the repository',
      );
  // If members load nothing that the build wrote for them, its product must be among the shared output.
  const hasProduct =
    parts.some(({ kind }) => kind === 'image') ||
    filesWrittenSince(startMs, build).some((file) => isInside(file, scratch.path));
  const mayBeLoaded = (file: string): boolean =>
    !hasProduct && !/-packages\//.test(file) && isolated.outputs.some((output) => isInside(file, output));
  for (const file of written.filter((each) => files.has(each) || mayBeLoaded(each)))
    if ((await contentOf(file)) !== (await contentOf(isolated.overlay.shadowOf(file))))
      throw new UserError('both builds write the same file', file, HINT);
  const other = parts.find(({ files, digest }) => files && side.build.parts.every((part) => part.digest !== digest));
  if (other !== undefined) throw replaced(other.path ?? other.name);
}
