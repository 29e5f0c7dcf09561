/** Finds processes in the members' network namespaces, such as a daemon that a member left behind. Linux only. */

import { readdirSync, readlinkSync, statSync } from 'node:fs';
import { attempt } from '../../../util/attempt.ts';

/**
 * Maps the /proc name of each member's network namespace to its file. `pid` is the process that keeps the namespaces
 * alive.
 */
export function networksOf(pid: number): ReadonlyMap<string, string> {
  const dir = `/proc/${pid}/root/run/netns`;
  try {
    const files = readdirSync(dir).map((name) => `${dir}/${name}`);
    return new Map(files.map((file) => [`net:[${statSync(file).ino}]`, file]));
  } catch {
    // That process has exited, or belongs to another user.
    return new Map();
  }
}

/** Kills a member's processes. Unlike hearsay's programs in its network namespace, they have a host name of their own. */
export function killMemberProcesses(networkFile: string): void {
  const inode = attempt(() => statSync(networkFile).ino);
  const hostOf = (pid: string): string => readlinkSync(`/proc/${pid}/ns/uts`);
  if (inode !== undefined) killInNetworks(new Set([`net:[${inode}]`]), (pid) => hostOf(pid) === hostOf('self'));
}

export function killInNetworks(networks: ReadonlySet<string>, isSpared?: (pid: string) => boolean): void {
  if (networks.size === 0) return;
  const killed = new Set<string>();
  // A server that is daemonizing may fork after the processes were listed, so repeat until there is no new one.
  for (let before = -1; killed.size > before;) {
    before = killed.size;
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name) && !killed.has(name))) {
      try {
        if (!networks.has(readlinkSync(`/proc/${pid}/ns/net`)) || isSpared?.(pid)) continue;
        process.kill(Number(pid), 'SIGKILL');
        killed.add(pid);
      } catch {
        // The process just exited, or belongs to another user.
      }
    }
  }
}
