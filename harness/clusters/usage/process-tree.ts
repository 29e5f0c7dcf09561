/** Finds a member's processes in /proc, and adds up what they use (proc_pid_stat(5)). */
import { readdirSync, readlinkSync } from 'node:fs';
import type { Usage } from '../../../domain/model/history.ts';
import { attempt } from '../../../util/attempt.ts';
import { readStatFields } from '../../host/process-stat.ts';
import { type Holder, readHolder } from './holder.ts';
import { MEMORY } from './memory.ts';
import { OPEN_FILES } from './open-files.ts';
import { SharedTotal } from './shared-total.ts';
import { cpuMsIn, pidsIn } from './usage-cgroups.ts';

/** USER_HZ is 100 on every platform of Node. */
const TICK_MS = 10;
const SIGCHLD_MASK = 1 << 16;
/** Members that are read within this time share one listing of /proc. */
const LISTING_MS = 100;
/** A reading that took less is not repeated. */
const FRESH_MS = 2;
/** After this long without a listing, a pid may belong to another process. */
const PID_REUSE_MS = 10_000;
/** One such child may be a helper of the start. If samples keep meeting them, others come and go unseen. */
const MAX_UNWAITED = 1;

interface Process {
  readonly parent: number;
  readonly session: number;
  readonly startTime: number;
  /** It ignores SIGCHLD, so the kernel discards its children as they exit, with their CPU time. */
  readonly discardsChildren: boolean;
  readonly ownMs: number;
  /** The CPU time of the children that it has waited for. */
  readonly childrenMs: number;
  /** Its network namespace, once that was needed. */
  network?: string;
}

type Processes = ReadonlyMap<number, Process>;
type CpuUsage = Pick<Usage, 'processes' | 'missesCpu'> & { readonly cpuMs: number };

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
  /** How many processes were seen to exit without leaving their CPU time to another. */
  #unwaited = 0;
  /** The ids at the last full reading. */
  #holders: ReadonlySet<string> = new Set();
  readonly #memory = new SharedTotal(MEMORY);
  readonly #openFiles = new SharedTotal(OPEN_FILES);

  constructor(pid: number, { hasOwnNetwork = false, cgroup }: Enclosures = {}) {
    this.#pid = pid;
    this.#root = readProcess(pid);
    this.#hasOwnNetwork = hasOwnNetwork;
    this.#cgroup = cgroup;
    this.#earlierMs = this.#cgroupMs();
  }

  /** Resolves to undefined once the first process exits, and where there is no /proc. */
  async read({ skipsMemory = false } = {}): Promise<(Usage & CpuUsage) | undefined> {
    const [before, beganMs] = [this.readCpu(), performance.now()];
    if (before === undefined) return undefined;
    const all = [...this.#last.keys()].flatMap((pid) => readHolder(pid) ?? []);
    const holders = all.filter((holder) => this.#holders.has(holder.id) || !mayBeVfork(holder, all));
    this.#holders = new Set(all.map(({ id }) => id));
    const memoryBytes = skipsMemory ? undefined : await this.#memory.read(holders);
    const openFiles = await this.#openFiles.read(holders);
    // A scan takes time, in which the member goes on or exits.
    const isFresh = all[0]?.pid === this.#pid && performance.now() - beganMs < FRESH_MS;
    const cpu = isFresh ? before : readHolder(this.#pid) && this.readCpu();
    return cpu && { ...cpu, memoryBytes, openFiles: Number.isNaN(openFiles) ? undefined : openFiles };
  }

  readCpu(): CpuUsage | undefined {
    if (this.#root === undefined) return undefined;
    const [last, now] = [this.#last, readAgain(this.#find(this.#root))];
    if (!now.has(this.#pid)) return undefined;
    const exited = [...last].flatMap(([pid, gone]) => (now.has(pid) ? [] : gone));
    const waitedFor = exited.filter((gone) => wasWaitedFor(gone, last, now));
    this.#cpuMs += cpuMsBetween(last, now, waitedFor);
    this.#unwaited += exited.length - waitedFor.length;
    this.#last = now;
    const cgroupMs = this.#cgroupMs() - this.#earlierMs;
    return {
      // A process may have left the cgroup, or failed to join it.
      cpuMs: Math.max(this.#cpuMs, Math.round(cgroupMs)),
      processes: now.size,
      ...(cgroupMs <= 0 && this.#unwaited > MAX_UNWAITED && { missesCpu: true }),
    };
  }

  /** Of the processes at the last reading. */
  isRunnable(): boolean {
    return [...this.#last.keys()].some((pid) => {
      const threads = `/proc/${pid}/task`;
      return (attempt(() => readdirSync(threads)) ?? []).some((id) => readStatFields(Number(id), threads)?.[0] === 'R');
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

function cpuMsBetween(last: Processes, now: Processes, waitedFor: readonly Process[]): number {
  let [ownMs, childrenMs] = [0, 0];
  for (const [pid, current] of now) {
    ownMs += current.ownMs - (last.get(pid)?.ownMs ?? 0);
    childrenMs += current.childrenMs - (last.get(pid)?.childrenMs ?? 0);
  }
  for (const gone of waitedFor) childrenMs -= gone.ownMs + gone.childrenMs;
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
    discardsChildren: (field(33) & SIGCHLD_MASK) !== 0,
    ownMs: (field(14) + field(15)) * TICK_MS,
    childrenMs: (field(16) + field(17)) * TICK_MS,
    startTime: field(22),
  };
}

/** Until it executes a program, the child of vfork(2) has its parent's address space. A fork maps fewer file pages. */
function mayBeVfork(child: Holder, all: readonly Holder[]): boolean {
  const mapped = ({ residentBytes, anonymousBytes }: Holder): number => residentBytes - anonymousBytes;
  return child.isFork && all.some((other) => other.pid === child.parent && mapped(other) === mapped(child));
}

function networkOf(pid: number): string {
  return attempt(() => readlinkSync(`/proc/${pid}/ns/net`)) ?? '';
}
