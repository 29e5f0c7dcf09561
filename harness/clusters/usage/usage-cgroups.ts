/**
 * Gives each member a cgroup (v2) that only counts. Nothing else records the CPU time of a child that no process of the
 * member waits for. It lies below this process's cgroup and enables no controller, so the user's limits still apply.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { cpuMounts, groupOf } from '../../../nemesis/linux/cpu.ts';
import type { GuardianClient } from '../../host/guardian-client.ts';
import { readText } from '../../host/process-stat.ts';

const PREFIX = 'hearsay.usage-';

export class UsageCgroups {
  readonly #id = randomUUID();
  readonly #guard: GuardianClient;

  /** The cgroups last as long as the guardian. */
  constructor(guard: GuardianClient) {
    this.#guard = guard;
  }

  /** Returns the directory of the member's cgroup, or undefined if it cannot have one. */
  of(member: string): string | undefined {
    const parent = ownCgroup();
    if (parent === undefined || hasLimits(parent)) return undefined;
    const directory = join(parent, `${PREFIX}${this.#id}-${member}`);
    this.#guard.removeCgroupOnExit(directory);
    try {
      mkdirSync(directory, { recursive: true });
      return directory;
    } catch {
      return undefined;
    }
  }
}

/** Returns a command prefix that joins the cgroup before the command can fork. The command runs even if that fails. */
export const joinCgroup = (directory: string | undefined): string[] =>
  directory === undefined ? [] : ['sh', '-c', 'echo $$ 2> /dev/null > "$0/cgroup.procs"; exec "$@"', directory];

export const pidsIn = (directory: string): number[] =>
  (readText(`${directory}/cgroup.procs`)?.match(/\d+/g) ?? []).map(Number);

export const cpuMsIn = (directory: string): number =>
  Number(/^usage_usec (\d+)$/m.exec(readText(`${directory}/cpu.stat`) ?? '')?.[1] ?? 0) / 1e3;

/** Moves out what has outlived the member, such as a build tool's daemon, so that its cgroup can be removed. */
export function vacateUsageCgroup(directory: string): void {
  if (!basename(directory).startsWith(PREFIX)) return;
  for (const pid of pidsIn(directory)) {
    try {
      writeFileSync(join(dirname(directory), 'cgroup.procs'), String(pid));
    } catch {
      // It has exited.
    }
  }
}

function ownCgroup(): string | undefined {
  return cpuMounts(readText('/proc/mounts') ?? '')
    .filter(({ version }) => version === 2)
    .map((mount) => join(mount.root, groupOf(mount, readText('/proc/self/cgroup') ?? '')))
    .find((directory) => pidsIn(directory).includes(process.pid));
}

/** Runtimes size their heaps and thread pools by the limits of their own cgroup, and would not find them in a child. */
const hasLimits = (directory: string): boolean =>
  ['cpu.max', 'memory.max', 'memory.high'].some((file) => /^\d/.test(readText(join(directory, file)) ?? ''));
