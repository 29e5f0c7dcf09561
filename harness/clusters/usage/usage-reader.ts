/** Reads what one boot of a member uses, on the member's host: in the controller, or in an agent. Linux only. */

import type { Usage } from '../../../domain/model/history.ts';
import { readProcessStat, readText } from '../../host/process-stat.ts';
import { cgroupReader } from './container-cgroup.ts';
import { diskReader, writableDirectories } from './disk-space.ts';
import { readHolder } from './holder.ts';
import { ProcessTree } from './process-tree.ts';

export interface UsageSource {
  /** The member's first process, in the reader's pid namespace. */
  readonly pid: number;
  /** The full id of its container, if no other member runs there. */
  readonly container?: string | undefined;
  /** The directory of a cgroup (v2) that it is about to join, and that no other member is in. */
  readonly cgroup?: string | undefined;
  /** No other member is in its network namespace. */
  readonly hasOwnNetwork?: boolean | undefined;
  /** Its working directory as it sees it, without symbolic links. Undefined if it has none of its own. */
  readonly directory?: string | undefined;
  /** Also counts the container's writable layer and volumes. Of the volume with `directory`, only that counts. */
  readonly countsVolumes?: boolean | undefined;
}

/**
 * Resolves to undefined if the member is exiting, or nothing can be measured. `agoMs` is the age of the values. With
 * `demand`, it reads only the CPU time, and also whether any of the member's threads runs or waits for a CPU.
 */
export type ReadUsage = (
  only?: 'demand',
) => Promise<(Usage & { readonly agoMs?: number; readonly isRunnable?: boolean }) | undefined>;

/** With `diskMayHang`, a file system that does not respond cannot block this process. */
export function usageReader(source: UsageSource, { diskMayHang = false } = {}): ReadUsage {
  const { pid, container, directory, countsVolumes } = source;
  const tree = new ProcessTree(pid, source);
  const readCgroup = container === undefined ? undefined : cgroupReader(pid, container);
  const root = `/proc/${pid}/root`;
  const volumes =
    countsVolumes && container !== undefined
      ? writableDirectories(readText(`/proc/${pid}/mountinfo`) ?? '', root, hostRootOf(pid, container), directory)
      : [];
  const readDisk = diskReader(directory === undefined ? volumes : [root + directory, ...volumes], diskMayHang);
  /** A cgroup may be older than the member's process, as in a pod in which hearsay restarts it. */
  let earlierMs: number | undefined;
  return async (only) => {
    const diskBytes = only ? undefined : await readDisk();
    const usage = only ? tree.readCpu() : await tree.read({ skipsMemory: readCgroup !== undefined });
    const rest = only ? { isRunnable: tree.isRunnable() } : { diskBytes };
    if (usage === undefined || readCgroup === undefined) return usage && { ...usage, ...rest };
    const cgroup = readCgroup();
    // A member that is exiting has already given up memory.
    if (cgroup === undefined || readHolder(pid) === undefined) return undefined;
    earlierMs ??= cgroup.cpuMs - usage.cpuMs;
    const { missesCpu: _, ...counted } = usage;
    return { ...counted, ...rest, cpuMs: Math.round(cgroup.cpuMs - earlierMs), memoryBytes: cgroup.memoryBytes };
  };
}

/**
 * Returns the root of the first ancestor outside the container: the runtime's shim, which sees the engine's files. From
 * within the container's pid namespace there is none, and the path does not exist.
 */
function hostRootOf(pid: number, container: string): string {
  const isInside = readText(`/proc/${pid}/cgroup`)?.includes(container);
  return isInside ? hostRootOf(readProcessStat(pid)?.parent ?? 0, container) : `/proc/${pid}/root`;
}
