/**
 * The settings of dskit's ring, each a flag of dskit. The quick profile runs up to five times faster; memberlist's
 * probes have no flag.
 */

import { type Setting, type SettingsSpec, settingsOf } from '../../../../impl/protocol.ts';
import { HOUR_MS } from '../../../../util/time-units.ts';

export type DskitSettings = {
  readonly heartbeatMs: number;
  readonly heartbeatTimeoutMs: number;
  readonly observeMs: number;
  readonly rejoinMs: number;
  readonly pushPullMs: number;
  readonly tombstoneMs: number;
  readonly deletedKeyMs: number;
  readonly gossipToDeadMs: number;
  readonly unregisterOnShutdown: boolean;
  readonly tokensFile: boolean;
  readonly tokens: number;
  readonly joinAfterMs: number;
  readonly finalSleepMs: number;
  readonly gossipIntervalMs: number;
  readonly gossipNodes: number;
  readonly compression: boolean;
  readonly label: boolean;
};

const FLAGS: Readonly<Record<keyof DskitSettings, string>> = {
  heartbeatMs: '-ingester.heartbeat-period',
  heartbeatTimeoutMs: '-ring.heartbeat-timeout',
  observeMs: '-ingester.observe-period',
  rejoinMs: '-memberlist.rejoin-interval',
  pushPullMs: '-memberlist.pullpush-interval',
  tombstoneMs: '-memberlist.left-ingesters-timeout',
  deletedKeyMs: '-memberlist.obsolete-entries-timeout',
  gossipToDeadMs: '-memberlist.gossip-to-dead-nodes-time',
  unregisterOnShutdown: '-ingester.unregister-on-shutdown',
  tokensFile: '-ingester.tokens-file-path',
  tokens: '-ingester.num-tokens',
  joinAfterMs: '-ingester.join-after',
  finalSleepMs: '-ingester.final-sleep',
  gossipIntervalMs: '-memberlist.gossip-interval',
  gossipNodes: '-memberlist.gossip-nodes',
  compression: '-memberlist.compression-enabled',
  label: '-memberlist.cluster-label',
};

const DURATION = { unit: 'ms', min: 1000, max: HOUR_MS } as const;
const OPTIONAL_DURATION = { ...DURATION, default: 0, min: 0 } as const;
const SWITCH = { unit: 'flag' } as const;

const UNSOURCED: { readonly [K in keyof DskitSettings]: Omit<Setting<DskitSettings[K]>, 'source'> } = {
  heartbeatMs: { ...DURATION, default: 5000, quick: 2000, doc: 'Time between two heartbeats of a member.' },
  heartbeatTimeoutMs: {
    ...DURATION,
    default: 60_000,
    quick: 12_000,
    doc: 'A member with an older heartbeat is unhealthy.',
  },
  observeMs: {
    ...OPTIONAL_DURATION,
    alternatives: [3000, 10_000],
    doc: 'A new member is JOINING for this long, to see if it keeps its tokens.',
  },
  rejoinMs: {
    ...OPTIONAL_DURATION,
    alternatives: [10_000, 30_000],
    doc: 'Time between two joins of the seeds; 0 joins only at the start.',
  },
  pushPullMs: { ...DURATION, default: 30_000, quick: 6000, doc: 'Time between two full state exchanges.' },
  tombstoneMs: {
    ...DURATION,
    default: 300_000,
    quick: 30_000,
    shortRetention: 30_000,
    doc: 'How long a ring remembers that a member has left.',
  },
  deletedKeyMs: {
    ...DURATION,
    default: 30_000,
    quick: 6000,
    shortRetention: 6000,
    doc: 'How long a store remembers that a key was deleted.',
  },
  gossipToDeadMs: {
    ...DURATION,
    default: 30_000,
    doc: "How long a dead member still gets gossip. Like memberlist's probes, it is the same in the quick profile.",
  },
  unregisterOnShutdown: {
    ...SWITCH,
    default: true,
    doc: 'A member leaves the ring on SIGTERM. Otherwise it stays, as LEAVING.',
  },
  tokensFile: { ...SWITCH, default: true, doc: "A member keeps its tokens in a file. dskit's own default is no file." },
  tokens: {
    default: 128,
    unit: 'tokens',
    min: 1,
    max: 4096,
    integer: true,
    doc: 'Tokens of each member.',
  },
  joinAfterMs: {
    ...OPTIONAL_DURATION,
    alternatives: [2000],
    doc: 'A new member is PENDING for this long, before it picks tokens.',
  },
  finalSleepMs: {
    ...OPTIONAL_DURATION,
    alternatives: [2000],
    doc: 'A member is LEAVING for this long before it exits.',
  },
  gossipIntervalMs: {
    ...DURATION,
    default: 200,
    min: 50,
    variedIn: 'none',
    doc: 'Time between two rounds of gossip.',
  },
  gossipNodes: {
    default: 3,
    unit: 'members',
    min: 1,
    max: 16,
    integer: true,
    variedIn: 'none',
    doc: 'Members that get each round of gossip.',
  },
  compression: { ...SWITCH, default: true, variedIn: 'none', doc: 'Messages are compressed with LZW.' },
  label: {
    ...SWITCH,
    default: false,
    isFixed: true,
    variedIn: 'none',
    doc: 'Each cluster has its own label, and drops messages with another.',
  },
};

export const dskitSettings = Object.fromEntries(
  Object.entries(UNSOURCED).map(([key, setting]) => [
    key,
    { ...setting, source: `dskit ${FLAGS[key as keyof DskitSettings]}` },
  ]),
) as SettingsSpec<DskitSettings>;

const DEFAULTS = settingsOf(dskitSettings, 'default');

/** A stored plan may lack the later settings. */
export const withDefaults = (given: DskitSettings): DskitSettings => ({ ...DEFAULTS, ...given });

/** Returns the flags for these settings. `cluster` is the name of the member's cluster. */
export function dskitFlags(given: DskitSettings, cluster: string): string[] {
  const settings = withDefaults(given);
  const values = {
    ...settings,
    tokensFile: settings.tokensFile ? 'tokens.json' : '',
    label: settings.label ? cluster : '',
  };
  return Object.entries(FLAGS).map(
    ([key, flag]) => `${flag}=${values[key as keyof DskitSettings]}${key.endsWith('Ms') ? 'ms' : ''}`,
  );
}
