import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, it } from 'vitest';
import { rerunIfStalled, runWithWatchdog, threadCpuMs } from '../../../harness/subjects/watchdog/watchdog.ts';
import { Script, sourceOf } from '../js/script.ts';
import { MemoryDisk } from '../memory-disk.ts';

const CPU_LIMIT_MS = 100;

/**
 * Runs four events, of which the second is `event`. Returns those that completed, and how many were terminated as
 * loops.
 */
function simulate(event: () => void) {
  return rerunIfStalled(() => {
    const completed: number[] = [];
    let loops = 0;
    let events = 0;
    const next = (): boolean => {
      const index = events++;
      if (index === 1) event();
      completed.push(index);
      return index < 3;
    };
    runWithWatchdog(next, () => loops++, CPU_LIMIT_MS);
    return { completed, loops };
  });
}

const UNDISTURBED = { completed: [0, 1, 2, 3], loops: 0 };
const LOOP_CAUGHT = { completed: [0, 2, 3], loops: 1 };

/** Lets wall time pass without using CPU time. */
function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function compute(ms: number): void {
  const untilMs = threadCpuMs() + ms;
  while (threadCpuMs() < untilMs);
}

it('terminates an endless loop, and continues with the next event', () => {
  expect(
    simulate(() => {
      for (;;);
    }),
  ).toEqual(LOOP_CAUGHT);
});

it('terminates an endless loop in a JavaScript program', () => {
  const ignore = (): void => undefined;
  const machine = { monotonicNs: () => 0, wallNs: () => 0, random: ignore, write: ignore, disk: new MemoryDisk() };
  expect(simulate(() => new Script(sourceOf('for (;;);', 'test'), machine).run())).toEqual(LOOP_CAUGHT);
});

it('terminates an endless loop that gets a small fraction of a core', () => {
  const starved = (): void => {
    for (;;) {
      compute(10);
      block(40);
    }
  };
  expect(simulate(starved)).toEqual(LOOP_CAUGHT);
});

it.skipIf(process.platform === 'win32')('survives SIGSTOP for longer than the limit', () => {
  let stops = 0;
  const stopOnce = (): void => {
    if (stops++ > 0) return;
    spawnSync('sh', ['-c', `kill -STOP ${process.pid}; sleep 0.5; kill -CONT ${process.pid}`]);
    // Gives the expired timeout time to fire.
    block(100);
  };
  expect(simulate(stopOnce)).toEqual(UNDISTURBED);
});

it('does not blame an event that stalls after using part of the limit, in every attempt', () => {
  const slow = (): void => {
    compute(CPU_LIMIT_MS / 2);
    block(4 * CPU_LIMIT_MS);
  };
  expect(simulate(slow)).toEqual(UNDISTURBED);
});

it.runIf(process.platform === 'linux')('does not count the CPU time of other threads', async () => {
  const worker = new Worker('for (;;);', { eval: true });
  try {
    await once(worker, 'online');
    const start = process.cpuUsage();
    const waitForWorker = (): void => {
      while (process.cpuUsage(start).user / 1000 < 10 * CPU_LIMIT_MS) block(20);
    };
    expect(simulate(waitForWorker)).toEqual(UNDISTURBED);
  } finally {
    await worker.terminate();
  }
});

it('propagates errors', () => {
  const fail = (): void => {
    throw new TypeError('no');
  };
  expect(() => simulate(fail)).toThrow(TypeError);
});
