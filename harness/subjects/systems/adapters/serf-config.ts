/** Imports a configuration file of `serf agent`. */
import type { Data } from '../../../../impl/protocol.ts';
import type { ConfigTaken } from '../../../model/system.ts';
import { EXTERNAL_FILE, type Exclusions, goDurationMs, SECRET, SET_BY_HEARSAY, whyExcluded } from './config-rules.ts';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'node_name',
    'bind',
    'advertise',
    'interface',
    'rpc_addr',
    'start_join',
    'retry_join',
    'retry_max_attempts',
    'discover',
    'mdns',
    'enable_syslog',
    'syslog_facility',
    'statsite_addr',
    'statsd_addr',
  ],
  [SECRET]: ['encrypt_key'],
  [EXTERNAL_FILE]: ['event_handlers', 'keyring_file', 'tags_file', 'profile_path'],
};

/** The other keys of `Config` in Serf's cmd/serf/command/agent/config.go. Serf rejects a file with any further key. */
const PASSED = [
  'role',
  'tags',
  'disable_coordinates',
  'log_level',
  'protocol',
  'replay_on_join',
  'query_response_size_limit',
  'query_size_limit',
  'user_event_size_limit',
  'skip_leave_on_interrupt',
  'tombstone_timeout',
  'disable_name_resolution',
  'rejoin_after_leave',
  'enable_compression',
  'broadcast_timeout',
  'validate_node_names',
  'msgpackusenewtimeformat',
];

/** Maps a configuration key to the adapter setting that it sets. */
const SETTINGS: Readonly<Record<string, (value: unknown) => readonly [name: string, value: Data]>> = {
  profile: (value) => ['profile', value as Data],
  retry_interval: (value) => ['retryIntervalMs', goDurationMs(value)],
  reconnect_interval: (value) => ['reconnectIntervalMs', goDurationMs(value)],
  reconnect_timeout: (value) => ['reconnectTimeoutMs', goDurationMs(value)],
  leave_on_terminate: (value) => ['leaveOnTerminate', value as Data],
  snapshot_path: (value) => ['snapshot', value !== ''],
};

/** Builds an object from lines that are each one JSON property, such as `"log_level": "warn"`. */
export function parseJsonProperties(lines: readonly string[]): object {
  return JSON.parse(`{${lines.join(',')}}`) as object;
}

export function readSerfConfig(text: string): Required<ConfigTaken> {
  const trimmed = text.trim();
  // The input may also be the lines stored in a plan, which have no enclosing braces.
  if (trimmed !== '' && !/^["{]/.test(trimmed)) throw new Error('it is not a JSON object');
  const pairs = trimmed.startsWith('{')
    ? JSON.parse(trimmed)
    : parseJsonProperties(trimmed.split('\n').filter(Boolean));
  const settings: Record<string, Data> = {};
  const lines: string[] = [];
  const excluded: Record<string, string> = {};
  for (const [name, value] of Object.entries(pairs)) {
    const key = name.toLowerCase();
    const reason = whyExcluded(EXCLUDED, key);
    const setting = SETTINGS[key]?.(value);
    if (reason === undefined && setting === undefined && !PASSED.includes(key))
      throw new Error(`serf has no key ${name}`);
    if (key === 'encrypt_key' && value !== '') settings.encrypt = true;
    if (reason !== undefined) excluded[key] = reason;
    else if (setting !== undefined) settings[setting[0]] = setting[1];
    // Stored plans may have this key among their lines, which must stay allowed.
    if (reason === undefined && (setting === undefined || key === 'leave_on_terminate'))
      lines.push(`${JSON.stringify(key)}: ${JSON.stringify(value)}`);
    // It also stays a line, which is how older plans have it.
    if (key === 'tombstone_timeout') settings.tombstoneTimeoutMs = goDurationMs(value);
  }
  return { settings, lines, left: excluded };
}
