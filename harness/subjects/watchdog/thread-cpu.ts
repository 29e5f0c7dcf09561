/** The CPU time of the calling thread. `process.cpuUsage` sums all threads, including other workers. */
import { readFileSync } from 'node:fs';

/** Linux reports CPU time in ticks of USER_HZ, which is 100 on all architectures that Node supports. */
const TICK_MS = 10;

const totalMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;

function procCpuMs(): number {
  const stat = readFileSync('/proc/thread-self/stat', 'latin1');
  // The second field is the thread's name in parentheses, and may contain spaces. utime and stime are fields 14 and 15.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

function chooseClock(): () => number {
  // Node 22.19 and later.
  const { threadCpuUsage } = process as { readonly threadCpuUsage?: () => NodeJS.CpuUsage };
  if (threadCpuUsage !== undefined) return () => totalMs(threadCpuUsage.call(process));
  try {
    // Some emulations of Linux always report 0.
    if (procCpuMs() > 0) return procCpuMs;
  } catch {
    // No procfs, as on macOS.
  }
  return () => totalMs(process.cpuUsage());
}

let clock: (() => number) | undefined;

/** Returns this thread's CPU time; only differences are meaningful. Falls back to the process's CPU time, an upper bound. */
export function threadCpuMs(): number {
  clock ??= chooseClock();
  return clock();
}
