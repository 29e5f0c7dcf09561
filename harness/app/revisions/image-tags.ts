/** A build such as `docker build -t app .` moves a tag that both revisions use. */
import { randomBytes } from 'node:crypto';
import { connectEngine } from '../../clusters/docker/engine/engine.ts';
import { inspectImage } from '../../clusters/docker/image/image.ts';
import type { Cleanup } from './cleanup.ts';

export interface Image {
  readonly name: string;
  /** The Docker engine, if it is not the default one. */
  readonly host?: string | undefined;
}

/** No build can move an id or a digest, and removing the only tag of such an image would delete it. */
const isPinned = (name: string): boolean => name.includes('sha256:') || /^[0-9a-f]{12,}$/.test(name);

export async function imageIdOf({ name, host }: Image): Promise<string | undefined> {
  const engine = await connectEngine(host);
  return (await inspectImage(engine, name)) && (await engine.getImage(name).inspect()).Id;
}

/** Resolves to a name that the image keeps until the cleanup, or to undefined if the engine lacks the image. */
export async function tagImage({ name, host }: Image, cleanup: Cleanup): Promise<string | undefined> {
  if (isPinned(name)) return name;
  const engine = await connectEngine(host);
  if ((await inspectImage(engine, name)) === undefined) return undefined;
  const [repo, tag] = ['hearsay-baseline', randomBytes(4).toString('hex')];
  const kept = `${repo}:${tag}`;
  await engine.getImage(name).tag({ repo, tag });
  cleanup.add({
    name: `the image ${kept}`,
    remove: () => engine.getImage(kept).remove({ noprune: true }),
    exists: async () => (await inspectImage(engine, kept)) !== undefined,
  });
  return kept;
}

/** Makes `cleanup` give the tag back to the image that has it now, or remove it if none has. */
export async function preserveTag(image: Image, cleanup: Cleanup): Promise<void> {
  if (isPinned(image.name)) return;
  const [engine, id, kept] = [await connectEngine(image.host), await imageIdOf(image), await tagImage(image, cleanup)];
  const [repo = '', tag = 'latest'] = image.name.split(/:(?=[^/]*$)/);
  cleanup.add({
    name: `the tag ${image.name} from the other revision's image`,
    remove: () =>
      kept === undefined
        ? engine.getImage(image.name).remove({ noprune: true })
        : engine.getImage(kept).tag({ repo, tag }),
    exists: async () => (await imageIdOf(image)) !== id,
  });
}
