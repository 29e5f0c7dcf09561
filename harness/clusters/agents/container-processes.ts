/** Finds the processes of a container or pod from the host, by cgroup. Linux only. */
import { readdirSync, readFileSync } from 'node:fs';
import { type ProcessStat, readProcessStat } from '../../host/process-stat.ts';

/** One container by its full id, or all containers of a pod by the pod's UID. */
export type Scope = { readonly container: string } | { readonly pod: string };

/** Identifies a process on its host. The start time guards against pid reuse. */
export interface ProcessId {
  readonly pid: number;
  readonly startTime: string;
}

export interface HostProcess extends ProcessId, ProcessStat {
  /** Full id of the process's container. */
  readonly container: string;
  /** The pid inside the container's pid namespace. */
  readonly innerPid: number;
  /** The command line, as `ps` shows it. */
  readonly command: string;
}

export const scopeKey = (scope: Scope): string => ('pod' in scope ? scope.pod : scope.container);

const CONTAINER_ID = /[0-9a-f]{64}/g;

/**
 * Returns the id of a process's container, or undefined if the process is outside `scope`. `cgroups` is the text of
 * /proc/PID/cgroup.
 *
 * CRI-O and Podman run a monitor, conmon, in a cgroup that is named after the container and may be nested in the pod's.
 * conmon uses the host's namespaces, so it must never be mistaken for part of the container.
 */
export function containerInScope(cgroups: string, scope: Scope): string | undefined {
  if (/conmon-[0-9a-f]{64}/.test(cgroups)) return undefined;
  if ('container' in scope) return cgroups.match(CONTAINER_ID)?.find((id) => id === scope.container);
  // kubelet's systemd driver writes the UID with underscores.
  const names = [`pod${scope.pod}`, `pod${scope.pod.replaceAll('-', '_')}`];
  for (const line of cgroups.split('\n')) {
    const start = Math.max(...names.map((name) => line.indexOf(name)));
    const id = start < 0 ? undefined : line.slice(start).match(CONTAINER_ID)?.[0];
    if (id !== undefined) return id;
  }
  return undefined;
}

/** Returns the live processes in `scope`, oldest first, so parents precede their children. */
export function listProcesses(scope: Scope, proc = '/proc'): HostProcess[] {
  return readdirSync(proc)
    .flatMap((name) => (/^\d+$/.test(name) ? (readProcess(Number(name), scope, proc) ?? []) : []))
    .sort((a, b) => Number(a.startTime) - Number(b.startTime) || a.pid - b.pid);
}

function readProcess(pid: number, scope: Scope, proc: string): HostProcess | undefined {
  const read = (file: string): string => readFileSync(`${proc}/${pid}/${file}`, 'utf8');
  try {
    const container = containerInScope(read('cgroup'), scope);
    if (container === undefined) return undefined;
    const stat = readProcessStat(pid, proc);
    if (stat === undefined || stat.state === 'exited') return undefined;
    const innerPid = Number(/^NSpid:.*\s(\d+)$/m.exec(read('status'))?.[1] ?? pid);
    return { ...stat, pid, container, innerPid, command: read('cmdline').replaceAll('\0', ' ').trim() };
  } catch {
    // The process exited while it was being read.
    return undefined;
  }
}
