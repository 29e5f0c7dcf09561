/** The settings of the Alertmanager adapter. */

import type { SettingsSpec } from '../../../../impl/protocol.ts';
import { HOUR_MS } from '../../../../util/time-units.ts';
import type { TlsVerification } from './alertmanager-tls.ts';

export type AlertmanagerSettings = {
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  readonly gossipIntervalMs: number;
  readonly pushPullIntervalMs: number;
  readonly tcpTimeoutMs?: number;
  readonly reconnectIntervalMs: number;
  readonly reconnectTimeoutMs: number;
  readonly retentionMs: number;
  readonly maintenanceIntervalMs: number;
  readonly alertGcIntervalMs?: number;
  readonly label?: boolean;
  readonly tls?: boolean;
  readonly tlsVerify?: TlsVerification;
  readonly stableNames?: boolean;
};

export const YEAR_MS = 365 * 24 * HOUR_MS;
export const ALERT_GC_INTERVAL_MS = HOUR_MS / 2;
export const TCP_TIMEOUT_MS = 10_000;

export const alertmanagerSettings: SettingsSpec<AlertmanagerSettings> = {
  probeIntervalMs: {
    default: 1000,
    quick: 200,
    unit: 'ms',
    doc: 'Interval between probes; each probes one member.',
    source: 'alertmanager --cluster.probe-interval',
    min: 10,
    max: HOUR_MS,
  },
  probeTimeoutMs: {
    default: 500,
    quick: 100,
    unit: 'ms',
    doc: 'Timeout of a direct probe, after which other members probe indirectly. Must be below the probe interval.',
    source: 'alertmanager --cluster.probe-timeout',
    min: 1,
    max: HOUR_MS,
  },
  gossipIntervalMs: {
    default: 200,
    quick: 50,
    unit: 'ms',
    doc: 'Interval between gossip rounds.',
    source: 'alertmanager --cluster.gossip-interval',
    min: 5,
    max: HOUR_MS,
  },
  pushPullIntervalMs: {
    default: 60_000,
    quick: 5000,
    unit: 'ms',
    doc: 'Interval between full state exchanges (push-pull) with one peer.',
    source: 'alertmanager --cluster.pushpull-interval',
    min: 100,
    max: HOUR_MS,
  },
  tcpTimeoutMs: {
    default: TCP_TIMEOUT_MS,
    unit: 'ms',
    doc: 'Timeout of a TCP connection. An unresponsive peer delays later attempts by this long.',
    source: 'alertmanager --cluster.tcp-timeout',
    min: 100,
    max: HOUR_MS,
  },
  reconnectIntervalMs: {
    default: 10_000,
    quick: 1000,
    unit: 'ms',
    doc: 'Interval between attempts to reconnect to lost peers.',
    source: 'alertmanager --cluster.reconnect-interval',
    min: 100,
    max: HOUR_MS,
  },
  reconnectTimeoutMs: {
    default: 6 * HOUR_MS,
    unit: 'ms',
    doc: 'Lost peers are forgotten after this time, which is checked every 5 minutes. Only the configured peers are still contacted.',
    source: 'alertmanager --cluster.reconnect-timeout',
    min: 1000,
    max: YEAR_MS,
  },
  label: {
    default: false,
    unit: 'flag',
    doc: 'Each cluster has its own label, and drops packets and streams with another. Needs version 0.26.',
    source: 'alertmanager --cluster.label',
  },
  tls: {
    default: false,
    unit: 'flag',
    doc: 'All gossip uses TLS over TCP, and each cluster has its own CA.',
    source: 'alertmanager --cluster.tls-config',
    variedIn: 'none',
  },
  tlsVerify: {
    default: 'both',
    unit: 'name',
    doc: 'With tls: whose certificate is verified in a connection between members.',
    source: 'alertmanager --cluster.tls-config: client_auth_type, insecure_skip_verify',
    values: ['both', 'server', 'client', 'none'],
    variedIn: 'none',
  },
  stableNames: {
    default: false,
    unit: 'flag',
    doc: 'A peer has the name of its member, instead of a random one at each start. Needs version 0.30.',
    source: 'alertmanager --cluster.peer-name',
    variedIn: 'none',
  },
  retentionMs: {
    default: 120 * HOUR_MS,
    shortRetention: 10_000,
    unit: 'ms',
    doc: 'How long expired silences are retained.',
    source: 'alertmanager --data.retention',
    min: 1000,
    max: YEAR_MS,
  },
  maintenanceIntervalMs: {
    default: HOUR_MS / 4,
    shortRetention: 15_000,
    unit: 'ms',
    doc: 'Interval between snapshots of silences to disk, and between garbage collections.',
    source: 'alertmanager --data.maintenance-interval',
    min: 1000,
    max: 24 * HOUR_MS,
  },
  alertGcIntervalMs: {
    default: ALERT_GC_INTERVAL_MS,
    shortRetention: 5000,
    unit: 'ms',
    doc: 'Interval between garbage collections of resolved alerts.',
    source: 'alertmanager --alerts.gc-interval',
    min: 1000,
    max: 24 * HOUR_MS,
  },
};
