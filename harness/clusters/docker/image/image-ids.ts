/** Any other job on an engine may move a tag, so a name is resolved once, and containers start from the id. */
import { AsyncLocalStorage } from 'node:async_hooks';

export interface Image {
  readonly name: string;
  /** The Docker engine, if it is not the default one. */
  readonly host?: string | undefined;
}

/** Resolves to undefined if the engine lacks the image. */
export type ImageResolver = (image: Image) => Promise<string | undefined>;

/** Asks the engine each time. */
export const imageIdOf: ImageResolver = async ({ name, host }) => {
  const [{ connectEngine }, { inspectImage }] = await Promise.all([
    import('../engine/engine.ts'),
    import('./image.ts'),
  ]);
  return (await inspectImage(await connectEngine(host), name))?.id;
};

const shared = new AsyncLocalStorage<ImageResolver>();

/** Returns a resolver that keeps the first id that each engine gives for a name. */
export function pinnedImages(): ImageResolver {
  const ids = new Map<string, string | undefined>();
  const own: ImageResolver = async (image) => {
    const key = `${(await import('../engine/engine.ts')).engineHost(image.host)} ${image.name}`;
    const id = ids.get(key) ?? (await imageIdOf(image));
    return ids.set(key, ids.get(key) ?? id).get(key);
  };
  return shared.getStore() ?? own;
}

/** Resolves the images now, for all subjects that `use` creates. */
export async function withPinnedImages<T>(images: readonly Image[], use: () => Promise<T>): Promise<T> {
  if (images.length === 0) return use();
  const resolver = pinnedImages();
  // A run reports a missing engine or image.
  await Promise.allSettled(images.map(resolver));
  return shared.run(resolver, use);
}
