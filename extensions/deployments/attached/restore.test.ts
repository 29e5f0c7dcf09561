import { expect, test } from 'vitest';
import type { InjectorPool } from './injector-pool.ts';
import type { Platform } from './platform.ts';
import { restoreAbandoned } from './restore.ts';

test("a container that goes down only after a dead run's first restoration is started too", async () => {
  let [inspections, starts] = [0, 0];
  const platform = {
    inspect: async () => ({ needsStart: ++inspections > 1 && starts === 0 }),
    start: async () => void starts++,
  } as object as Platform;
  const injectors = { target: async () => undefined } as object as InjectorPool;
  const result = await restoreAbandoned(platform, injectors, { members: [{ id: 'a', chosen: {} }], graceMs: 0 });
  expect([result, starts]).toEqual([{ started: 1, verified: 1, leftovers: [] }, 1]);
});
