/** Builds another revision, or a copy of the working tree, and loads its side of each scenario. */

import { UserError } from '../../../util/errors.ts';
import { isModule } from '../../app/options/parse-options.ts';
import { parseUpgrade, splitParts } from '../../app/options/parse-upgrade.ts';
import { isDir } from '../../app/subjects/other-side.ts';
import type { Image } from '../../clusters/docker/image/image-ids.ts';
import type { Scenario, Suite } from '../../gates/suite/suite.ts';
import { RefusalError } from '../containers/refusal.ts';
import { tagImage } from '../image-tags.ts';
import { separateCacheMounts } from '../isolation/cache-mounts.ts';
import { keepLinkedOutput } from '../isolation/keep-links.ts';
import { oldBuildVariables } from '../old-environment.ts';
import type { Exposure, PendingRebuild } from '../pending-rebuild.ts';
import type { Sources } from '../sources.ts';
import { BuildError, type BuiltCheckout, OverlayError, withBuiltCheckout } from './build-checkout.ts';
import { prepareApartCheck } from './check-apart.ts';
import { isolateSide } from './isolate-side.ts';
import type { LocatedSide } from './locate-side.ts';
import { type BuildContext, type Checkout, prepareCheckout, type Revision } from './prepare-checkout.ts';
import { codeInOverlay, downloadsOf, libraryInOverlay } from './side-text.ts';

export interface CheckoutBuild {
  readonly commit: string;
  readonly sources: Sources;
  /** By scenario. */
  readonly sides: ReadonlyMap<string, LocatedSide>;
}

export interface OldBuild extends CheckoutBuild {
  /** Call it once the working tree is built. Rejects with a UserError if the sides would run code of that. */
  checkApart(): Promise<void>;
}

/**
 * Builds again without an overlay if that may be why the revision does not work, as with sudo, Podman or a snap.
 * `earlier` then has the code that the first attempt wrote outside its checkout.
 * Rejects with a UserError, whose message calls the revision "it".
 */
export async function buildRevision(
  suite: Suite,
  revision: Revision,
  pending: PendingRebuild | undefined,
  context: BuildContext,
  earlier?: { readonly code: readonly string[] },
): Promise<OldBuild> {
  const covered = earlier && [];
  const { commit, label } = revision;
  const checkout = await prepareCheckout(suite, { ...revision, changed: pending?.exposure?.changed, covered }, context);
  const { sources, isolated, build } = checkout;
  const { changed, trees } = sources;
  if (build !== undefined) await separateCacheMounts(sources, commit);
  if (oldBuildVariables(trees).GOWORK !== undefined)
    context.log(`warning: GOWORK leads into the working tree, so ${label} may load the new code; unset it`);
  pending?.add({ changed, covered: isolated.overlay.roots });
  let hasDownloads = false;
  let code: readonly string[] = [];
  try {
    return await withBuiltCheckout(checkout, tagsOf(suite, checkout), async (built) => {
      hasDownloads = downloadsOf(built).length > 0;
      code = codeInOverlay(built);
      const sides = await loadSides(suite, built);
      const lost = [...sides.values()].map((side) => libraryInOverlay(side, built)).find(Boolean);
      if (lost !== undefined)
        throw new UserError('it loads a file that only the overlay has', lost, 'set HEARSAY_OVERLAY=0');
      return {
        commit,
        sources,
        sides,
        checkApart: await prepareApartCheck([...sides.values()], built, earlier?.code ?? []),
      };
    });
  } catch (error) {
    const mayRetry = isolated.overlay.isOpen && process.env.HEARSAY_OVERLAY !== '1' && !context.signal.aborted;
    if (!mayRetry || !(error instanceof UserError) || !(error instanceof OverlayError || hasDownloads)) throw error;
    context.log(`note: building ${label} again without an overlay, because in one ${error.what.split('\n')[0]}`);
    return buildRevision(suite, revision, pending, context, { code });
  }
}

interface Copy extends Omit<Revision, 'label'> {
  readonly exposure: Exposure;
}

/** Rejects with a UserError if it does not build. It has no sides if they cannot be loaded. */
export async function buildCopy(
  suite: Suite,
  { exposure, ...head }: Copy,
  context: BuildContext,
): Promise<CheckoutBuild> {
  const label = 'a copy of the working tree';
  const checkout = await prepareCheckout(suite, { ...head, ...exposure, label, isCopy: true }, context);
  const load = (built: BuiltCheckout) =>
    loadSides(suite, built).catch((error) => (error instanceof UserError ? new Map() : Promise.reject(error)));
  const sides = await withBuiltCheckout(checkout, tagsOf(suite, checkout), load).catch((error) => {
    if (error instanceof RefusalError) error.message = error.message.replace('its build', "the working tree's build");
    if (!(error instanceof BuildError)) throw error;
    const overlay = error instanceof OverlayError ? ', or set HEARSAY_OVERLAY=0' : '';
    throw new UserError(
      `${label} does not build`,
      suite.build,
      `make build work in a new clone, with its output inside it${overlay}`,
    );
  });
  return { commit: head.commit, sources: checkout.sources, sides };
}

const tagsOf = (suite: Suite, { build, readScenarios }: Checkout): Image[] =>
  build === undefined ? [] : imagesOf([...readScenarios(), ...suite.scenarios]);

/** Keeps the products that the next build could overwrite. */
async function loadSides(suite: Suite, built: BuiltCheckout): Promise<Map<string, LocatedSide>> {
  const { build, sources, isolated, outside, python, startMs, cleanup } = built;
  await keepLinkedOutput(sources.trees.old, isolated.overlay, outside);
  python?.keepPackages(startMs);
  const scenarios = built.readScenarios();
  const kept = new Map<unknown, string | undefined>();
  if ((build ?? suite.build) !== undefined)
    for (const image of imagesOf(scenarios)) kept.set(image.name, await tagImage(image, cleanup));
  const sides = new Map<string, LocatedSide>();
  for (const { name, options } of scenarios) {
    const image = kept.get(options.image) ?? options.image;
    const upgradeTo = options.upgradeTo && [options.upgradeTo].flat().map((part) => kept.get(part) ?? part);
    await isolateSide({ ...options, image, upgradeTo }, built).then(
      (side) => sides.set(name, side),
      (error) => (error instanceof UserError && suite.omitted?.includes(name)) || Promise.reject(error),
    );
  }
  return sides;
}

/** Kubernetes pulls its images, so they are not among them. */
export function imagesOf(scenarios: readonly Scenario[]): Image[] {
  const images = scenarios.flatMap(({ options: { image, upgradeTo, cluster, dockerHost } }) => {
    if (image === undefined || cluster === 'kubernetes') return [];
    const parts = splitParts([upgradeTo ?? []].flat().map(String)).filter((part) => !isModule(part) && !isDir(part));
    const newImage = parts.length > 0 && parseUpgrade(parts).build;
    return [image, newImage || []].flat().map((name) => ({ name, host: [dockerHost].flat()[0] }));
  });
  return [...new Map(images.map((image) => [image.name, image])).values()];
}
