/** Imports Alertmanager's command-line flags, given one per line. */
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
  'alerts.gc-interval': 'alertGcIntervalMs',
  'data.retention': 'retentionMs',
  'data.maintenance-interval': 'maintenanceIntervalMs',
};

const FLAG = /^--([a-z][\w.-]*)(?:=(.*))?$/gm;

export function readAlertmanagerFlags(text: string): Required<ConfigTaken> {
  const settings: Record<string, Data> = {};
  const lines: string[] = [];
  const excluded: Record<string, string> = {};
  for (const [line, flag = '', quoted] of text.matchAll(FLAG)) {
    const value = quoted?.replace(/^(["'])(.*)\1$/s, '$2');
    if (flag === 'cluster.listen-address' && value === '')
      throw new Error('its empty --cluster.listen-address disables clustering');
    const reason = whyExcluded(EXCLUDED, flag);
    const setting = SETTINGS[flag];
    if (flag === 'cluster.label' && value) settings.label = true;
    if (reason !== undefined) excluded[flag] = reason;
    else if (setting !== undefined) settings[setting] = goDurationMs(value ?? '');
    else lines.push(line);
  }
  return { settings, lines, left: excluded };
}

/** Turns a config line into a program argument. Strips the value's quotes, since no shell does. */
export function argumentOf(line: string): string {
  return line.replace(/^([^=]+=)(["'])(.*)\2$/s, '$1$3');
}
