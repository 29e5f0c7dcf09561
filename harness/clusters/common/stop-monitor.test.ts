import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { readProcessStat } from '../../host/process-stat.ts';
import { StopMonitor } from './stop-monitor.ts';

it.runIf(process.platform === 'linux')('reports a stop once, when it ends or a fault takes over', async () => {
  const child = spawn('sleep', ['60'], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  const pid = child.pid as number;
  const signal = async (name: NodeJS.Signals, state: string): Promise<void> => {
    child.kill(name);
    await expect.poll(() => readProcessStat(pid)?.state, { timeout: 15_000 }).toBe(state);
  };
  const monitor = new StopMonitor(pid);
  expect(monitor.check(1)).toBeUndefined();
  await signal('SIGSTOP', 'stopped');
  expect([monitor.check(2), monitor.check(3)]).toEqual([undefined, undefined]);
  await signal('SIGCONT', 'running');
  expect([monitor.check(4), monitor.check(5)]).toEqual([2, undefined]);
  await signal('SIGSTOP', 'stopped');
  expect([monitor.check(6), monitor.check(7, true), monitor.check(8, true)]).toEqual([undefined, 6, undefined]);
});
