/**
 * Labels for every object that hearsay creates on an engine. They identify its run and the process responsible for
 * removing it.
 */
import { hostname } from 'node:os';
import type Docker from 'dockerode';
import { isRunning, pidNamespace, readProcessStat, readText } from '../../../host/process-stat.ts';

const LABEL = {
  run: 'hearsay.run',
  role: 'hearsay.role',
  member: 'hearsay.member',
  host: 'hearsay.controller.host',
  boot: 'hearsay.controller.boot',
  pidNamespace: 'hearsay.controller.space',
  pid: 'hearsay.controller.pid',
  started: 'hearsay.controller.started',
} as const;

/** Everything with this label belongs to hearsay. */
export const RUN_LABEL = LABEL.run;
export const ROLE_LABEL = LABEL.role;

export type Labels = { [name: string]: string };
export type Role = 'member' | 'helper' | 'injector' | 'network' | 'state' | 'note';

/** Returns the labels for an object created by this process. `run` is the run's unique id. */
export function labelsOf(run: string, role: Role, member?: string): Labels {
  const labels: Labels = {
    [LABEL.run]: run,
    [LABEL.role]: role,
    [LABEL.host]: hostname(),
    [LABEL.boot]: bootId(),
    [LABEL.pidNamespace]: pidNamespace(),
    [LABEL.pid]: String(process.pid),
    [LABEL.started]: startTimeOf(process.pid) ?? '',
  };
  if (member !== undefined) labels[LABEL.member] = member;
  return labels;
}

/** Returns the mount of a local volume, for `createWithVolumes`. It starts empty. */
export function volumeMount(name: string, path: string, labels: Labels): Docker.MountSettings {
  const options = { NoCopy: true, Labels: labels, DriverConfig: { Name: 'local', Options: {} } };
  return { Type: 'volume', Source: name, Target: path, VolumeOptions: options };
}

/** Creates a container after its volumes, because Podman would create those without their labels and options. */
export async function createWithVolumes(
  engine: Docker,
  options: Docker.ContainerCreateOptions,
): Promise<Docker.Container> {
  for (const { Source: name, VolumeOptions: volume } of options.HostConfig?.Mounts ?? []) {
    if (volume === undefined) continue;
    await engine
      .createVolume({ Name: name, Labels: volume.Labels, DriverOpts: volume.DriverConfig.Options })
      .catch((error: unknown) => {
        // Docker returns a volume that exists.
        if (!/already exists/.test(String(error))) throw error;
      });
  }
  return engine.createContainer(options);
}

/**
 * Whether the process that created the object has exited. A process on another machine or in another pid namespace is
 * not visible from here, and is assumed to be running.
 */
export function isOrphan(labels: Readonly<Record<string, string>> | undefined): boolean {
  if (labels?.[LABEL.run] === undefined || labels[LABEL.host] !== hostname()) return false;
  // Same machine, but rebooted since.
  if (labels[LABEL.boot] !== bootId()) return labels[LABEL.boot] !== '' && bootId() !== '';
  if (labels[LABEL.pidNamespace] !== pidNamespace()) return false;
  const started = startTimeOf(Number(labels[LABEL.pid]));
  return started === undefined || started !== labels[LABEL.started];
}

export function isCreatedByThisProcess(labels: Readonly<Record<string, string>> | undefined): boolean {
  return labels?.[LABEL.host] === hostname() && labels[LABEL.pid] === String(process.pid);
}

function bootId(): string {
  return readText('/proc/sys/kernel/random/boot_id')?.trim() ?? '';
}

/**
 * Returns a process's start time, which guards against pid reuse, or undefined if there is no such process. Without
 * /proc, returns a constant for any pid that is in use.
 */
function startTimeOf(pid: number): string | undefined {
  if (process.platform === 'linux') return readProcessStat(pid)?.startTime;
  return isRunning(pid) ? 'running' : undefined;
}
