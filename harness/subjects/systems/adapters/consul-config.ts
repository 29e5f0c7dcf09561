/**
 * Imports a JSON configuration file of `consul agent`. Such files can name programs, other hosts and secrets, and each version adds more
 * such keys, so only an allowlist is imported: gossip, consensus and limits.
 */
import type { Data } from '../../../../impl/protocol.ts';
import type { ConfigTaken } from '../../../model/system.ts';
import { EXTERNAL_FILE, type Exclusions, goDurationMs, SECRET, SET_BY_HEARSAY, whyExcluded } from './config-rules.ts';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'node_name',
    'node_id',
    'bind_addr',
    'client_addr',
    'advertise_*',
    'addresses',
    'ports',
    'data_dir',
    'server',
    'bootstrap*',
    'retry_join*',
    'retry_max*',
    'start_join*',
    'serf_*',
    'disable_update_check',
    'datacenter',
  ],
  [SECRET]: ['encrypt', 'acl*'],
  [EXTERNAL_FILE]: ['tls', 'ca_*', 'cert_file', 'key_file', 'log_file', 'pid_file', 'license_path', 'ui_*'],
};
const UNUSED = 'not needed for gossip and consensus';

/** Keys and sections that are passed to members unchanged. */
const ALLOWED = [
  'autopilot',
  'gossip_lan',
  'limits',
  'performance',
  'raft_boltdb',
  'raft_logstore',
  'raft_prevote_disabled',
  'raft_protocol',
  'raft_snapshot_interval',
  'raft_snapshot_threshold',
  'raft_trailing_logs',
  'reconnect_timeout',
  'rejoin_after_leave',
  'log_level',
  'session_ttl_min',
  'discovery_max_stale',
  'default_query_time',
  'max_query_time',
];

/** Maps a configuration key to the adapter setting that it sets. */
const SETTINGS: Readonly<Record<string, string>> = {
  retry_interval: 'retryIntervalMs',
  'gossip_lan.probe_interval': 'probeIntervalMs',
  'gossip_lan.probe_timeout': 'probeTimeoutMs',
  'gossip_lan.suspicion_mult': 'suspicionMult',
  'performance.raft_multiplier': 'raftMultiplier',
  'autopilot.server_stabilization_time': 'stabilizationMs',
  'autopilot.cleanup_dead_servers': 'cleanupDeadServers',
};

/** Flattens allowed sections by one level: `{"limits": {"rpc_rate": 5}}` yields the key `limits.rpc_rate`. */
function flatten(pairs: object): [key: string, value: unknown][] {
  return Object.entries(pairs).flatMap(([key, value]) =>
    ALLOWED.includes(key) && typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.entries(value).map(([name, inner]): [string, unknown] => [`${key}.${name}`, inner])
      : [[key, value]],
  );
}

/** Parses the file. Each returned line is one JSON property, such as `"limits.rpc_rate": 5`. */
export function readConsulConfig(text: string): Required<ConfigTaken> {
  const trimmed = text.trim();
  if (trimmed !== '' && !/^["{]/.test(trimmed)) throw new Error('it is not a JSON object; HCL is not supported');
  const pairs = trimmed.startsWith('{') ? trimmed : `{${trimmed.split('\n').filter(Boolean).join(',')}}`;
  const settings: Record<string, Data> = {};
  const lines: string[] = [];
  const excluded: Record<string, string> = {};
  for (const [key, value] of flatten(JSON.parse(pairs) as object)) {
    const setting = SETTINGS[key];
    const reason = whyExcluded(EXCLUDED, key) ?? (ALLOWED.includes(key.split('.')[0] ?? '') ? undefined : UNUSED);
    if (key === 'encrypt' && value !== '') settings.encrypt = true;
    if (key === 'leave_on_terminate' && typeof value === 'boolean') settings.leaveOnTerminate = value ? 'all' : 'none';
    else if (setting !== undefined) settings[setting] = goDurationMs(value);
    else if (reason !== undefined) excluded[key] = reason;
    else lines.push(`${JSON.stringify(key)}: ${JSON.stringify(value)}`);
    // It also stays a line, which is how older plans have it.
    if (key === 'reconnect_timeout') settings.reconnectTimeoutMs = goDurationMs(value);
  }
  return { settings, lines, left: excluded };
}

/** Merges imported `lines` into a member's generated configuration, which takes precedence. */
export function mergeConfig(lines: readonly string[], generated: Readonly<Record<string, unknown>>): object {
  const config: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(JSON.parse(`{${lines.join(',')}}`) as object)) {
    const [group = '', name] = key.split('.');
    config[group] = name === undefined ? value : { ...(config[group] as object | undefined), [name]: value };
  }
  for (const [key, value] of Object.entries(generated)) {
    const isGroup = typeof value === 'object' && !Array.isArray(value);
    config[key] = isGroup ? { ...(config[key] as object | undefined), ...value } : value;
  }
  return config;
}
