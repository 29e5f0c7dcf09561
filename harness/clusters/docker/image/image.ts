/**
 * Provides the member image without a registry: assembles it from local files, or builds it from the Dockerfile if
 * those do not run in it.
 */
import type Docker from 'dockerode';
import manifest from '../../../../package.json' with { type: 'json' };
import { UnavailableError } from '../../../../util/errors.ts';
import { NODE_PATH, PROGRAM_DIRECTORY } from '../../common/image-layout.ts';
import { reasonOf, statusOf } from '../engine/engine.ts';
import { labelsOf } from '../engine/labels.ts';
import { build, collectContext } from './built-image.ts';
import { collectImageFiles, MEMBER_UID } from './image-files.ts';
import { type TarEntry, tarOf } from './tar.ts';

const REPOSITORY = 'hearsay-member';
export const VERSION_LABEL = 'hearsay.version';
export const CONTENT_LABEL = 'hearsay.content';

interface EngineImage {
  /** The `repository:tag` to create containers from. */
  readonly name: string;
  readonly built: boolean;
  /** In bytes. */
  readonly size: number;
}

export interface MemberImage extends EngineImage {
  /** Tools that are missing from the image because they are not installed locally. */
  readonly missing: readonly string[];
}

/**
 * Creates the member image unless the engine has it; an `override` is used as is. Throws UnavailableError if no image
 * is usable.
 */
export async function ensureImage(engine: Docker, override = process.env.HEARSAY_IMAGE): Promise<MemberImage> {
  if (override !== undefined && override !== '') return checkOverrideImage(engine, override);
  if (process.platform !== 'linux') return ensureBuilt(engine);
  const { entries, hash, missing } = await collectImageFiles();
  const entrypoint = [NODE_PATH, `${PROGRAM_DIRECTORY}/member.js`];
  const image = await ensureImported(engine, { repository: REPOSITORY, entries, hash, entrypoint });
  const problem = image.built ? await whyNodeFails(engine, image.name) : undefined;
  if (problem !== undefined) {
    await engine.getImage(image.name).remove();
    return ensureBuilt(engine).catch((error: unknown) => {
      const what = `this machine's Node does not run in a container (${problem}), and docker/Dockerfile cannot be built`;
      const hint =
        'use a Node from nodejs.org, or build docker/Dockerfile elsewhere and set HEARSAY_IMAGE to the image';
      throw new UnavailableError(what, reasonOf(error), hint);
    });
  }
  // Add a stable tag for users and Compose files, which do not know the content hash.
  if (image.built && (await isFreeOrOurs(engine, `${REPOSITORY}:${manifest.version}`)))
    await engine.getImage(image.name).tag({ repo: REPOSITORY, tag: manifest.version });
  return { ...image, missing };
}

/** Distributions keep parts of Node in other files, which `ldd` does not list, such as the code behind `fetch`. */
const NODE_CHECK = "import('node:crypto').then(() => new Request('http://localhost').url.normalize())";

/** Returns the first line of Node's complaint. If the engine starts no container at all, the run will say why. */
async function whyNodeFails(engine: Docker, image: string): Promise<string | undefined> {
  const settings = {
    Image: image,
    Entrypoint: [NODE_PATH, '-e', NODE_CHECK],
    Tty: true,
    Labels: labelsOf('image', 'helper'),
  };
  const HostConfig = { NetworkMode: 'none', CapDrop: ['ALL'], LogConfig: { Type: 'json-file', Config: {} } };
  const container = await engine.createContainer({ ...settings, HostConfig }).catch(() => undefined);
  if (container === undefined) return undefined;
  try {
    await container.start();
    const { StatusCode: code } = await container.wait();
    if (code === 0) return undefined;
    const output = String(await container.logs({ stdout: true, stderr: true }));
    return output.trim().split(/\r?\n/)[0] || `exit code ${code}`;
  } catch {
    return undefined;
  } finally {
    await container.remove({ force: true }).catch(() => undefined);
  }
}

/** The user may have given this name to a build of docker/Dockerfile. */
async function isFreeOrOurs(engine: Docker, name: string): Promise<boolean> {
  if ((await inspectImage(engine, name)) === undefined) return true;
  const { RepoTags, Config } = await engine.getImage(name).inspect();
  return ownTagsOf(RepoTags, Config.Labels).length > 0;
}

/**
 * Returns the tags that hearsay gave an image. The labels alone prove nothing: an image that is built on one of ours
 * inherits them.
 */
