/**
 * The image of a real system: either named by the user, or assembled from the locally installed program and its
 * libraries.
 */
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, posix } from 'node:path';
import type Docker from 'dockerode';
import type { Plan } from '../../../../domain/model/plan.ts';
import { sampleMember } from '../../../../domain/model/systems/sample-member.ts';
import type { Installation } from '../../../../domain/model/systems/system-capabilities.ts';
import { UnavailableError, UserError } from '../../../../util/errors.ts';
import type { SystemPackage } from '../../common/backend.ts';
import { type EnvironmentVariables, findProgram } from '../../requirements.ts';
import { throwStartFailure } from '../engine/engine.ts';
import { labelsOf } from '../engine/labels.ts';
import { ensureImported, inspectImage } from './image.ts';
import { librariesOf, packImage, withLoaderCache } from './image-files.ts';

export interface SystemImageRequest {
  readonly system: SystemPackage;
  /** An image that contains the system. If undefined, one is assembled from the local program. */
  readonly image: string | undefined;
  /** Of that image, if its name has been resolved. */
  readonly id?: string | undefined;
  /** Where the user names the image, for hints. */
  readonly option?: string;
}

export interface SystemImage {
  readonly image: string;
  /** The system's program in the image. Empty to use the image's entrypoint. */
  readonly program: string;
  /** The image's copy of each local script that the members' arguments name. */
  readonly paths: ReadonlyMap<string, string>;
}

/** An image brings its own copy of code. Its copy of a configuration file may not be the one that was meant. */
const CODE = /\.([cm]?[jt]s|py|rb|jar)$/;

/**
 * Ensures that the engine has the system's image, or throws a UserError or UnavailableError. `run` labels temporary
 * containers.
 */
export async function ensureSystemImage(
  engine: Docker,
  { system, image, id = image, option = '--image' }: SystemImageRequest,
  { plan, run }: { readonly plan: Plan; readonly run: string },
): Promise<SystemImage> {
  if (image !== undefined && id !== undefined) {
    // A script that only the image's build writes is missing here.
    const files = argumentsOf(system, plan).filter((text) => isAbsolute(text) && CODE.test(text));
    const other = localFilesOf(system, plan).find((file) => !CODE.test(file));
    if (other !== undefined) throw notInImage(other, image);
    if ((await inspectImage(engine, id)) !== undefined) {
      const program = await findProgramInImage(engine, id, system, run, image);
      return { image: id, program, paths: await findCopies(engine, id, program === '' ? [] : files, run, image) };
    }
    throw new UnavailableError('the image was not found on the Docker engine', image, `run docker pull ${image}`);
  }
  const program = findLocalProgram(system, process.env, option);
  // Keep both paths: some programs locate files relative to their real path, and others dispatch on argv[0].
  const name = join('/usr/bin', basename(system.program));
  const links = new Map(name === program ? [] : [[name, program]]);
  const entries = new Map([[program, program]]);
  const dataFiles = system.dataFolders.flatMap(filesBelow);
  const plugins = dataFiles.filter((file) => /\.so(\.\d+)*$/.test(file));
  const libraries = withLoaderCache(await librariesOf([program], plugins));
  for (const file of [...localFilesOf(system, plan), ...dataFiles, ...libraries]) entries.set(file, realpathSync(file));
  const command = basename(system.program);
  const content = { repository: `hearsay-${system.name}`, entrypoint: [command], ...packImage(entries, links) };
  return { image: (await ensureImported(engine, content)).name, program: command, paths: new Map() };
}

/** Throws a UserError if the members' command refers to a local file, which a user-supplied image would not contain. */
export function checkNoLocalFiles(system: SystemPackage, plan: Plan, image: string): void {
  const [file] = localFilesOf(system, plan);
  if (file !== undefined) throw notInImage(file, image);
}

