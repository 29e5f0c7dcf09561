/** Reads the kernel's counters of what one process holds (proc_pid_status(5)). */
import { readdirSync, statSync } from 'node:fs';
import { attempt } from '../../../util/attempt.ts';
import { readStatFields, readText } from '../../host/process-stat.ts';

/** PF_FORKNOEXEC. */
const FORK_FLAG = 0x40;

export interface Holder {
  readonly pid: number;
  /** Changes when a fork executes another program. */
  readonly id: string;
  readonly parent: number;
  /** It still runs its parent's program. */
  readonly isFork: boolean;
  readonly pageFaults: number;
  readonly residentBytes: number;
  /** Two parts of the resident memory. The rest is of files. */
  readonly anonymousBytes: number;
  readonly shmemBytes: number;
  /** NaN without permission. */
  readonly openFiles: number;
}

/** Returns undefined if the process is exiting. It gives up its memory first, so that is read last. */
export function readHolder(pid: number): Holder | undefined {
  const fields = readStatFields(pid);
  const openFiles = countOpenFiles(pid);
  const status = readText(`/proc/${pid}/status`);
  if (fields === undefined || !status?.includes('\nVmRSS:')) return undefined;
  const field = (number: number): number => Number(fields[number - 3]);
  const isFork = (field(9) & FORK_FLAG) !== 0;
  return {
    pid,
    id: `${pid} ${field(22)} ${isFork}`,
    parent: field(4),
    isFork,
    pageFaults: field(10),
    residentBytes: bytesIn(status, 'VmRSS'),
    anonymousBytes: bytesIn(status, 'RssAnon'),
    shmemBytes: bytesIn(status, 'RssShmem'),
    openFiles,
  };
}

/** Reads a line such as `Rss:  12 kB`. A missing one counts as 0. */
export function bytesIn(text: string, key: string): number {
  const at = text.indexOf(`\n${key}:`);
  return at < 0 ? 0 : 1024 * Number.parseInt(text.slice(at + key.length + 2), 10);
}

/** Since Linux 6.2, the size of `fd` is the count. Listing `fdinfo` needs fewer permissions than listing `fd`. */
function countOpenFiles(pid: number): number {
  return attempt(() => statSync(`/proc/${pid}/fd`).size || readdirSync(`/proc/${pid}/fdinfo`).length) ?? Number.NaN;
}
