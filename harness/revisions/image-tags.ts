/** A build such as `docker build -t app .` moves a tag that both revisions use. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { connectEngine, engineHost } from '../clusters/docker/engine/engine.ts';
import { inspectImage } from '../clusters/docker/image/image.ts';
import { type Image, imageIdOf } from '../clusters/docker/image/image-ids.ts';
import { Scratch, UNDO_FILE } from '../host/scratch.ts';
import { writeAtomically } from '../run/store/store.ts';
import type { Cleanup } from './cleanup.ts';

/** What has to be undone. It is stored before the engine is changed, so that another process can undo it. */
export interface TagRecord {
  readonly host: string;
  /** hearsay's own tag. */
  readonly kept: string;
  /** A tag of the user's that a build may move, with the id of its image if it had one. */
  readonly moved?: { readonly name: string; readonly id: string | undefined };
}

const REPOSITORY = 'hearsay-baseline';

/** No build can move an id or a digest, and removing the only tag of such an image would delete it. */
export const isPinned = (name: string): boolean => name.includes('sha256:') || /^[0-9a-f]{12,}$/.test(name);

/** Resolves to a name that the image keeps until the cleanup, or to undefined if the engine lacks the image. */
export async function tagImage(image: Image, cleanup: Cleanup): Promise<string | undefined> {
  if (isPinned(image.name)) return image.name;
  const id = await imageIdOf(image);
  return id && keep(id, { host: engineHost(image.host) }, cleanup);
}

/** Makes `cleanup` give the tag back to the image that has it now, or remove it if none has. */
export async function preserveTag(image: Image, cleanup: Cleanup): Promise<void> {
  if (!isPinned(image.name)) await restoreTagLater(image, await imageIdOf(image), cleanup);
}

/** As `preserveTag`, for a tag that has been moved from the image `id`. */
export async function restoreTagLater(image: Image, id: string | undefined, cleanup: Cleanup): Promise<void> {
  await keep(id, { host: engineHost(image.host), moved: { name: image.name, id } }, cleanup);
}

async function keep(id: string | undefined, given: Omit<TagRecord, 'kept'>, cleanup: Cleanup): Promise<string> {
  const record = { ...given, kept: `${REPOSITORY}:${randomBytes(4).toString('hex')}` };
  const scratch = new Scratch();
  writeAtomically(join(scratch.path, UNDO_FILE), JSON.stringify(record));
  cleanup.add({
    name: record.moved ? `the tag ${record.moved.name} from the other revision's image` : `the image ${record.kept}`,
    // The guardian must not try again when hearsay exits: by then the working tree's build may have moved the tag.
    remove: () => restoreTags(record).finally(() => scratch.remove()),
    exists: async () => (await isMoved(record)) || (await imageIdOf({ ...record, name: record.kept })) !== undefined,
  });
  if (id !== undefined) await tag(id, record.kept, record.host);
  return record.kept;
}

async function tag(id: string, name: string, host: string): Promise<void> {
  const [repo = '', version = 'latest'] = name.split(/:(?=[^/]*$)/);
  await (await connectEngine(host)).getImage(id).tag({ repo, tag: version });
}

const isMoved = async ({ host, moved }: TagRecord): Promise<boolean> =>
  moved !== undefined && (await imageIdOf({ name: moved.name, host })) !== moved.id;

export async function restoreTags(record: TagRecord): Promise<void> {
  const { host, kept, moved } = record;
  const engine = await connectEngine(host);
  // Without `force`, an image keeps its last tag while a container uses it.
  const untag = (name: string) => engine.getImage(name).remove({ noprune: true, force: true });
  if (moved !== undefined && (await isMoved(record)))
    await (moved.id === undefined ? untag(moved.name) : tag(moved.id, moved.name, host));
  if ((await inspectImage(engine, kept)) !== undefined) await untag(kept);
}

/** The user may have built the image since, so a moved tag stays where it is. Ours may be the earlier image's last. */
export async function restoreLeftTags(record: TagRecord, log: (line: string) => void): Promise<void> {
  const { moved, kept } = record;
  if (moved === undefined || !(await isMoved(record))) return restoreTags(record);
  const earlier = moved.id === undefined ? '' : `; the earlier image is ${kept}`;
  log(`warning: a comparison was killed, so ${moved.name} may be another revision's image${earlier}`);
}
