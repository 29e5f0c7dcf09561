/** Measures how busy the CPUs of this host are (proc_stat(5)). Linux only. */
import { availableParallelism } from 'node:os';
import type { HostCpu } from '../../../domain/model/history.ts';
import { readText, TICK_MS } from '../../host/process-stat.ts';

/** Returns a function that gives the use since its previous call. `proc` is the procfs mount point. */
export function hostCpuReader(proc = '/proc'): () => HostCpu | undefined {
  const read = () => {
    const ticks = /^cpu +(.*)/.exec(readText(`${proc}/stat`) ?? '')?.[1]?.split(' ') ?? [];
    const [user = Number.NaN, nice = 0, system = 0, , , irq = 0, softirq = 0, steal = 0] = ticks.map(Number);
    return {
      busyMs: TICK_MS * (user + nice + system + irq + softirq + steal),
      queuedMs: Number(readText(`${proc}/self/schedstat`)?.split(' ')[1]) / 1e6,
    };
  };
  let last = read();
  return () => {
    const [before, now] = [last, read()];
    last = now;
    const [busyMs, queuedMs] = [now.busyMs - before.busyMs, Math.round(now.queuedMs - before.queuedMs)];
    return busyMs >= 0 && queuedMs >= 0 ? { cores: availableParallelism(), busyMs, queuedMs } : undefined;
  };
}
