/** Imports Alertmanager's command-line flags, given one per line. */

import type { ConfigFiles, ConfigTaken } from '../../../../domain/model/system.ts';
import {
  type Exclusions,
  goDurationMs,
  NO_EFFECT,
  SET_BY_HEARSAY,
  whyExcluded,
} from '../../../../harness/adapters/config-rules.ts';
import type { Data } from '../../../../impl/protocol.ts';
import { YEAR_MS } from './alertmanager-settings.ts';
import { readGossipTls, readWebConfig } from './alertmanager-tls.ts';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'storage.path',
    'web.listen-address',
    'web.systemd-socket',
    'cluster.listen-address',
    'cluster.advertise-address',
    'cluster.peer',
    'cluster.peer-name',
  ],
  // Routes and receivers act only on alerts, which no workload sends. The others change only URLs and the web UI.
  [NO_EFFECT]: ['config.file', 'web.external-url', 'web.route-prefix', 'web.ui-path'],
};

const FILE_READERS = new Map([
  ['cluster.tls-config', readGossipTls],
  ['web.config.file', readWebConfig],
]);

/** The gossip fanout is half the number of --cluster.peer flags, and at least 3 (`Create` in cluster.go). */
const MAX_PEERS_OF_USUAL_FANOUT = 7;

/** Maps a flag to the adapter setting that it sets. */
export const SETTINGS: Readonly<Record<string, string>> = {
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

function durationMs(flag: string, value: string): Data {
  // With zero, lost peers are never forgotten.
  if (flag === 'cluster.reconnect-timeout' && /^0[a-z]*$/.test(value)) return YEAR_MS;
  // Unlike Go, its flag parser knows days and weeks.
  return goDurationMs(value.replace(/([\d.]+)([dw])/g, (_, count, unit) => `${count * (unit === 'd' ? 24 : 168)}h`));
}

const lacksPeerNames = (version: string): boolean => Number(/\bv?0\.(\d+)\.\d/.exec(version)?.[1]) < 30;

export function readAlertmanagerFlags(text: string, files?: ConfigFiles, version = ''): Required<ConfigTaken> {
  const settings: Record<string, Data> = {};
  const lines: string[] = [];
  const excluded: Record<string, string> = {};
  const flags = [...text.matchAll(FLAG)];
  for (const [line, flag = '', quoted] of flags) {
    const value = quoted?.replace(/^(["'])(.*)\1$/s, '$2');
    if (flag === 'cluster.listen-address' && value === '')
      throw new Error('its empty --cluster.listen-address disables clustering');
    if (flag === 'cluster.peer-name' && value && lacksPeerNames(version)) {
      excluded[flag] = 'needs version 0.30';
      continue;
    }
    const reason = whyExcluded(EXCLUDED, flag);
    const setting = SETTINGS[flag];
    if (flag === 'cluster.label' && value) settings.label = true;
    if (flag === 'cluster.peer-name' && value) settings.stableNames = true;
    const readFile = FILE_READERS.get(flag);
    if (readFile !== undefined) {
      const taken = value ? readFile(flag, files?.read(value)) : { left: { [flag]: NO_EFFECT } };
      Object.assign(settings, taken.settings);
      Object.assign(excluded, taken.left);
    } else if (reason !== undefined) excluded[flag] = reason;
    else if (setting !== undefined) settings[setting] = durationMs(flag, value ?? '');
    else lines.push(line);
  }
  if (flags.filter(([, flag]) => flag === 'cluster.peer').length > MAX_PEERS_OF_USUAL_FANOUT)
    excluded['cluster.peer'] = 'so many peers raise the gossip fanout';
  return { settings, lines, left: excluded };
}

/** Turns a config line into a program argument. Strips the value's quotes, since no shell does. */
export function argumentOf(line: string): string {
  return line.replace(/^([^=]+=)(["'])(.*)\2$/s, '$1$3');
}
