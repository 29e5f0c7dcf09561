/**
 * The only way for a test to skip because of an overloaded host. The measurement is the kernel's, so a defect that
 * makes hearsay report an overload is not enough for a skip.
 */
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import type { TestContext } from 'vitest';

declare module 'vitest' {
  interface TaskMeta {
    /** Tells `.ci/run` to repeat the test alone. */
    isSkippedForOverload?: true;
  }
}

const MAX_WAIT_FRACTION = 0.1;
const MS_PER_TICK = 10;

/** Returns how long an average CPU has kept tasks waiting since the boot, or was taken away by the hypervisor. */
export function hostCpuWaitMs(read = (path: string): string => readFileSync(path, 'utf8')): number {
  const counter = (path: string, pattern: RegExp): number => {
    try {
      return Number(pattern.exec(read(path))?.[1] ?? 0);
    } catch {
      return 0;
    }
  };
  const pressureUs = counter('/proc/pressure/cpu', /^some .* total=(\d+)/);
  const stolenTicks = counter('/proc/stat', /^cpu +(?:\d+ ){7}(\d+)/);
  return pressureUs / 1000 + (stolenTicks * MS_PER_TICK) / cpus().length;
}

/**
 * Starts to measure. The returned function skips the test if its result is inconclusive and the host has been
 * overloaded since. A test that `.ci/run` repeats alone never skips, because the load is then its own.
 */
export function watchHostLoad({ task, skip }: TestContext, waitMs: () => number = hostCpuWaitMs) {
  const [startMs, earlierWaitMs] = [performance.now(), waitMs()];
  return (isInconclusive: boolean): void => {
    if (!isInconclusive || process.env.HEARSAY_CI_ALONE !== undefined) return;
    const fraction = (waitMs() - earlierWaitMs) / (performance.now() - startMs);
    if (fraction <= MAX_WAIT_FRACTION) return;
    task.meta.isSkippedForOverload = true;
    skip(`the host's tasks waited for a CPU ${Math.round(100 * fraction)}% of the time`);
  };
}
