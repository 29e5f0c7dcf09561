/** A build's volumes. One of the user's that it names becomes one of its own, also if it only reads it. */
import type Docker from 'dockerode';
import { MAX_COPY_BYTES } from '../mounts/copy-directory.ts';
import type { Call, Decision } from '../proxy/server.ts';
import { allowOnly, namesIn, refuse } from '../refusal.ts';
import { type BuildEngine, type Labels, notFound, orMissing, PROJECT_LABEL } from './build-engine.ts';

export interface VolumeSpec {
  readonly Name?: string | undefined;
  readonly Driver?: string | undefined;
  readonly DriverOpts?: Readonly<Record<string, string>> | null | undefined;
  readonly Labels?: Labels;
}

const inspect = async (engine: BuildEngine, name: string) =>
  orMissing((await engine.docker()).getVolume(name).inspect());

/** The options of the local driver are those of mount(8), so a volume can be any directory or device. */
export async function ownOptions(engine: BuildEngine, spec: VolumeSpec): Promise<Record<string, string>> {
  const { Name = '', Driver, DriverOpts } = spec;
  const { type = '', o = '', device = '' } = DriverOpts ?? {};
  if (Driver && Driver !== 'local') refuse(`the volume ${Name} with the driver ${Driver}`);
  else if (/(^|,)r?bind(,|$)/.test(o)) {
    const request = { isReadOnly: false, isOfCompose: spec.Labels?.[PROJECT_LABEL] !== undefined };
    return { ...DriverOpts, device: await engine.scope.binds.sourceFor(device, request, engine) };
  } else if (type !== 'tmpfs' && type + device !== '') refuse(`the volume ${Name} on the device ${device}`);
  return { ...DriverOpts };
}

async function create(engine: BuildEngine, spec: VolumeSpec): Promise<string> {
  const Name = engine.prefixed(spec.Name || crypto.randomUUID());
  const own = { Name, DriverOpts: await ownOptions(engine, spec), Labels: engine.labelled(spec.Labels) };
  await (await engine.docker()).createVolume({ ...own, ...(spec.Driver && { Driver: spec.Driver }) });
  return Name;
}

const usersVolume = async (engine: BuildEngine, name: string) =>
  engine.removed.has(`volume ${name}`) ? undefined : inspect(engine, name);

/** Resolves to undefined if neither the build nor the user has a volume of this name. */
async function existing(engine: BuildEngine, name: string): Promise<string | undefined> {
  if (engine.anonymousVolumes.has(name)) return name;
  if (await inspect(engine, engine.prefixed(name))) return engine.prefixed(name);
  const users = await usersVolume(engine, name);
  return users && create(engine, { ...users, DriverOpts: users.Options });
}

/** Resolves to the name of the volume that a container of `image` gets. */
export async function volumeToMount(
  engine: BuildEngine,
  spec: VolumeSpec & { Name: string },
  image: string,
): Promise<string> {
  const own = (await existing(engine, spec.Name)) ?? (await create(engine, spec));
  if (own !== spec.Name) await engine.once(`volume ${own}`, () => copyIdleVolume(engine, spec.Name, image));
  return own;
}

/** Such a volume may have the user's settings. One that Compose or a container keeps has a service's data. */
async function copyIdleVolume(engine: BuildEngine, name: string, Image: string): Promise<void> {
  const users = await usersVolume(engine, name);
  if (users === undefined || users.Options?.device) return;
  const mounts = (await engine.usersContainers()).flatMap(({ Mounts }) => Mounts);
  const isIdle = !users.Labels?.[PROJECT_LABEL] && !mounts.some(({ Name, RW }) => Name === name && RW);
  if (!isIdle || !(await copyVolume(engine, name, Image))) engine.scope.withhold(`the volume ${name}`);
}

/** The engine copies files from and to a container that never starts. Resolves to false if they are too large. */
async function copyVolume(engine: BuildEngine, name: string, Image: string): Promise<boolean> {
  const docker = await engine.docker();
  // Both are mounted at one path, so that the archive also has the owner and mode of the volume's root.
  const using = async <T>(bind: string, work: (container: Docker.Container) => Promise<T>): Promise<T> => {
    const settings = { Image, Entrypoint: ['none'], Labels: engine.labelled({}) };
    const container = await docker.createContainer({ ...settings, HostConfig: { Binds: [bind], NetworkMode: 'none' } });
    return work(container).finally(() => container.remove({ force: true, v: true }));
  };
  const archive = await using(`${name}:/hearsay/volume:ro,nocopy`, async (container) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of await container.getArchive({ path: '/hearsay/volume' })) {
      bytes += chunk.length;
      if (bytes > MAX_COPY_BYTES) return undefined;
      chunks.push(chunk as Buffer);
    }
    return Buffer.concat(chunks);
  });
  if (archive === undefined) return false;
  await using(`${engine.prefixed(name)}:/hearsay/volume:nocopy`, (own) =>
    own.putArchive(archive, { path: '/hearsay' }),
  );
  return true;
}

export async function createVolume(engine: BuildEngine, call: Call): Promise<Decision> {
  const given = await call.json<VolumeSpec>();
  allowOnly(given, namesIn('Name Driver DriverOpts Labels'), (field) => `a volume with ${field}`);
  return { status: 201, json: await inspect(engine, await create(engine, given)) };
}

export function listVolumes(engine: BuildEngine, call: Call): Decision {
  const isWanted = engine.filterOwn(call);
  return {
    edit: (all: { Volumes: Docker.VolumeInspectInfo[] | null }) => ({
      ...all,
      Volumes: (all.Volumes ?? []).filter(({ Name }) => isWanted(Name)),
    }),
  };
}

export async function inspectOrRemoveVolume(engine: BuildEngine, { method }: Call, name: string): Promise<Decision> {
  const own = await existing(engine, name);
  if (method === 'DELETE') engine.removed.add(`volume ${name}`);
  if (own === undefined && method !== 'DELETE') throw notFound(`get ${name}: no such volume`);
  return { path: `/volumes/${own ?? engine.prefixed(name)}`, hasNames: true };
}
