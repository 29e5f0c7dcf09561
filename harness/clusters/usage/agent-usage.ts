/** Both ends of reading a member's usage through an agent on its host. */
import { randomUUID } from 'node:crypto';
import type { AgentClient } from '../agents/agent-client.ts';
import { type ReadUsage, type UsageSource, usageReader } from './usage-reader.ts';

/** Returns the agent's RPC method. `id` identifies one boot of a member. */
export function usageMethods() {
  const readers = new Map<string, ReadUsage>();
  return {
    async readUsage({ id, source, only }: Readonly<{ id: string; source: UsageSource; only?: 'demand' | undefined }>) {
      // A user's volume may be on a network, and an injector must stay able to restore its targets.
      const read = readers.getOrInsertComputed(id, () => usageReader(source, { diskMayHang: true }));
      return { usage: await read(only), atMs: performance.now() };
    },
  };
}

type UsageAgent = Pick<AgentClient<ReturnType<typeof usageMethods>>, 'call'>;

/** The returned function rejects if the agent is lost. */
export function agentUsageReader(agent: UsageAgent, source: UsageSource): ReadUsage {
  const id = randomUUID();
  /** How far this clock is ahead of the agent's, by the fastest response. It dates a response that was delayed. */
  let offsetMs = Number.POSITIVE_INFINITY;
  return async (only) => {
    const sentAtMs = performance.now();
    const { usage, atMs } = await agent.call('readUsage', { id, source, only });
    const nowMs = performance.now();
    offsetMs = Math.min(offsetMs, nowMs - atMs);
    return usage && { ...usage, agoMs: nowMs - Math.max(sentAtMs, atMs + offsetMs) };
  };
}
