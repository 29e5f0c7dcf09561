/**
 * Both ends of finding out when an agent died. It streams its clock, so the last reading dates its death however late
 * the connection closes.
 */
import type { AgentClient } from './agent-client.ts';
import { send } from './rpc.ts';

const INTERVAL_MS = 20;

export const lastAliveMethods = {
  streamClock({ program }: { readonly program: number }): void {
    const sendClock = () => send({ program, type: 'stdout', text: String(performance.now()) });
    sendClock();
    setInterval(sendClock, INTERVAL_MS);
  },
};

type Agent = Pick<AgentClient<typeof lastAliveMethods>, 'addProgram' | 'notify'>;

/** The result returns the time on this process's clock at which the agent's first missing reading was due. */
export function watchAgent(agent: Agent): () => number | undefined {
  let lastMs: number | undefined;
  /** How far this clock is ahead of the agent's, by the fastest reading. */
  let offsetMs = Number.POSITIVE_INFINITY;
  const program = agent.addProgram((event) => {
    if (event.type !== 'stdout') return;
    lastMs = Number(event.text);
    offsetMs = Math.min(offsetMs, performance.now() - lastMs);
  });
  agent.notify('streamClock', { program });
  return () => (lastMs === undefined ? undefined : lastMs + INTERVAL_MS + offsetMs);
}
