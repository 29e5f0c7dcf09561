/**
 * Compose builds an image only if the engine lacks it and no registry has it. One that it has built for the user has
 * other code than the clone, so the build must find it in neither place.
 */
import { type BuildEngine, notFound } from './build-engine.ts';

interface InspectedImage {
  readonly Config?: { readonly Labels?: Readonly<Record<string, string>> | null };
  readonly RepoDigests?: readonly string[] | null;
  /** Since API 1.53, with the image store of containerd. `Pull` also lists the repositories that it was pushed to. */
  readonly Identity?: { readonly Build?: readonly unknown[]; readonly Pull?: readonly unknown[] };
}

/**
 * A published image may have Compose's labels too. A digest does not show that it is one: the store of containerd gives
 * every image a digest, and so does a push.
 */
function originOf({ Identity, RepoDigests }: InspectedImage): 'built' | 'pulled' | 'unknown' {
  if (Identity?.Build?.length || !RepoDigests?.length) return 'built';
  return Identity?.Pull?.length ? 'pulled' : 'unknown';
}

/** Throws the engine's error for a missing image, unless the build may see this one. `name` is canonical. */
export async function hideComposeImage(engine: BuildEngine, name: string): Promise<void> {
  if (engine.ownImages.has(name)) return;
  const image: InspectedImage = await (await engine.docker()).getImage(name).inspect();
  const isOfCompose = Object.keys(image.Config?.Labels ?? {}).some((label) => label.startsWith('com.docker.compose.'));
  const origin = originOf(image);
  if (!isOfCompose || origin === 'pulled') return;
  if (origin === 'built') engine.hiddenBuilds.add(name);
  throw notFound(`No such image: ${name}`);
}

/** The user may have pushed the image. If its origin is unknown, the build may need the pull, and so gets it. */
export function checkPull(engine: BuildEngine, name: string): void {
  if (!engine.hiddenBuilds.has(name) || engine.ownImages.has(name)) return;
  engine.scope.withhold(`the image ${name}`);
  throw notFound(`${name} was built by Compose on this machine, so a clone builds its own instead of pulling it`);
}
