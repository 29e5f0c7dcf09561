/** Finds a run's surviving processes by a marker that they inherit in their environment. Linux only. */
import { readdirSync, readFileSync } from 'node:fs';

/**
 * Returns the pid and command line of each process whose environment contains `mark` (`NAME=VALUE`), except the
 * children of `sparedParent`.
 */
export function markedProcesses(mark: string, sparedParent?: number): string[] {
  return readdirSync('/proc').flatMap((entry) => {
    if (!/^\d+$/.test(entry)) return [];
    try {
      if (!readFileSync(`/proc/${entry}/environ`, 'utf8').split('\0').includes(mark)) return [];
      if (readFileSync(`/proc/${entry}/status`, 'utf8').includes(`\nPPid:\t${sparedParent}\n`)) return [];
      return [`${entry} ${readFileSync(`/proc/${entry}/cmdline`, 'utf8').replaceAll('\0', ' ')}`];
    } catch {
      // The process just exited, or belongs to another user.
      return [];
    }
  });
}
