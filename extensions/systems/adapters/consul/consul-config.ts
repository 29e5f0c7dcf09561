/**
 * Imports a configuration file of `consul agent`. Keys that depend on each other may be in different files of a
 * directory, so they stay lines, and consul-command.ts combines them.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ConfigTaken } from '../../../../domain/model/system.ts';
import {
  goDurationMs,
  isSecretName,
  NO_EFFECT,
  REPLACED,
  SECRET,
  SET_BY_HEARSAY,
} from '../../../../harness/adapters/config-rules.ts';
import type { Data } from '../../../../impl/protocol.ts';
import { RECONNECT_TIMEOUT_MS } from './consul-claims.ts';
import { type AgentKeys, isBlock, linesOfKeys, parseAgentFile } from './consul-file.ts';
import { APPLIED, CERTIFICATE_FILES, NEEDS_SERVICES, OTHER_DATACENTERS, treatmentOf, UNKNOWN } from './consul-keys.ts';
import { CA_FILE, encryptsRpc, forEcdsa, HTTPS_PORT } from './consul-tls.ts';

/** Maps a configuration key to the adapter setting that replaces it. */
const SETTINGS = new Map([
  ['bootstrap_expect', 'servers'],
  ['retry_interval', 'retryIntervalMs'],
  ['gossip_lan.probe_interval', 'probeIntervalMs'],
  ['gossip_lan.probe_timeout', 'probeTimeoutMs'],
  ['gossip_lan.suspicion_mult', 'suspicionMult'],
  ['performance.raft_multiplier', 'raftMultiplier'],
  ['autopilot.server_stabilization_time', 'stabilizationMs'],
  ['autopilot.cleanup_dead_servers', 'cleanupDeadServers'],
]);

/** Where a file does not say whether it is a server's, it is taken for that of all agents. */
function whoLeaves({ server, leave_on_terminate: leaves }: AgentKeys): string {
  if (leaves === true) return server === false ? 'clients' : 'all';
  return server === true ? 'clients' : 'none';
}

function settingsOf(file: AgentKeys): Record<string, Data> {
  const settings: Record<string, Data> = {};
  for (const [key, setting] of SETTINGS) if (key in file) settings[setting] = goDurationMs(file[key]);
  // Consul takes zero for the default of these two.
  if (settings.servers === 0) delete settings.servers;
  if ('reconnect_timeout' in file)
    settings.reconnectTimeoutMs =
      (file.reconnect_timeout !== '0' && goDurationMs(file.reconnect_timeout)) || RECONNECT_TIMEOUT_MS;
  if ('encrypt' in file) settings.encrypt = file.encrypt !== '';
  if ('leave_on_terminate' in file) settings.leaveOnTerminate = whoLeaves(file);
  if ('acl.enabled' in file || 'acl_datacenter' in file) settings.acl = (file['acl.enabled'] ?? true) as Data;
  const tls = encryptsRpc(file);
  return tls === undefined ? settings : { ...settings, tls };
}

/** What a run makes of one key. */
interface Imported {
  readonly keys?: AgentKeys;
  readonly left?: Record<string, string>;
}

const isOff = (value: unknown): boolean =>
  typeof value === 'object' && value !== null
    ? ('enabled' in value && value.enabled === false && !('authorization' in value)) ||
      Object.values(value).every(isOff)
    : !value;

/** Only the size of tags and metadata matters, so those that may be credentials are overwritten. */
function masked(value: unknown, name = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => masked(item));
  if (isBlock(value)) return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, masked(item, key)]));
  const text = `${name} ${value}`;
  const maySecret = isSecretName(text) || /key|credential|:\/\/|@/i.test(text);
  return typeof value === 'string' && maySecret ? 'x'.repeat(value.length) : value;
}

/** Fields that only go into the catalog. Checks and proxies would make the agent connect to the service. */
const CATALOG_FIELDS = ['id', 'name', 'address', 'port', 'tagged_addresses', 'weights', 'enable_tag_override'];

function importService(service: unknown): Imported {
  if (!isBlock(service)) throw new Error('a service is not a block');
  const [entry, left]: [Record<string, unknown>, Record<string, string>] = [{}, {}];
  for (const [name, value] of Object.entries(service)) {
    const field = name.toLowerCase();
    if (CATALOG_FIELDS.includes(field)) entry[field] = value;
    if (field === 'tags' || field === 'meta') entry[field] = masked(value);
    if (!isDeepStrictEqual(entry[field], value) && (field === 'connect' || !isOff(value)))
      left[`services.${field}`] = field in entry || field === 'token' ? REPLACED : NEEDS_SERVICES;
  }
  return { keys: { [`services.${entry.id || entry.name}`]: entry }, left };
}

/** Returns the line that keeps a feature on although the run has its own value for it. */
function standIn(key: string, value: unknown): AgentKeys {
  if (CERTIFICATE_FILES.includes(key)) return { ca_file: CA_FILE };
  if (key === 'ports.https') return { [key]: Number(value) > 0 ? HTTPS_PORT : -1 };
  return key === 'node_id' ? { [key]: 'stable' } : {};
}

function importKey(key: string, value: unknown, { datacenter }: AgentKeys): Imported {
  const isSecondary = datacenter && value && `${value}`.toLowerCase() !== `${datacenter}`.toLowerCase();
  if (/^(primary|acl)_datacenter$/.test(key) && isSecondary) return { left: { [key]: OTHER_DATACENTERS } };
  if ((key === 'ports.serf_wan' && value === -1) || (key === 'connect.ca_provider' && value === 'consul'))
    return { keys: { [key]: value } };
  const treatment = treatmentOf(key);
  if (treatment === APPLIED) {
    const suites = key.endsWith('tls_cipher_suites') ? forEcdsa(String(value)) : value;
    const applied = key.startsWith('node_meta.') ? masked(value, key) : suites;
    return { keys: { [key]: applied }, left: applied === value ? {} : { [key]: REPLACED } };
  }
  if (!isOff(value)) return { keys: standIn(key, value), left: { [key]: treatment } };
  return { left: { [key]: [UNKNOWN, SECRET, SET_BY_HEARSAY].includes(treatment) ? treatment : NO_EFFECT } };
}

/** Parses HCL or JSON. Each returned line is one JSON property, such as `"limits.rpc_rate": 5`. */
export function readConsulConfig(text: string): Required<ConfigTaken> {
  const file = parseAgentFile(text);
  const imported = Object.entries(file).flatMap(([key, value]) => {
    if (SETTINGS.has(key)) return [];
    return /^services?(\.|$)/.test(key) ? [value].flat().map(importService) : importKey(key, value, file);
  });
  return {
    settings: settingsOf(file),
    lines: linesOfKeys(Object.assign({}, ...imported.map(({ keys }) => keys))),
    left: Object.assign({}, ...imported.map(({ left }) => left)),
  };
}
