/**
 * Reads the settings of a running Consul agent from `DebugConfig` of /v1/agent/self, for which a token needs
 * agent:read.
 */
import { goDurationMs } from '../../../../harness/adapters/config-rules.ts';
import { type ConsulSettings, RECONNECT_TIMEOUT_MS } from './consul-claims.ts';

type Fields = Readonly<Record<string, unknown>>;

/** `get` returns the response for a path below /v1/. */
export async function readConsulSettings(get: (path: string) => Promise<unknown>): Promise<Partial<ConsulSettings>> {
  // Only an error response is final. After any other error the caller tries again.
  const ask = (path: string) =>
    get(path).catch((error) => (error.isRejection === true ? undefined : Promise.reject(error)));
  const [peers, self] = await Promise.all([ask('status/peers'), ask('agent/self')]);
  const { DebugConfig: runtime = {} } = (self ?? {}) as { readonly DebugConfig?: Fields };
  const reconnectTimeoutMs = goDurationMs(runtime.ReconnectTimeoutLAN);
  return {
    mixedRoles: true,
    servers: (Array.isArray(peers) && peers.length) || undefined,
    probeIntervalMs: goDurationMs(runtime.GossipLANProbeInterval),
    probeTimeoutMs: goDurationMs(runtime.GossipLANProbeTimeout),
    suspicionMult: runtime.GossipLANSuspicionMult,
    retryIntervalMs: goDurationMs(runtime.RetryJoinIntervalLAN),
    reconnectTimeoutMs: reconnectTimeoutMs === 0 ? RECONNECT_TIMEOUT_MS : reconnectTimeoutMs,
    ...(runtime.ServerMode === true && {
      raftMultiplier: Number(goDurationMs(runtime.ConsulRaftElectionTimeout)) / 1000 || undefined,
      stabilizationMs: goDurationMs(runtime.AutopilotServerStabilizationTime),
      leaveOnTerminate: runtime.LeaveOnTerm === true ? 'all' : 'clients',
    }),
    ...(runtime.ServerMode === false && runtime.LeaveOnTerm === false && { leaveOnTerminate: 'none' }),
  } as Partial<ConsulSettings>;
}
