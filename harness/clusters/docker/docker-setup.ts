/** What a `docker` cluster is given for a run, and what it keeps about each member. */

import type Docker from 'dockerode';
import type { Dependencies } from '../../../domain/model/plans/non-members.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { InvariantError } from '../../../util/errors.ts';
import type { BackendContext } from '../common/backend.ts';
import type { DirectoryMethods } from '../common/directory-copy.ts';
import type { DeviceMeter } from './device-counts.ts';
import type { ContainerProcess } from './engine/container-process.ts';
import type { RunHost, RunInfrastructure } from './hosts/run-hosts.ts';
import type { StateDisk } from './state-disk.ts';
import type { SystemImages } from './system-images.ts';

/** Every member listens on this port at its own address. */
export const PORT = 7946;
/** A container's only network device. */
export const DEVICE = 'eth0';

export interface DockerSetup extends RunInfrastructure {
  readonly context: BackendContext;
  readonly run: string;
  readonly hosts: readonly RunHost[];
  /** Keyed by member. Only for members targeted by a disk-full fault. */
  readonly disks: ReadonlyMap<string, StateDisk>;
  /** Keyed by member. Only for members whose directories are copied. */
  readonly copiers: ReadonlyMap<string, DirectoryMethods>;
  /** For a real system: its images on each engine. `channel` is then the system's name. */
  readonly images: ReadonlyMap<RunHost, SystemImages> | undefined;
  readonly channel: string | undefined;
  readonly dependencies?: Dependencies | undefined;
}

export interface DockerSlot {
  readonly host: RunHost;
  address: string;
  /** The address that a real system's member gets when it is replaced. */
  spareAddress: string;
  readonly meter: DeviceMeter;
  /** The current or most recent process. */
  process?: ContainerProcess;
  /** The life whose directory that process has. */
  life?: number;
  container?: Docker.Container | undefined;
  /** Resolves once the previous container and its helpers are gone. */
  removed?: Promise<unknown> | undefined;
  /** Runs commands in the network namespace of the current process. */
  shell?: NamespaceShell | undefined;
  /** The address of the member's host, while that has failed. */
  failedAddress?: string | undefined;
}

export function slotOf<Slot>(slots: ReadonlyMap<string, Slot>, member: string): Slot {
  const slot = slots.get(member);
  if (slot === undefined) throw new InvariantError(`the plan has no member ${member}`);
  return slot;
}

/** A dependency is exempt from faults, and its traffic is not counted. */
export const isDependency = ({ dependencies = [] }: DockerSetup, member: string): boolean =>
  dependencies.some(({ name }) => name === member);
