/**
 * Extracts Alertmanager's command-line flags from free text: `ARGS="..."` in /etc/default/prometheus-alertmanager, a systemd unit, or a
 * container's argument list.
 */
import type { Data } from '../../../../impl/protocol.ts';
import type { ConfigTaken } from '../../../model/system.ts';
import { EXTERNAL_FILE, type Exclusions, goDurationMs, SET_BY_HEARSAY, whyExcluded } from './config-rules.ts';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'config.file',
    'storage.path',
    'web.listen-address',
    'web.external-url',
    'web.route-prefix',
    'web.systemd-socket',
    'web.ui-path',
    'cluster.listen-address',
    'cluster.advertise-address',
    'cluster.peer',
    'cluster.peer-name',
  ],
  [EXTERNAL_FILE]: ['web.config.file', 'cluster.tls-config'],
};

/** Maps a flag to the adapter setting that it sets. */
const SETTINGS: Readonly<Record<string, string>> = {
  'cluster.probe-interval': 'probeIntervalMs',
  'cluster.probe-timeout': 'probeTimeoutMs',
  'cluster.gossip-interval': 'gossipIntervalMs',
  'cluster.pushpull-interval': 'pushPullIntervalMs',
  'cluster.tcp-timeout': 'tcpTimeoutMs',
  'cluster.reconnect-interval': 'reconnectIntervalMs',
  'cluster.reconnect-timeout': 'reconnectTimeoutMs',
  'data.retention': 'retentionMs',
  'data.maintenance-interval': 'maintenanceIntervalMs',
};

/** Matches an unquoted value. A comma may be part of the value, or separate the arguments of a list. */
const UNQUOTED = /(?:[^\s"',\\]|,(?!--)(?=[^\s"',\\]))*/.source;
const IS_UNQUOTED = new RegExp(`^${UNQUOTED}$`);
/** A flag with its value, after = or a space. A shell variable does not count as a value. */
const FLAG = new RegExp(`(?<![\\w-])--([a-z][\\w.-]*)(?:(?:=|[ \\t]+(?![-$\\\\]))("[^"]*"|'[^']*'|${UNQUOTED}))?`, 'g');
/** Matches `ARGS=""`, the file as the package installs it. */
const EMPTY_ARGS = /^\s*\w+=(["']?)\s*\1\s*$/m;

export function readAlertmanagerFlags(text: string): Required<ConfigTaken> {
  const uncommented = text.replace(/^\s*#.*$/gm, '');
  const flags = [...uncommented.matchAll(FLAG)];
  if (flags.length === 0 && !EMPTY_ARGS.test(uncommented))
    throw new Error('it contains no flags such as --cluster.gossip-interval=200ms');
  const settings: Record<string, Data> = {};
  const lines: string[] = [];
  const excluded: Record<string, string> = {};
  for (const [, flag = '', quoted] of flags) {
    const value = quoted?.replace(/^(["'])(.*)\1$/s, '$2');
    if (flag === 'cluster.listen-address' && value === '')
      throw new Error('its empty --cluster.listen-address disables clustering');
    const reason = whyExcluded(EXCLUDED, flag);
    const setting = SETTINGS[flag];
    if (flag === 'cluster.label' && value) settings.label = true;
    if (reason !== undefined) excluded[flag] = reason;
    else if (setting !== undefined) settings[setting] = goDurationMs(value ?? '');
    else lines.push(value === undefined ? `--${flag}` : `--${flag}=${IS_UNQUOTED.test(value) ? value : quoted}`);
  }
  return { settings, lines, left: excluded };
}

/** Turns a config line into a program argument. Strips the value's quotes, since no shell does. */
export function argumentOf(line: string): string {
  return line.replace(/^([^=]+=)(["'])(.*)\2$/s, '$1$3');
}
