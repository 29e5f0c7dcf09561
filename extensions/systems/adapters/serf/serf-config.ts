/** Imports a configuration file of `serf agent`. */
import { createHash } from 'node:crypto';
import type { ConfigFiles, ConfigTaken } from '../../../../domain/model/system.ts';
import {
  type Exclusions,
  goDurationMs,
  hasCredential,
  isSecretName,
  NO_EFFECT,
  REPLACED,
  SET_BY_HEARSAY,
  whyExcluded,
} from '../../../../harness/adapters/config-rules.ts';
import type { Data } from '../../../../impl/protocol.ts';
import { parseExact, stringifyExact } from '../../../../util/exact-json.ts';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'node_name',
    'bind',
    'advertise',
    'interface',
    'rpc_addr',
    'start_join',
    'retry_join',
    'tags_file',
  ],
  [REPLACED]: ['encrypt_key', 'keyring_file', 'rpc_auth'],
  [NO_EFFECT]: ['enable_syslog', 'syslog_facility', 'statsite_addr', 'statsd_addr'],
  'members join through seeds, not mDNS': ['discover', 'mdns'],
  'runs another program': ['event_handlers'],
  'unknown to Serf': ['profile_path'],
};

/** Maps an excluded key to the setting that turns its behaviour on. */
const SWITCHES: Readonly<Record<string, string>> = {
  encrypt_key: 'encrypt',
  keyring_file: 'encrypt',
  rpc_auth: 'rpcAuth',
  start_join: 'startJoin',
  tags_file: 'tagsFile',
};

/** The other keys of `Config` in Serf's cmd/serf/command/agent/config.go. Serf rejects a file with any further key. */
const PASSED = [
  'role',
  'tags',
  'disable_coordinates',
  'log_level',
  'protocol',
  'replay_on_join',
  'retry_max_attempts',
  'query_response_size_limit',
  'query_size_limit',
  'user_event_size_limit',
  'skip_leave_on_interrupt',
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
  tombstone_timeout: (value) => ['tombstoneTimeoutMs', goDurationMs(value)],
  leave_on_terminate: (value) => ['leaveOnTerminate', value as Data],
  snapshot_path: () => ['snapshot', true],
};

/** These settings also stay lines, because stored plans have them so. */
const ALSO_PASSED = ['leave_on_terminate', 'tombstone_timeout'];

type Tags = Readonly<Record<string, string>>;

/** Builds an object from lines that are each one JSON property, such as `"log_level": "warn"`. */
export function parseJsonProperties(lines: readonly string[]): object {
  return parseExact(`{${lines.join(',')}}`) as object;
}

/** `role` is an older way to set the tag of that name. */
export const tagsOf = ({ tags, role }: Readonly<Record<string, unknown>>): Tags => ({
  ...(tags as Tags),
  ...(role ? { role: String(role) } : {}),
});

/** Serf treats an empty value, and a duration of zero, as if the key were missing (`MergeConfig`). */
const isUnset = (value: unknown): boolean => /^(null|\[\]|\{\}|"(0(h|m|s|ms)?)*")$/.test(JSON.stringify(value));

function parseTagsFile(text: string): Tags {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    throw new Error('its tags_file is not valid JSON');
  }
}

/** Replaces secret values, and records that in `left`. Tags are gossiped, so the replacements have the same size. */
function withoutSecrets(tags: Tags, left: Record<string, string>): Tags {
  const entries = Object.entries(tags).map(([name, value]) => {
    if (typeof tags !== 'object' || typeof value !== 'string') throw new Error('its tags must map names to strings');
    if (!isSecretName(name) && !/key|credential/i.test(name) && !hasCredential(value)) return [name, value];
    left[`tags.${name}`] = REPLACED;
    return [name, ''.padEnd(Buffer.byteLength(value), createHash('sha512').update(name).digest('base64url'))];
  });
  return Object.fromEntries(entries);
}

export function readSerfConfig(text: string, files?: ConfigFiles): Required<ConfigTaken> {
  const trimmed = text.trim();
  // The input may also be the lines stored in a plan, which have no enclosing braces.
  if (trimmed !== '' && !/^["{]/.test(trimmed)) throw new Error('it is not a JSON object');
  const isFile = trimmed.startsWith('{');
  const sources = isFile ? [trimmed] : trimmed.split('\n').map((line) => `{${line}}`);
  const settings: Record<string, Data> = {};
  const passed: Record<string, unknown> = {};
  const left: Record<string, string> = {};
  for (const [name, value] of sources.flatMap((source) => Object.entries(parseExact(source) as object))) {
    const key = name.toLowerCase();
    const reason = whyExcluded(EXCLUDED, key);
    const setting = Object.hasOwn(SETTINGS, key) ? SETTINGS[key]?.(value) : undefined;
    const isPassed = PASSED.includes(key) || ALSO_PASSED.includes(key);
    if (reason === undefined && setting === undefined && !isPassed) throw new Error(`serf has no key ${name}`);
    // The tags of several files add up.
    if (isPassed) passed[key] = key === 'tags' && passed.tags ? { ...passed.tags, ...value } : value;
    if (isUnset(value)) {
      if (!isPassed) left[key] = NO_EFFECT;
      continue;
    }
    if (reason !== undefined) left[key] = reason;
    if (setting !== undefined) settings[setting[0]] = setting[1];
    if (SWITCHES[key] !== undefined) settings[SWITCHES[key]] = true;
    if (key === 'tags_file') {
      const content = files?.read(String(value));
      if (content === undefined) left[key] = 'file not found';
      else passed.tags = parseTagsFile(content);
    }
  }
  if (isFile && passed.tags) passed.tags = withoutSecrets(passed.tags as Tags, left);
  const lines = Object.entries(passed).map(([key, value]) => `${JSON.stringify(key)}: ${stringifyExact(value)}`);
  return { settings, lines, left };
}
