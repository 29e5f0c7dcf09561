/** Reads a container's CPU time and memory from its cgroup, which the runtime mounts inside the container. */
import { readText } from '../../host/process-stat.ts';

/** Returns undefined once the container has exited. */
type ReadCgroup = () => { readonly cpuMs: number; readonly memoryBytes: number } | undefined;

/**
 * `pid` is a process of the container with the id `container`. Returns undefined if that has no cgroup that accounts
 * for both, as with a rootless engine on cgroup v1. `proc` is the procfs mount point.
 */
export function cgroupReader(pid: number, container: string, proc = '/proc'): ReadCgroup | undefined {
  const lines = (readText(`${proc}/${pid}/cgroup`) ?? '').split('\n').map((line) => line.split(':'));
  /** The controller of cgroup v2 has no name. */
  const directoryOf = (controller: string): string | undefined => {
    const [, , ...parts] = lines.find(([, names]) => names?.split(',').includes(controller)) ?? [];
    const [mount, path] = [`${proc}/${pid}/root/sys/fs/cgroup/${controller}`, parts.join(':')];
    if (!path.includes(container)) return undefined;
    // A container in the host's cgroup namespace may see the whole hierarchy.
    return [mount + path, mount].find((dir) => readText(`${dir}/cgroup.procs`)?.split('\n').includes(String(pid)));
  };
  const v1 = directoryOf('memory');
  const [memory, cpu] = v1 === undefined ? [directoryOf(''), directoryOf('')] : [v1, directoryOf('cpuacct')];
  if (memory === undefined || cpu === undefined) return undefined;
  const read: ReadCgroup = () => {
    const cpuMs = v1 ? numberIn(`${cpu}/cpuacct.usage`) / 1e6 : numberIn(`${cpu}/cpu.stat`, 'usage_usec ') / 1e3;
    const used = numberIn(`${memory}/${v1 ? 'memory.usage_in_bytes' : 'memory.current'}`);
    const inactive = numberIn(`${memory}/memory.stat`, v1 ? 'total_inactive_file ' : 'inactive_file ');
    if (Number.isNaN(cpuMs + used + inactive)) return undefined;
    // As `docker stats` shows it: calculateMemUsageUnixNoCache in docker/cli.
    return { cpuMs, memoryBytes: inactive < used ? used - inactive : used };
  };
  return read() && read;
}

const numberIn = (file: string, key = ''): number =>
  Number(new RegExp(`^${key}(\\d+)$`, 'm').exec(readText(file) ?? '')?.[1]);
