/**
 * A member's container for a real system. It has Docker's default capabilities, the image's user, and its own volume.
 * The adapter's command replaces the image's, unless the image starts the system itself.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type Docker from 'dockerode';
import type { MemberCommand } from '../../../domain/model/system.ts';
import { directoriesOf } from '../common/backend.ts';
import { FOR_STACKS } from '../diagnostics/take-stacks.ts';
import { throwStartFailure } from './engine/engine.ts';
import { labelsOf, volumeMount } from './engine/labels.ts';
import { CONTAINER_NAME_VARIABLE } from './engine/sidecar.ts';
import { NO_EXTERNAL_DNS } from './hosts/network.ts';
import type { SystemImage } from './image/system-image.ts';
import { type TarEntry, tarOf } from './image/tar.ts';
import { type Placement, withStaticAddress } from './member-container.ts';

/**
 * Mount point of the volume. Each life (incarnation with its own state) gets a subdirectory, so one without state
 * starts empty.
 */
export const STATE_DIRECTORY = '/hearsay-state';

export const workingDirectoryOf = (life: number): string => `${STATE_DIRECTORY}/${life}`;

export const stateVolume = (run: string, member: string, path: string): Docker.MountSettings =>
  volumeMount(`hearsay-${run}-${member}`, path, labelsOf(run, 'state', member));

export interface SystemContainerSpec extends Placement, SystemImage {
  readonly command: MemberCommand;
  readonly life: number;
  /** A container whose network namespace to join. It must have the member's host name and addresses. */
  readonly joins?: string | undefined;
}

export function systemContainerSettings(spec: SystemContainerSpec): Docker.ContainerCreateOptions {
  const { image, program, paths, command, run, member, life, name, joins } = spec;
  const { args, environment = {} } = command;
  const hostConfig: Docker.HostConfig = {
    AutoRemove: true,
    LogConfig: { Type: 'none', Config: {} },
    Mounts: [stateVolume(run, member, STATE_DIRECTORY)],
  };
  return {
    name,
    Image: image,
    ...(program === ''
      ? {}
      : {
          Entrypoint: [program],
          Cmd: args.map((arg) => paths.get(arg) ?? arg),
          WorkingDir: workingDirectoryOf(life),
        }),
    Labels: labelsOf(run, 'member', member),
    Env: Object.entries({ ...FOR_STACKS, ...environment, [CONTAINER_NAME_VARIABLE]: name }).map(
      ([key, value]) => `${key}=${value}`,
    ),
    Tty: false,
    OpenStdin: false,
    AttachStdout: true,
    AttachStderr: true,
    // Only the views that the driver polls matter, so disable the image's health check.
    Healthcheck: { Test: ['NONE'] },
    ...(joins === undefined
      ? { Hostname: member, ...withStaticAddress(spec, { ...hostConfig, Dns: NO_EXTERNAL_DNS }) }
      : { HostConfig: { ...hostConfig, NetworkMode: `container:${joins}` } }),
  };
}

/** Copies the member's files into its state directory, writable by whichever user the image runs as. */
export async function putFiles(container: Docker.Container, life: number, command: MemberCommand): Promise<void> {
  const { files = {}, copies = {} } = command;
  const fileOf = (name: string, bytes: Buffer): TarEntry => {
    return { type: 'file', path: `${life}/${name}`, mode: 0o666, bytes };
  };
  const directoryOf = (name: string): TarEntry => ({ type: 'directory', path: join(String(life), name), mode: 0o777 });
  const entries: TarEntry[] = [
    ...['', ...directoriesOf({ files, copies })].map(directoryOf),
    ...Object.entries(files).map(([name, text]) => fileOf(name, Buffer.from(text))),
    ...Object.entries(copies).map(([name, source]) => fileOf(name, readFileSync(source))),
  ];
  const archive = tarOf(entries);
  await container.putArchive(archive, { path: STATE_DIRECTORY }).catch(throwStartFailure);
}
