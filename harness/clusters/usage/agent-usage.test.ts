import { setTimeout as delay } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { agentUsageReader } from './agent-usage.ts';

it("dates a delayed response by the agent's clock, which has another origin", async () => {
  const delaysMs = [0, 200];
  const call = async () => {
    const atMs = performance.now() + 1e6;
    const delayMs = delaysMs.shift();
    if (delayMs) await delay(delayMs);
    return { usage: { cpuMs: 1 }, atMs };
  };
  const read = agentUsageReader({ call } as never, { pid: 1 });
  await read();
  const askedAtMs = performance.now();
  const { agoMs = 0 } = (await read()) ?? {};
  expect(agoMs).toBeGreaterThan(100);
  expect(agoMs).toBeLessThanOrEqual(performance.now() - askedAtMs);
});
