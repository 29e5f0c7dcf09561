/** Finds a member's processes in /proc, and adds up what they use (proc_pid_stat(5), proc_pid_status(5)). */
import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { readStatFields, readText } from '../../host/process-stat.ts';
import type { Usage } from '../../model/history.ts';
import { cpuMsIn, pidsIn } from './usage-cgroups.ts';

/** USER_HZ is 100 on every platform of Node. */
const TICK_MS = 10;
/** PF_FORKNOEXEC: the process has forked, and still runs its parent's program. */
const FORK_FLAG = 0x40;
const SIGCHLD_MASK = 1 << 16;
/** Members that are read within this time share one listing of /proc. */
const LISTING_MS = 100;
/** After this long without a listing, a pid may belong to another process. */
const PID_REUSE_MS = 10_000;

interface Process {
  readonly parent: number;
  readonly session: number;
  readonly startTime: number;
  readonly isFork: boolean;
  /** It ignores SIGCHLD, so the kernel discards its children as they exit, with their CPU time. */
  readonly discardsChildren: boolean;
  readonly ownMs: number;
  /** The CPU time of the children that it has waited for. */
  readonly childrenMs: number;
  /** Its network namespace, once that was needed. */
  network?: string;
}

type Processes = ReadonlyMap<number, Process>;

/** What holds all of the member's processes, and no others. */
interface Enclosures {
  readonly hasOwnNetwork?: boolean | undefined;
  readonly cgroup?: string | undefined;
}

export class ProcessTree {
  readonly #pid: number;
  readonly #root: Process | undefined;
  readonly #hasOwnNetwork: boolean;
  readonly #cgroup: string | undefined;
  /** The CPU time of earlier boots in the cgroup. */
  readonly #earlierMs: number;
  /** The processes at the last reading. They stay in the tree when their parent exits. */
  #last: Processes = new Map();
  #cpuMs = 0;

  constructor(pid: number, { hasOwnNetwork = false, cgroup }: Enclosures = {}) {
    this.#pid = pid;
    this.#root = readProcess(pid);
    this.#hasOwnNetwork = hasOwnNetwork;
    this.#cgroup = cgroup;
    this.#earlierMs = this.#cgroupMs();
  }

