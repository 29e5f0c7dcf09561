/** Gives each mount of a new container a source that the build may write to. */
import { allowOnly, namesIn, refuse } from '../refusal.ts';
import { type BuildEngine, type Labels, PROJECT_LABEL } from './build-engine.ts';
import { ownOptions, volumeToMount } from './volumes.ts';

interface Mount {
  readonly Type?: string;
  readonly Source?: string;
  readonly Target?: string;
  readonly ReadOnly?: boolean;
  readonly BindOptions?: object | null;
  readonly VolumeOptions?: {
    readonly Labels?: Labels;
    readonly DriverConfig?: { readonly Name?: string; readonly Options?: Record<string, string> | null } | null;
  } | null;
}

export interface MountSettings {
  readonly Binds?: readonly string[] | null;
  readonly Mounts?: readonly Mount[] | null;
}

interface Container {
  readonly Image: string;
  readonly Labels?: Labels;
}

const MOUNT_FIELDS = namesIn(
  'Type Source Target ReadOnly Consistency BindOptions VolumeOptions TmpfsOptions ImageOptions',
);

export async function ownMounts(
  engine: BuildEngine,
  container: Container,
  given: MountSettings,
): Promise<MountSettings> {
  const [Binds, Mounts] = [[] as string[], [] as Mount[]];
  for (const bind of given.Binds ?? []) Binds.push(await ownBind(engine, container, bind));
  for (const mount of given.Mounts ?? []) Mounts.push(await ownMount(engine, container, mount));
  return { Binds, Mounts };
}

async function hostPath(
  engine: BuildEngine,
  { Image, Labels }: Container,
  path: string,
  isReadOnly: boolean,
): Promise<string> {
  const isOfCompose = Labels?.[PROJECT_LABEL] !== undefined;
  const source = await engine.scope.binds.sourceFor(path, { isReadOnly, isOfCompose }, engine);
  if (!isReadOnly && engine.scope.binds.isOwn(source))
    engine.writers.set(Image, (engine.writers.get(Image) ?? new Set<string>()).add(source));
  return source;
}

/** `SOURCE:TARGET:OPTIONS`, or only the target of an anonymous volume. */
async function ownBind(engine: BuildEngine, container: Container, bind: string): Promise<string> {
  const [source = '', target, given] = bind.split(':');
  if (target === undefined) return bind;
  const options = given?.split(',') ?? [];
  const own = source.startsWith('/')
    ? await hostPath(engine, container, source, options.includes('ro'))
    : await volumeToMount(engine, { Name: source }, container.Image);
  // With SELinux, Z would take a directory from the user's containers.
  const kept = options.map((option) => (option === 'Z' ? 'z' : option));
  return [own, target, ...(kept.length > 0 ? [kept.join()] : [])].join(':');
}

async function ownMount(engine: BuildEngine, container: Container, mount: Mount): Promise<Mount> {
  const { Type, Source, VolumeOptions } = mount;
  const describe = (field: string): string => `a mount at ${mount.Target} with ${field}`;
  allowOnly(mount, MOUNT_FIELDS, describe);
  allowOnly(mount.BindOptions, namesIn('Propagation NonRecursive CreateMountpoint ReadOnlyForceRecursive'), describe);
  allowOnly(VolumeOptions, namesIn('NoCopy Labels Subpath DriverConfig'), describe);
  allowOnly(VolumeOptions?.DriverConfig, namesIn('Name Options'), describe);
  if (Type === 'bind')
    return { ...mount, Source: await hostPath(engine, container, Source ?? '', mount.ReadOnly === true) };
  if (Type !== 'volume') {
    if (Type !== 'tmpfs' && Type !== 'image') refuse(describe(`the type ${Type}`));
    return mount;
  }
  const { Labels, DriverConfig: driver } = VolumeOptions ?? {};
  const spec = { Driver: driver?.Name, DriverOpts: driver?.Options, Labels };
  if (!Source)
    return driver
      ? {
          ...mount,
          VolumeOptions: { ...VolumeOptions, DriverConfig: { ...driver, Options: await ownOptions(engine, spec) } },
        }
      : mount;
  const own = await volumeToMount(engine, { ...spec, Name: Source }, container.Image);
  return { ...mount, Source: own, VolumeOptions: { ...VolumeOptions, Labels: undefined, DriverConfig: null } };
}
