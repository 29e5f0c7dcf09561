/** Once both revisions are built, verifies that the old side loads nothing of the working tree's build. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { isCode } from '../../app/subjects/identity/dependencies.ts';
import { isLockFile } from '../../app/subjects/identity/installed-packages.ts';
import { filesWrittenSince } from '../keep-build.ts';
import { outdatedCopy } from '../local-packages.ts';
import { contentOf } from '../sources.ts';
import { isInside } from '../trees.ts';
import type { BuiltCheckout } from './build-checkout.ts';
import type { LocatedSide } from './locate-side.ts';
import { codeInOverlay, pathsNamedBy } from './side-text.ts';

/** `own` has the content that the old build gave the file. */
type Written = [file: string, own: string];

const HINT = 'change build in hearsay.yaml to build and install inside the repository';

const writtenByBoth = (path: string): UserError => new UserError('both builds write the same file', path, HINT);

const replaced = (path: string): UserError =>
  new UserError("the working tree's build replaced one of its files", path, HINT);

/**
 * Records what the old build has written outside its checkout. Resolves to the check for when the working tree is
 * built, which rejects with a UserError. `earlierCode` is what it wrote in an overlay, before it was run without one.
 */
export async function prepareApartCheck(
  sides: readonly LocatedSide[],
  checkout: BuiltCheckout,
  earlierCode: readonly string[],
): Promise<() => Promise<void>> {
  const shared = await contentsOf(sides.flatMap((side) => sharedFilesOf(side, checkout)));
  // Build and members may compute a path that no text names.
  const code = [
    ...codeInOverlay(checkout).map((file): Written => [file, checkout.isolated.overlay.shadowOf(file)]),
    ...earlierCode.map((file): Written => [file, file]),
  ];
  const unnamed = await contentsOf(sides.some((side) => hasNoProduct(side, checkout)) ? code : []);
  return async () => {
    checkPackages(checkout);
    for (const [file, content] of shared) if ((await contentOf(file)) !== content) throw writtenByBoth(file);
    // One that only the old build has is a temporary file, or else keeps the old members from starting.
    for (const [file, content] of unnamed)
      if (existsSync(file) && (await contentOf(file)) !== content) throw writtenByBoth(file);
    for (const side of sides) await checkSide(side, checkout);
  };
}

/** The old side has a copy of Python's packages. */
const NOT_LOADED = /-packages\/|\.(log|lock|pid)$/;

async function contentsOf(files: readonly Written[]): Promise<Map<string, string | undefined>> {
  const contents = new Map<string, string | undefined>();
  for (const [file, own] of files)
    if (!NOT_LOADED.test(file) && !contents.has(file)) contents.set(file, await contentOf(own));
  return contents;
}

const isImage = ({ build }: LocatedSide): boolean => build.parts.some(({ kind }) => kind === 'image');

/** If members load nothing that the build wrote for them, its product must be among the shared output. */
const hasNoProduct = (side: LocatedSide, { scratch, startMs }: BuiltCheckout): boolean =>
  !isImage(side) && !filesWrittenSince(startMs, side.build).some((file) => isInside(file, scratch.path));

/** Returns the files outside the checkout that the build has written and that members may load, as `writtenAt` does. */
function sharedFilesOf(side: LocatedSide, checkout: BuiltCheckout): Written[] {
  if (isImage(side)) return [];
  const { isolated, outside } = checkout;
  const writtenAt = (places: readonly string[]) => [...new Set(places)].flatMap((place) => outside.writtenAt(place));
  // A running copy of the service may write its data there too.
  const named = writtenAt(pathsNamedBy(side)).filter(
    ([file, own]) => own !== file || isCode(own) || isolated.namedPaths.some((path) => isInside(file, path)),
  );
  return hasNoProduct(side, checkout) ? [...named, ...writtenAt(isolated.likelyOutputs)] : named;
}

function checkPackages({ sources, python }: BuiltCheckout): void {
  const [lost, copied] = [python?.lostPackage(), python?.copiedSource() ?? outdatedCopy(sources)];
  if (copied !== undefined)
    throw new UserError(
      'both sides would run one installed copy of a changed file',
      copied,
      'make build in hearsay.yaml install its package again, or install that as a link',
    );
  if (lost !== undefined) throw replaced(lost);
}

async function checkSide(side: LocatedSide, { sources, isolated, outside }: BuiltCheckout): Promise<void> {
  // A script may name a file that did not exist before the working tree's build.
  const build = await side.locateAgain();
  const parts = build.parts.filter(({ kind }) => kind !== 'hearsay');
  const files = new Set(parts.flatMap(({ files = [] }) => files).filter((file) => !isLockFile(file)));
  const changed = new Set(sources.changed);
  for (const file of files)
    if (changed.has(relative(sources.trees.working, file)) || isolated.maven.isInstalledModule(file))
      throw new UserError(
        'it would run a file of the working tree',
        file,
        'name it by a relative path in the repository',
      );
  for (const file of outside.shadowed.filter((each) => files.has(each)))
    if ((await contentOf(file)) !== (await contentOf(isolated.overlay.shadowOf(file)))) throw writtenByBoth(file);
  const other = parts.find(({ files, digest }) => files && side.build.parts.every((part) => part.digest !== digest));
  if (other !== undefined) throw replaced(other.path ?? other.name);
}
