/** A build such as `docker build -t app .` moves a tag that both revisions use. */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectEngine, engineHost } from '../../clusters/docker/engine/engine.ts';
import { inspectImage } from '../../clusters/docker/image/image.ts';
import { removeDirectory } from '../../host/directories.ts';
import { removeAbandoned, Scratch, UNDO_FILE } from '../../host/scratch.ts';
import { writeAtomically } from '../../run/store/store.ts';
import type { Cleanup } from './cleanup.ts';

export interface Image {
  readonly name: string;
  /** The Docker engine, if it is not the default one. */
  readonly host?: string | undefined;
}

/** What has to be undone. It is stored before the engine is changed, so that another process can undo it. */
interface TagRecord {
  readonly host: string;
  /** hearsay's own tag. */
  readonly kept: string;
  /** A tag of the user's that a build may move, with the id of its image if it had one. */
  readonly moved?: { readonly name: string; readonly id: string | undefined };
}

const REPOSITORY = 'hearsay-baseline';

/** No build can move an id or a digest, and removing the only tag of such an image would delete it. */
const isPinned = (name: string): boolean => name.includes('sha256:') || /^[0-9a-f]{12,}$/.test(name);

export async function imageIdOf({ name, host }: Image): Promise<string | undefined> {
  const engine = await connectEngine(host);
  return (await inspectImage(engine, name)) && (await engine.getImage(name).inspect()).Id;
}

/** Resolves to a name that the image keeps until the cleanup, or to undefined if the engine lacks the image. */
export async function tagImage(image: Image, cleanup: Cleanup): Promise<string | undefined> {
  if (isPinned(image.name)) return image.name;
  const id = await imageIdOf(image);
  return id && keep(id, { host: engineHost(image.host) }, cleanup);
}

/** Makes `cleanup` give the tag back to the image that has it now, or remove it if none has. */
export async function preserveTag(image: Image, cleanup: Cleanup): Promise<void> {
  if (isPinned(image.name)) return;
  const id = await imageIdOf(image);
  await keep(id, { host: engineHost(image.host), moved: { name: image.name, id } }, cleanup);
}

async function keep(id: string | undefined, given: Omit<TagRecord, 'kept'>, cleanup: Cleanup): Promise<string> {
  const record = { ...given, kept: `${REPOSITORY}:${randomBytes(4).toString('hex')}` };
  const scratch = new Scratch();
  writeAtomically(join(scratch.path, UNDO_FILE), JSON.stringify(record));
  cleanup.add({
    name: record.moved ? `the tag ${record.moved.name} from the other revision's image` : `the image ${record.kept}`,
    // The watchdog must not try again when hearsay exits: by then the working tree's build may have moved the tag.
    remove: () => undo(record).finally(() => scratch.remove()),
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

async function undo(record: TagRecord): Promise<void> {
  const { host, kept, moved } = record;
  const engine = await connectEngine(host);
  const untag = (name: string) => engine.getImage(name).remove({ noprune: true });
  if (moved !== undefined && (await isMoved(record)))
    await (moved.id === undefined ? untag(moved.name) : tag(moved.id, moved.name, host));
  if ((await inspectImage(engine, kept)) !== undefined) await untag(kept);
}

const recordIn = (directory: string): TagRecord => JSON.parse(readFileSync(join(directory, UNDO_FILE), 'utf8'));

/** Undoes what the owner of a scratch directory did to tags, directly after it died. */
export async function restoreTags(directory: string): Promise<void> {
  if (existsSync(join(directory, UNDO_FILE))) await undo(recordIn(directory));
}

/** Removes what commands left that were killed together with their watchdogs. Never rejects. */
export async function removeLeftBuilds(log: (line: string) => void): Promise<void> {
  for (const directory of removeAbandoned(tmpdir())) {
    try {
      const record = recordIn(directory);
      const { moved, kept } = record;
      // The user may have built the image since, so the tag stays where it is. Ours may be the earlier image's last.
      if (moved !== undefined && (await isMoved(record))) {
        const earlier = moved.id === undefined ? '' : `; the earlier image is ${kept}`;
        log(`warning: a comparison was killed, so ${moved.name} may be another revision's image${earlier}`);
      } else await undo(record);
      removeDirectory(directory);
    } catch {
      // The engine is not running. A later command tries again.
    }
  }
}
