/**
 * Compares an agent's configuration with `DebugConfig` of /v1/agent/self, which is Consul's `RuntimeConfig`
 * (agent/config/runtime.go).
 */

import type { Member } from '../../../../domain/model/system.ts';
import { goDurationMs } from '../../../../harness/adapters/config-rules.ts';
import { literalOf } from '../../../../util/exact-json.ts';
import type { ConsulSettings } from './consul-claims.ts';
import { agentKeys } from './consul-command.ts';
import { isBlock, keysOfLines } from './consul-file.ts';

export interface AgentSelf {
  readonly DebugConfig?: Readonly<Record<string, unknown>>;
  readonly Stats?: { readonly serf_lan?: { readonly encrypted?: string } };
}

/**
 * Most fields are named like their key. These rewrite the keys of the others, also where a later version moved the
 * field.
 */
const FIELDS: readonly (readonly [key: RegExp, field: string])[] = [
  [/^(limits|performance)\./, ''],
  [/^limits\.rpc_rate$/, 'RPCRateLimit'],
  [/^acl\.enabled$/, 'ACLsEnabled'],
  [/^acl\.enable_token_persistence$/, 'ACLTokens.EnablePersistence'],
  [/^acl_ttl$/, 'ACLTokenTTL'],
  [/^acl/, 'ACLResolverSettings.ACL'],
  [/^domain$/, 'DNSDomain'],
  [/^encrypt_/, 'StaticRuntimeConfig.Encrypt'],
  [/^leave_on_terminate$/, 'LeaveOnTerm'],
  [/^log_/, 'Logging.Log'],
  [/^ports\.https$/, 'HTTPSPort'],
  [/^ports\.serf_wan$/, 'SerfPortWAN'],
  [/^protocol$/, 'RPCProtocol'],
  [/^raft_(boltdb|logstore)/, '$&Config'],
  [/^raft_boltdb/, 'RaftLogStoreConfig.BoltDB'],
  [/^reconnect_timeout$/, 'ReconnectTimeoutLAN'],
  [/^retry_interval$/, 'RetryJoinIntervalLAN'],
  [/^retry_max$/, 'RetryJoinMaxAttemptsLAN'],
  [/^server$/, 'ServerMode'],
  [/^skip_leave_on_interrupt$/, 'SkipLeaveOnInt'],
  [/^verify_incoming_https$/, 'TLS.HTTPS.VerifyIncoming'],
  [/^verify_incoming_rpc$/, 'TLS.InternalRPC.VerifyIncoming'],
  [/^(verify_outgoing|verify_server_hostname|tls_min_version)$/, 'TLS.InternalRPC.$1'],
];

/** The run's own names, addresses, files and secrets. */
const NOT_COMPARED =
  /^(node_(name|id)|data_dir|\w+_addr|retry_join|disable_update_check|(ca|cert|key)_file|acl\.tokens\..*)$/;

/** Returns the values of nested blocks by dotted key. */
const leavesOf = (block: object, prefix = ''): [string, unknown][] =>
  Object.entries(block).flatMap(([key, value]): [string, unknown][] =>
    isBlock(value) ? leavesOf(value, `${prefix}${key}.`) : [[prefix + key, value]],
  );

const fieldId = (name: string): string => name.toLowerCase().replace(/[._]/g, '');

function normalized(value: unknown): string {
  const ms = goDurationMs(value);
  if (typeof value === 'string' && typeof ms === 'number') return ms === 0 ? '0' : `${Number(ms.toFixed(6))}ms`;
  return String(literalOf(value) === undefined ? value : Number(literalOf(value)))
    .toLowerCase()
    .replace('tlsv1_', 'tls1');
}

/** Returns what the agent reports, including the values that it has only in another form. */
function reportedFields({ DebugConfig: runtime = {}, Stats: stats }: AgentSelf): Map<string, unknown> {
  const services = (runtime.Services ?? []) as readonly Record<string, unknown>[];
  const fields = {
    ...runtime,
    Services: Object.fromEntries(services.map((service) => [service.ID || service.Name, service])),
    BootstrapExpect: runtime.Bootstrap === true ? 1 : runtime.BootstrapExpect,
    RaftMultiplier: Number(goDurationMs(runtime.ConsulRaftElectionTimeout)) / 1000 || undefined,
    Encrypt: stats?.serf_lan?.encrypted,
    // Reported as numeric ids.
    TLSCipherSuites: undefined,
  };
  const shown = leavesOf(fields).filter(([, value]) => value !== 'hidden');
  return new Map(shown.map(([field, value]) => [fieldId(field), value]));
}

export function compareAgent(member: Member<ConsulSettings>, self: AgentSelf) {
  const reported = reportedFields(self);
  const file = keysOfLines(member.config);
  const configured = {
    ...agentKeys(member),
    encrypt: member.settings.encrypt === true,
    // The file's own value, so that a secondary datacenter shows as a difference.
    primary_datacenter: file.primary_datacenter || file.acl_datacenter || undefined,
  };
  const compared = leavesOf(configured).filter(([key, value]) => value !== undefined && !NOT_COMPARED.test(key));
  return Object.fromEntries(
    compared.map(([key, value]) => {
      const names = [key, ...FIELDS.map(([pattern, field]) => key.replace(pattern, field))];
      const found = names.map((name) => reported.get(fieldId(name))).find((one) => one !== undefined);
      return [key, { configured: normalized(value), effective: found === undefined ? undefined : normalized(found) }];
    }),
  );
}
