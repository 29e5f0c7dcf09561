/** What the system says about a process, mostly from /proc/PID/stat (proc_pid_stat(5)). */
import { readFileSync, readlinkSync } from 'node:fs';
import { attempt } from '../../util/attempt.ts';

export interface ProcessStat {
  readonly parent: number;
  /** Clock ticks since boot. With the pid, it identifies a process even after pid reuse. */
  readonly startTime: string;
  /** `stopped` means by a signal or a tracer; `exited` means a zombie. */
  readonly state: 'running' | 'stopped' | 'exited';
}

const STATES: Readonly<Record<string, ProcessStat['state']>> = { T: 'stopped', t: 'stopped', Z: 'exited', X: 'exited' };

/** Returns undefined if the file cannot be read, as when its process has exited. */
export function readText(file: string): string | undefined {
  return attempt(() => readFileSync(file, 'utf8'));
}

/** Returns the fields from the third on. They follow a name, which may itself contain spaces and parentheses. */
export function readStatFields(pid: number, proc = '/proc'): string[] | undefined {
  const text = readText(`${proc}/${pid}/stat`);
  return text?.slice(text.lastIndexOf(')') + 2).split(' ');
}

/** Linux only. Returns undefined if there is no such process. `proc` is the procfs mount point. */
export function readProcessStat(pid: number, proc = '/proc'): ProcessStat | undefined {
  const fields = readStatFields(pid, proc);
  if (fields === undefined) return undefined;
  return { parent: Number(fields[1]), startTime: fields[19] ?? '', state: STATES[fields[0] ?? ''] ?? 'running' };
}

/** USER_HZ is 100 on every platform of Node. */
export const TICK_MS = 10;

/** Returns the CPU time of this process and of the descendants that have ended, or 0 where there is no /proc. */
export function ownCpuMs(proc = '/proc'): number {
  const ticks = readStatFields(process.pid, proc)?.slice(11, 15) ?? [];
  return TICK_MS * ticks.reduce((sum, each) => sum + Number(each), 0);
}

/** Also true for a process of another user. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  return readProcessStat(pid)?.state !== 'exited';
}

/** Empty where there is no /proc. */
export function pidNamespace(): string {
  return attempt(() => readlinkSync('/proc/self/ns/pid')) ?? '';
}