  /** Returns undefined once the first process exits, and where there is no /proc. */
  read(): (Usage & { readonly cpuMs: number }) | undefined {
    if (this.#root === undefined) return undefined;
    const last = this.#last;
    const now = readAgain(this.#find(this.#root));
    // A fork repeats its parent's pages and descriptors. Most end within milliseconds, as a background save of little
    // data does, and would double a sample by chance.
    const others = [...now].flatMap(([pid, { isFork }]) =>
      pid === this.#pid || (isFork && last.size > 0 && !last.has(pid)) ? [] : (readHeld(pid) ?? []),
    );
    const root = now.has(this.#pid) ? readHeld(this.#pid) : undefined;
    if (root === undefined) return undefined;
    this.#cpuMs += cpuMsBetween(last, now);
    this.#last = now;
    const sum = (key: keyof typeof root): number => others.reduce((total, held) => total + held[key], root[key]);
    const openFiles = sum('openFiles');
    const memoryBytes = sum('memoryBytes');
    // A process may have left the cgroup, or failed to join it.
    const cpuMs = Math.max(this.#cpuMs, Math.round(this.#cgroupMs() - this.#earlierMs));
    return { cpuMs, memoryBytes, openFiles: Number.isNaN(openFiles) ? undefined : openFiles };
  }

  /** Of the processes at the last reading. */
  isRunnable(): boolean {
    return [...this.#last.keys()].some((pid) => {
      const threads = `/proc/${pid}/task`;
      try {
        return readdirSync(threads).some((id) => readStatFields(Number(id), threads)?.[0] === 'R');
      } catch {
        return false;
      }
    });
  }

  #cgroupMs(): number {
    return this.#cgroup === undefined ? 0 : cpuMsIn(this.#cgroup);
  }

  /** An orphan keeps its session. A daemon starts a new one, but stays in the cgroup and the network namespace. */
  #find(root: Process): Processes {
    const tree = new Map([[this.#pid, root], ...this.#last]);
    for (const pid of this.#cgroup === undefined ? [] : pidsIn(this.#cgroup)) {
      const found = tree.get(pid) ?? readProcess(pid);
      if (found !== undefined && found.startTime >= root.startTime) tree.set(pid, found);
    }
    const all = listAll();
    const network = this.#hasOwnNetwork ? networkOf(this.#pid) : '';
    const isIsolated = network !== '' && network !== networkOf(process.pid);
    for (const [pid, other] of all) {
      if (tree.has(pid) || other.startTime < root.startTime) continue;
      const descendsFrom = (id: number): boolean => (tree.get(id)?.startTime ?? Number.NaN) <= other.startTime;
      if (descendsFrom(other.parent) || descendsFrom(other.session)) tree.set(pid, other);
      else if (isIsolated && !isOurs(other, all)) {
        other.network ??= networkOf(pid);
        if (other.network === network) tree.set(pid, other);
      }
    }
    return tree;
  }
}

/** Whether this process is its ancestor, as of the commands that inject faults in a member's network namespace. */
function isOurs({ parent, startTime }: Process, all: Processes): boolean {
  const next = all.get(parent);
  return parent === process.pid || (next !== undefined && next.startTime <= startTime && isOurs(next, all));
}

/** Whether the time of a process that has exited returns in the `childrenMs` of one that still runs. */
function wasWaitedFor({ parent }: Process, last: Processes, now: Processes): boolean {
  const waiter = now.get(parent) ?? last.get(parent);
  return waiter?.discardsChildren === false && (now.has(parent) || wasWaitedFor(waiter, last, now));
}

function cpuMsBetween(last: Processes, now: Processes): number {
  let [ownMs, childrenMs] = [0, 0];
  for (const [pid, current] of now) {
    ownMs += current.ownMs - (last.get(pid)?.ownMs ?? 0);
    childrenMs += current.childrenMs - (last.get(pid)?.childrenMs ?? 0);
  }
  for (const [pid, gone] of last)
    if (!now.has(pid) && wasWaitedFor(gone, last, now)) childrenMs -= gone.ownMs + gone.childrenMs;
  return ownMs + Math.max(0, childrenMs);
}

/** Starts over if a process is gone, because its parent may have been read just before it took over its time. */
function readAgain(processes: Processes): Processes {
  const now = new Map<number, Process>();
  for (const [pid, { startTime }] of processes) {
    const current = readProcess(pid);
    if (current?.startTime === startTime) now.set(pid, current);
  }
  return now.size === processes.size ? now : readAgain(now);
}

let listing: { readonly atMs: number; readonly all: Processes } | undefined;

/**
 * Returns all processes as they were first seen, so only new ones cost a read. The kernel lists children only by
 * thread, and a JVM has hundreds.
 */
function listAll(): Processes {
  const atMs = performance.now();
  if (listing !== undefined && atMs - listing.atMs < LISTING_MS) return listing.all;
  const known = listing !== undefined && atMs - listing.atMs < PID_REUSE_MS ? listing.all : undefined;
  const all = new Map<number, Process>();
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger)) {
    const found = known?.get(pid) ?? readProcess(pid);
    if (found !== undefined) all.set(pid, found);
  }
  listing = { atMs, all };
  return all;
}

function readProcess(pid: number): Process | undefined {
  const fields = readStatFields(pid);
  if (fields === undefined) return undefined;
  const field = (number: number): number => Number(fields[number - 3]);
  return {
    parent: field(4),
    session: field(6),
    isFork: (field(9) & FORK_FLAG) !== 0,
    discardsChildren: (field(33) & SIGCHLD_MASK) !== 0,
    ownMs: (field(14) + field(15)) * TICK_MS,
    childrenMs: (field(16) + field(17)) * TICK_MS,
    startTime: field(22),
  };
}

/** Returns undefined if the process is exiting. It gives up its memory first, so that is read last. */
function readHeld(pid: number) {
  const openFiles = countOpenFiles(pid);
  const kibibytes = /^VmRSS:\s+(\d+)/m.exec(readText(`/proc/${pid}/status`) ?? '')?.[1];
  return kibibytes === undefined ? undefined : { openFiles, memoryBytes: 1024 * Number(kibibytes) };
}

/** Since Linux 6.2, the size of `fd` is the count. Listing `fdinfo` needs fewer permissions than listing `fd`. */
function countOpenFiles(pid: number): number {
  try {
    return statSync(`/proc/${pid}/fd`).size || readdirSync(`/proc/${pid}/fdinfo`).length;
  } catch {
    return Number.NaN;
  }
}

function networkOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return '';
  }
}