export function ownTagsOf(
  tags: readonly string[] | undefined,
  labels: Readonly<Record<string, string>> | undefined,
): string[] {
  const hash = labels?.[CONTENT_LABEL]?.slice(0, 12);
  // Podman adds a registry to local names.
  const nameOf = (tag: string): string => tag.replace(/^(localhost|docker\.io\/library)\//, '');
  const hasHash = (tag: string): boolean => /^hearsay-[^/]+$/.test(nameOf(tag)) && tag.endsWith(`-${hash}`);
  const versions = (tags ?? []).filter(hasHash).map((tag) => nameOf(tag).slice(0, -`-${hash}`.length));
  return (tags ?? []).filter(
    (tag) => hasHash(tag) || (tag.includes(`${REPOSITORY}:`) && versions.includes(nameOf(tag))),
  );
}

async function ensureBuilt(engine: Docker): Promise<MemberImage> {
  const context = collectContext();
  const { hash } = context;
  const name = `${REPOSITORY}:${manifest.version}-${hash.slice(0, 12)}`;
  const hint = "check the engine's log, or build docker/Dockerfile elsewhere and set HEARSAY_IMAGE to the image";
  const image = await createIfMissing(engine, { name, hash, hint }, async () => {
    await awaitProgress(await build(engine, context, { t: name, labels: { [CONTENT_LABEL]: hash } }));
  });
  return { ...image, missing: [] };
}

export interface ImageContent {
  readonly repository: string;
  readonly entries: Iterable<TarEntry>;
  /** Hex hash of the entries. */
  readonly hash: string;
  readonly entrypoint: readonly string[];
}

/** Imports the files as an image, unless the engine already has it. */
export async function ensureImported(engine: Docker, content: ImageContent): Promise<EngineImage> {
  const { repository, entries, hash, entrypoint } = content;
  const tag = `${manifest.version}-${hash.slice(0, 12)}`;
  const hint = 'free disk space on the engine, or set HEARSAY_IMAGE to an image built from docker/Dockerfile';
  return createIfMissing(engine, { name: `${repository}:${tag}`, hash, hint }, async () => {
    const changes = [
      `USER ${MEMBER_UID}:${MEMBER_UID}`,
      'WORKDIR /',
      `ENTRYPOINT ${JSON.stringify(entrypoint)}`,
      // Podman parses two labels in one instruction as a single label.
      `LABEL ${VERSION_LABEL}=${manifest.version}`,
      `LABEL ${CONTENT_LABEL}=${hash}`,
    ];
    // Podman ignores a separate tag.
    const options = { repo: `${repository}:${tag}`, changes };
    await awaitProgress(await engine.importImage(tarOf(entries), options));
  });
}

/** Calls `create` unless the engine has an image with this name and content hash. */
async function createIfMissing(
  engine: Docker,
  { name, hash, hint }: { readonly name: string; readonly hash: string; readonly hint: string },
  create: () => Promise<void>,
): Promise<EngineImage> {
  const existing = await inspectImage(engine, name);
  if (existing?.labels[CONTENT_LABEL] === hash) return { name, built: false, size: existing.size };
  try {
    await create();
  } catch (error) {
    throw new UnavailableError(`the Docker engine cannot build the image ${name}: ${reasonOf(error)}`, undefined, hint);
  }
  const created = await inspectImage(engine, name);
  if (created === undefined) {
    throw new UnavailableError('the image is missing after the Docker engine built it', name, 'try again');
  }
  return { name, built: true, size: created.size };
}

async function checkOverrideImage(engine: Docker, name: string): Promise<MemberImage> {
  const image = await inspectImage(engine, name);
  const hint = "build this version's docker/Dockerfile, or unset HEARSAY_IMAGE to let hearsay build an image";
  if (image === undefined)
    throw new UnavailableError('the image in HEARSAY_IMAGE was not found on the Docker engine', name, hint);
  const version = image.labels[VERSION_LABEL];
  if (version !== manifest.version) {
    const message = `the image in HEARSAY_IMAGE contains hearsay ${version ?? 'unknown'}, not ${manifest.version}`;
    throw new UnavailableError(message, name, hint);
  }
  return { name, built: false, size: image.size, missing: [] };
}

/** Returns the image's labels and size, or undefined if the engine does not have it. */
export async function inspectImage(
  engine: Docker,
  name: string,
): Promise<
  { readonly id: string; readonly labels: Readonly<Record<string, string>>; readonly size: number } | undefined
> {
  try {
    const image = await engine.getImage(name).inspect();
    return { id: image.Id, labels: image.Config.Labels ?? {}, size: image.Size };
  } catch (error) {
    if (statusOf(error) === 404) return undefined;
    throw error;
  }
}

interface ImageProgressMessage {
  readonly errorDetail?: { readonly message: string };
  /** Deprecated since API 1.48, but the only error field of some Docker-compatible engines. */
  readonly error?: string;
}

/** Consumes an engine's progress stream. Rejects if it reports an error. */
export async function awaitProgress(progress: NodeJS.ReadableStream): Promise<void> {
  let text = '';
  for await (const chunk of progress) text += String(chunk);
  for (const line of text.split('\n').filter((part) => part.trim() !== '')) {
    const { error, errorDetail } = JSON.parse(line) as ImageProgressMessage;
    const problem = errorDetail?.message ?? error;
    if (problem !== undefined) throw new Error(problem);
  }
}
