/**
 * The configuration of a Consul agent that hearsay starts: the imported keys that fit its role, and over them the run's
 * own.
 */
import { createHash } from 'node:crypto';
import type { Member, MemberCommand } from '../../../../domain/model/system.ts';
import { gossipKeyOf } from '../shared/cluster-identity.ts';
import { seedHostsOf } from '../shared/seed-hosts.ts';
import { type ConsulSettings, RECONNECT_TIMEOUT_MS } from './consul-claims.ts';
import { type AgentKeys, formatAgentFile, isBlock, keysOfLines } from './consul-file.ts';
import { TLS_KEY, tlsFiles, tlsKeys } from './consul-tls.ts';

const uuidOf = (name: string): string =>
  createHash('sha256')
    .update(name)
    .digest('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');

/**
 * An agent resolves this token without a server, so that it shows its view during an outage. Neither token is a secret.
 */
export const recoveryToken = (): string => uuidOf('recovery token');

/**
 * Requests without a token get the default one, which servers resolve like any other. All versions accept these older
 * names.
 */
function aclKeys(): AgentKeys {
  const token = uuidOf('management token');
  return {
    'acl.enabled': true,
    'acl.tokens': { master: token, agent: token, default: token, agent_master: recoveryToken() },
  };
}

/** Imported keys that settings replace. The run's only datacenter is always the primary one. */
const SUPERSEDED = ['server', 'leave_on_terminate', 'acl.enabled', 'acl_datacenter', 'primary_datacenter'];

function isPassedOn(key: string, value: unknown, isServer: boolean): boolean {
  // Servers refuse to start with it.
  if (key === 'advertise_reconnect_timeout') return !isServer;
  // The Helm chart spells out this default, which versions before 1.15 do not know.
  if (key === 'limits.request_limits') return !isBlock(value) || (value.mode ?? 'disabled') !== 'disabled';
  return !SUPERSEDED.includes(key) && !TLS_KEY.test(key);
}

export function agentKeys(member: Member<ConsulSettings>): AgentKeys {
  const { name, place, replaces, address, settings } = member;
  const { leaveOnTerminate = 'clients', reconnectTimeoutMs } = settings;
  const file = keysOfLines(member.config);
  // Scaling adds clients. A member that replaces a server is one too.
  const isServer = (replaces?.place ?? place) < settings.servers;
  const hasReconnectTimeout =
    reconnectTimeoutMs !== undefined && (reconnectTimeoutMs !== RECONNECT_TIMEOUT_MS || 'reconnect_timeout' in file);
  return {
    ...Object.fromEntries(Object.entries(file).filter(([key, value]) => isPassedOn(key, value, isServer))),
    node_name: name,
    // Such an id survives the loss of the data directory. One from the host would be the same for all members.
    ...(('node_id' in file || file.disable_host_node_id === false) && { node_id: uuidOf(name) }),
    data_dir: 'data',
    bind_addr: address,
    client_addr: address,
    retry_join: seedHostsOf(member),
    retry_interval: `${settings.retryIntervalMs}ms`,
    ...(hasReconnectTimeout && { reconnect_timeout: `${reconnectTimeoutMs}ms` }),
    // Otherwise each server contacts HashiCorp to check for updates.
    disable_update_check: true,
    'gossip_lan.probe_interval': `${settings.probeIntervalMs}ms`,
    'gossip_lan.probe_timeout': `${settings.probeTimeoutMs}ms`,
    'gossip_lan.suspicion_mult': settings.suspicionMult,
    'performance.raft_multiplier': settings.raftMultiplier,
    ...(settings.encrypt === true && { encrypt: gossipKeyOf(member) }),
    ...tlsKeys(file, settings.tls === true, isServer),
    ...(settings.acl === true && { ...aclKeys(), primary_datacenter: file.datacenter ?? 'dc1' }),
    ...(leaveOnTerminate !== 'clients' && { leave_on_terminate: leaveOnTerminate === 'all' }),
    ...(isServer && {
      server: true,
      bootstrap_expect: member.isForeign ? 1 : settings.servers,
      'autopilot.cleanup_dead_servers': settings.cleanupDeadServers,
      'autopilot.server_stabilization_time': `${settings.stabilizationMs}ms`,
    }),
  };
}

export function consulCommand(member: Member<ConsulSettings>): MemberCommand {
  const keys = agentKeys(member);
  return {
    args: ['agent', '-config-file=consul.json'],
    files: { 'consul.json': formatAgentFile(keys), ...tlsFiles(member, keys) },
  };
}