function notInImage(file: string, image: string): UserError {
  const message = `the adapter's command refers to a local file that is not in --image ${image}`;
  return new UserError(message, file, "remove --image, or return the file in the command's `files`");
}

/** Looks into a container that is never started. */
async function inImage<T>(
  engine: Docker,
  image: string,
  run: string,
  use: (config: Docker.ContainerInspectInfo['Config'], has: (path: string) => Promise<boolean>) => Promise<T>,
): Promise<T> {
  const options = { Image: image, Entrypoint: ['-'], Labels: labelsOf(run, 'helper') };
  const container = await engine.createContainer(options).catch(throwStartFailure);
  const has = async (path: string) =>
    (await Promise.allSettled([container.infoArchive({ path })]))[0].status === 'fulfilled';
  try {
    return await use((await container.inspect()).Config, has);
  } finally {
    await container.remove({ v: true, force: true }).catch(() => undefined);
  }
}

/**
 * An image of a project has its files below the working directory. The longest end of a file's path that exists there
 * is its copy.
 */
async function findCopies(engine: Docker, image: string, files: readonly string[], run: string, name: string) {
  const copies = new Map<string, string>();
  if (files.length === 0) return copies;
  return inImage(engine, image, run, async ({ WorkingDir: root }, has) => {
    for (const file of files) {
      const ends = file.split('/').map((_, index, parts) => posix.join('/', root, ...parts.slice(index + 1)));
      const isLocal = existsSync(file);
      for (const path of [...(isLocal ? [] : [file]), ...ends.slice(0, -1)])
        if (!copies.has(file) && (await has(path))) copies.set(file, path);
      if (isLocal && !copies.has(file)) throw notInImage(file, name);
    }
    return copies;
  });
}

/** What the engine sets if an image has no PATH. */
const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Returns the first of the system's program names that exists in the image. */
export async function findProgramInImage(
  engine: Docker,
  image: string,
  system: Installation,
  run: string,
  name = image,
): Promise<string> {
  if (system.program === '') return '';
  return inImage(engine, image, run, async (config, has) => {
    const path = config.Env?.find((text) => text.startsWith('PATH='))?.slice('PATH='.length) ?? DEFAULT_PATH;
    for (const program of system.programs) {
      for (const file of program.includes('/') ? [program] : path.split(':').map((dir) => posix.join(dir, program)))
        if (await has(file)) return program;
    }
    const hint = 'use another image, or specify its executable with --binary';
    throw new UserError(`this image has no executable ${system.programs.join(' or ')}`, name, hint);
  });
}

/** Returns the real path of the local program. Throws UnavailableError if no image can be made of it. */
export function findLocalProgram(
  { name, program, install }: Installation,
  environment: EnvironmentVariables = process.env,
  option = '--image',
): string {
  if (process.platform !== 'linux') {
    const message = `cannot build an image of ${name}: the local executable is not a Linux binary`;
    throw new UnavailableError(message, process.platform, `specify an image that contains it with ${option}`);
  }
  const found = findProgram(environment, program);
  if (found === undefined)
    throw new UnavailableError(
      `the program ${program} is not installed`,
      undefined,
      `${install}, or specify an image with ${option}`,
    );
  if (readFileSync(found).subarray(0, 2).toString() !== '#!') return realpathSync(found);
  const message = `cannot build an image of ${name}: its executable is a script that needs other files`;
  throw new UnavailableError(message, found, `remove --cluster docker, or specify an image with ${option}`);
}

function filesBelow(dir: string): string[] {
  if (!existsSync(dir)) return [];
  const all = readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((path) => join(dir, path));
  return all.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile() === true);
}

const argumentsOf = (system: SystemPackage, plan: Plan) => system.command(sampleMember(plan, system.name)).args;

/** Returns the local files that a member's command line refers to. */
function localFilesOf(system: SystemPackage, plan: Plan): string[] {
  return argumentsOf(system, plan).filter((text) => isAbsolute(text) && existsSync(text) && statSync(text).isFile());
}
