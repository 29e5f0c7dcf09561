/** Test support: fires the watchdog's timeout in healthy code, as happens when a suspended process resumes. */
import { Script } from 'node:vm';
import { vi } from 'vitest';
import { SimCluster } from '../../clusters/sim/sim.ts';

const INTERRUPT_AFTER_MS = 50;

/**
 * Interrupts the first attempt of every simulation that `action` starts. Returns the result of `action` and the number
 * of interrupts.
 */
export async function withStalls<T>(action: () => T | Promise<T>): Promise<{ result: T; stalls: number }> {
  const { runSome } = SimCluster.prototype;
  const { runInContext } = Script.prototype;
  const attempts = new Set<SimCluster>();
  let stalls = 0;
  const simSpy = vi.spyOn(SimCluster.prototype, 'runSome').mockImplementation(function (this: SimCluster, events) {
    attempts.add(this);
    return runSome.call(this, events);
  });
  // Patched by hand, because a spy would record every step of a JavaScript program.
  Script.prototype.runInContext = function (this: Script, context, options) {
    if (options?.timeout === undefined || attempts.size % 2 === 0) return runInContext.call(this, context, options);
    stalls++;
    const interrupted = { timeout: INTERRUPT_AFTER_MS };
    runInContext.call(this, context, interrupted);
    // The script finished before the timeout, so force one with an infinite loop.
    return runInContext.call(new Script('for (;;);'), context, interrupted);
  };
  try {
    const result = await action();
    return { result, stalls };
  } finally {
    Script.prototype.runInContext = runInContext;
    simSpy.mockRestore();
  }
}
