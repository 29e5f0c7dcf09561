/**
 * HashiCorp's real memberlist and Serf as simulator protocols. Both run unmodified, inside the program in
 * go/memberlist.
 * `consul` is hearsay's built-in model of them, with the same settings.
 */
import { consulBounds } from '../../../impl/consul/bounds.ts';
import { consulProfiles } from '../../../impl/consul/profiles.ts';
import { type ConsulGossipSettings, consulSettings } from '../../../impl/consul/settings.ts';
import { guaranteed, PARTITIONS_MERGE } from '../../../impl/primitives/common-claims.ts';
import { seedlessExemptions } from '../../../impl/primitives/membership-protocol.ts';
import {
  probeTimeoutProblem,
  probingOutOfModelReason,
  whyProbesTimeOut,
} from '../../../impl/primitives/probe-assumptions.ts';
import { driftExemptions } from '../../../impl/primitives/timer-drift.ts';
import {
  type Bounds,
  type Claim,
  type Conditions,
  type IgnoredSettings,
  type OperatorStep,
  type SettingsSpec,
  settingsOf,
} from '../../../impl/protocol.ts';
import { reapedMembers, SERF_RETENTION_MS, serfRetentionMs } from '../../systems/adapters/shared/serf-retention.ts';
import type { Service } from '../services/service-protocol.ts';

const MESSAGE_TYPES = [
  'ping',
  'ping-req',
  'ack',
  'suspect',
  'alive',
  'dead',
  'push-pull',
  'compound',
  'user',
  'compressed',
  'encrypted',
  'nack',
  'checked',
  'error',
];
/** A checksummed packet starts with this type byte and the checksum; the real message type follows. */
const CHECKSUM_TYPE = 12;
const CHECKSUM_BYTES = 5;
/** A labelled packet starts with this type byte, the label's length and the label. */
const LABEL_TYPE = 244;

/** Settings that only the `consul` model has; the library hard-codes them. */
const MODEL_ONLY_SETTINGS = [
  ...(['confirmations', 'piggybackEntries', 'nackShare', 'lhaProbe', 'scaleProbeTimeout'] as const),
  ...(['lhaSuspicion', 'buddy', 'throttleReconnect'] as const),
];

type SharedSettings = Omit<ConsulGossipSettings, (typeof MODEL_ONLY_SETTINGS)[number]>;

const shared = Object.fromEntries(
  Object.entries(consulSettings).filter(([name]) => !(MODEL_ONLY_SETTINGS as readonly string[]).includes(name)),
) as SettingsSpec<SharedSettings>;

export type LibrarySettings = SharedSettings & {
  readonly configuration: 'lan' | 'wan' | 'local';
  readonly tcpTimeoutMs: number;
  /** Stored plans may omit this and the following. */
  readonly rejoin?: boolean | undefined;
  readonly deadNodeReclaimMs?: number | undefined;
  readonly label?: boolean | undefined;
  /** Only Serf has these. */
  readonly reconnectTimeoutMs?: number | undefined;
  readonly tombstoneTimeoutMs?: number | undefined;
};

const settings: SettingsSpec<LibrarySettings> = {
  configuration: {
    default: 'lan',
    unit: 'name',
    doc: "The library's configuration preset. It determines the settings that are at their lan value, so use --profile production for its timings.",
    source: 'memberlist DefaultLANConfig, DefaultWANConfig, DefaultLocalConfig',
    values: ['lan', 'wan', 'local'],
  },
  ...shared,
  suspicionMultiplier: { ...shared.suspicionMultiplier, integer: true },
  suspicionMaxMultiplier: { ...shared.suspicionMaxMultiplier, integer: true },
  deadNodeReclaimMs: {
    default: 0,
    unit: 'ms',
    doc: 'How long a member must have been dead before its name is accepted at another address. With 0, only once it is forgotten.',
    source: 'memberlist DeadNodeReclaimTime',
    min: 0,
    max: 3_600_000,
    alternatives: [1, 1000],
    variedIn: 'deployments',
  },
  label: {
    default: false,
    unit: 'flag',
    doc: 'Each cluster has its own label, and drops packets and streams with another.',
    source: 'memberlist Label',
    variedIn: 'none',
  },
  tcpTimeoutMs: {
    default: 10_000,
    quick: 500,
    unit: 'ms',
    doc: 'Timeout of a full state exchange (push-pull).',
    source: 'memberlist DefaultLANConfig TCPTimeout',
    min: 10,
    max: 600_000,
  },
  rejoin: {
    default: true,
    unit: 'flag',
    doc: "hearsay's wrapper keeps joining unknown seeds and, for memberlist, dead members. If false, it looks up the seeds and joins once.",
    source: 'hearsay; memberlist leaves rejoining to the application',
    variedIn: 'none',
  },
};

const serfTimeout = (doc: string, source: string) =>
  ({
    default: SERF_RETENTION_MS,
    unit: 'ms',
    doc,
    source,
    min: 1000,
    max: 365 * 86_400_000,
    variedIn: 'none',
  }) as const;

const serfSettings: SettingsSpec<LibrarySettings> = {
  ...settings,
  reconnectTimeoutMs: serfTimeout('Failed members are forgotten after this time.', 'Serf ReconnectTimeout'),
  tombstoneTimeoutMs: serfTimeout('Members that left are forgotten after this time.', 'Serf TombstoneTimeout'),
};

const LAN = settingsOf(settings, 'default');
const CONFIGURATIONS: { readonly [name in LibrarySettings['configuration']]: Partial<LibrarySettings> } = {
  lan: {},
  wan: { ...consulProfiles.wan, tcpTimeoutMs: 30_000 },
  local: { ...consulProfiles.local, tcpTimeoutMs: 1000 },
};

/** Resolves the settings: each one left at its LAN default takes the value of the selected configuration. */
function effectiveSettings(given: LibrarySettings): LibrarySettings {
  const preset = CONFIGURATIONS[given.configuration] as Readonly<Record<string, unknown>>;
  const entries = Object.entries(given).map(([name, value]) => {
    const isAtDefault = name in preset && value === LAN[name as keyof LibrarySettings];
    return [name, isAtDefault ? preset[name] : value];
  });
  return Object.fromEntries(entries) as LibrarySettings;
}

/** The fields of memberlist's Config that the settings determine. Durations are in ms. */
const configOf = (resolved: LibrarySettings): Readonly<Record<string, number | boolean>> => ({
  ProbeInterval: resolved.probeIntervalMs,
  ProbeTimeout: resolved.probeTimeoutMs,
  IndirectChecks: resolved.indirectProbes,
  DisableTcpPings: !resolved.fallbackProbe,
  SuspicionMult: resolved.suspicionMultiplier,
  SuspicionMaxTimeoutMult: resolved.suspicionMaxMultiplier,
  RetransmitMult: resolved.retransmitMultiplier,
  GossipInterval: resolved.gossipIntervalMs,
  GossipNodes: resolved.gossipNodes,
  GossipToTheDeadTime: resolved.gossipToTheDeadMs,
  PushPullInterval: resolved.pushPullIntervalMs,
  AwarenessMaxMultiplier: resolved.awarenessMax,
  TCPTimeout: resolved.tcpTimeoutMs,
  DeadNodeReclaimTime: resolved.deadNodeReclaimMs ?? 0,
});

/** Leaves out the fields that are at their preset value, so that a checkout runs with its own defaults. */
function overridesOf(given: LibrarySettings): { field: string; value: number | boolean }[] {
  const preset = configOf({ ...LAN, ...CONFIGURATIONS[given.configuration] });
  return Object.entries(configOf(effectiveSettings(given)))
    .filter(([field, value]) => value !== preset[field])
    .map(([field, value]) => ({ field, value }));
}

function ignoredSettings(given: LibrarySettings): IgnoredSettings {
  const effective = effectiveSettings(given);
  const replaced = Object.entries(effective)
    .filter(([name, value]) => value !== given[name as keyof LibrarySettings])
    .map(([name, value]) => [name, `configuration=${given.configuration} replaces the lan value with ${value}`]);
  return {
    stateBytes: 'only the model consul has it',
    // memberlist's suspectNode expects SuspicionMult - 2 confirmations, and with none uses the minimum timeout.
    suspicionMaxMultiplier: effective.suspicionMultiplier <= 2 ? 'suspicionMultiplier is below 3' : undefined,
    ...Object.fromEntries(replaced),
  };
}

/**
 * Returns the time bounds of the `consul` model with round-robin reconnects, allowing each exchange to first hit the
 * TCP timeout on a partitioned member.
 */
function boundsOf(given: LibrarySettings, conditions: Conditions): Bounds {
  const resolved = effectiveSettings(given);
  const { tcpTimeoutMs } = resolved;
  const model: ConsulGossipSettings = {
    ...settingsOf(consulSettings, 'default'),
    ...resolved,
    throttleReconnect: false,
    pushPullIntervalMs: resolved.pushPullIntervalMs + tcpTimeoutMs,
    reconnectIntervalMs: resolved.reconnectIntervalMs + tcpTimeoutMs,
    joinRetryMs: resolved.joinRetryMs + 3 * tcpTimeoutMs,
  };
  return consulBounds(model, conditions);
}

const outOfModelReason = (given: LibrarySettings, conditions: Conditions): string | undefined =>
  probingOutOfModelReason(effectiveSettings(given), conditions);

const rejoins = ({ rejoin = true }: LibrarySettings): boolean => rejoin;

const whyLinksAreTooSlow = (given: LibrarySettings, conditions: Conditions): string | undefined =>
  whyProbesTimeOut(effectiveSettings(given), conditions);

const lostMembers: NonNullable<Claim<LibrarySettings>['exemptions']> = (given, conditions, run) => [
  ...driftExemptions(run),
  ...reapedMembers(
    { ...effectiveSettings(given), profile: 'lan', reconnectTimeoutMs: given.reconnectTimeoutMs ?? SERF_RETENTION_MS },
    conditions,
    run,
  ),
  ...(rejoins(given) ? seedlessExemptions(conditions, run) : []),
];

/**
 * memberlist removes dead members each time it has probed all members, and a degraded member probes more slowly
 * (`resetNodes`).
 */
function memberlistRetentionMs(given: LibrarySettings, _: unknown, { n }: Conditions): number {
  const { gossipToTheDeadMs, probeIntervalMs, awarenessMax } = effectiveSettings(given);
  return gossipToTheDeadMs + n * awarenessMax * probeIntervalMs;
}

const claims: readonly Claim<LibrarySettings>[] = [
  {
    ...PARTITIONS_MERGE,
    source: 'memberlist push-pull; Serf reconnect',
    beyond: whyLinksAreTooSlow,
    exemptions: lostMembers,
  },
  guaranteed('detection', {
    statement: 'Every running member marks a crashed member dead in bounded time.',
    source: 'SWIM sections 3.1 and 4.3; Lifeguard sections IV-A and IV-B',
    beyond: outOfModelReason,
  }),
  guaranteed('ghosts', {
    statement: 'Members that are dead or have left are gone from every member list after the retention time.',
    source: 'memberlist GossipToTheDeadTime; Serf ReconnectTimeout and TombstoneTimeout',
    beyond: outOfModelReason,
  }),
  guaranteed('accuracy', {
    statement: 'No running, connected member is marked dead, even with 10% packet loss.',
    source: 'hearsay, as for the system serf',
    beyond: outOfModelReason,
  }),
  guaranteed('reinstatement', {
    statement: 'A running, reachable member that was suspected or marked dead is marked alive again in bounded time.',
    source: 'memberlist refute; Serf reconnect',
    beyond: whyLinksAreTooSlow,
    exemptions: lostMembers,
  }),
  guaranteed('cluster-isolation', {
    statement: 'Clusters with different labels never merge.',
    source: 'memberlist Config.Label and SkipInboundLabelCheck',
    beyond: ({ label }) => (label === true ? undefined : 'they have no labels (setting: label)'),
  }),
];

/**
 * An encrypted packet starts with version 0 or 1, which are also types. Those are followed by a MessagePack map, and
 * not by a nonce.
 */
function isEncrypted([first = 0, map = 0, key = 0, initial = 0]: Uint8Array): boolean {
  return first <= 1 && !(map >> 4 === 0x8 && key >> 4 === 0xa && /[A-Z]/.test(String.fromCharCode(initial)));
}

function kindOf(datagram: Uint8Array): string {
  const [first = 0, labelBytes = 0] = datagram;
  if (first === LABEL_TYPE) return kindOf(datagram.subarray(2 + labelBytes));
  if (isEncrypted(datagram)) return 'encrypted';
  return MESSAGE_TYPES[first === CHECKSUM_TYPE ? (datagram[CHECKSUM_BYTES] ?? first) : first] ?? 'other';
}

const SERF_STEPS: Readonly<Record<string, OperatorStep>> = {
  'force-leave': { summary: 'another member removes it, as if it had left', sentTo: 'peer', marks: 'left' },
  // A running member that is pruned stays in memberlist, so Serf never sees it join again.
  prune: { summary: 'force-leave -prune: another member erases its entry', sentTo: 'peer', isGenerated: false },
};

const ASSISTANCE = {
  memberlist:
    "merging is the work of hearsay's wrapper, which keeps joining dead members and unknown seeds; to test memberlist alone, add --set memberlist.rejoin=false",
  serf: "hearsay's wrapper keeps looking up and joining unknown seeds; to test Serf alone, add --set serf-library.rejoin=false",
};

function libraryOf(library: 'memberlist' | 'serf', version: string): Service<LibrarySettings> {
  return {
    name: library === 'serf' ? 'serf-library' : library,
    summary: `HashiCorp's ${library} ${version}, unmodified, in the simulator; needs Go`,
    source: `github.com/hashicorp/${library} ${version}`,
    role: 'membership',
    workloads: ['membership'],
    settings: library === 'serf' ? serfSettings : settings,
    converges: true,
    checkSettings: (given) => probeTimeoutProblem(effectiveSettings(given)),
    ignoredSettings,
    claims,
    bounds: boundsOf,
    retentionMs: library === 'serf' ? serfRetentionMs : memberlistRetentionMs,
    assistance: (given, { effects }) => (rejoins(given) && effects.length > 0 ? ASSISTANCE[library] : undefined),
    ...(library === 'serf' ? { operatorSteps: SERF_STEPS, bindsNameToAddress: true } : { sharedState: {} }),
    settingsFor: (given) => ({
      ...effectiveSettings(given),
      rejoin: rejoins(given),
      library,
      overrides: overridesOf(given),
    }),
    kindOfDatagram: kindOf,
    kindOfSegments: 'stream',
  };
}

export const LIBRARIES: readonly Service<LibrarySettings>[] = [
  libraryOf('memberlist', 'v0.7.0'),
  libraryOf('serf', 'v0.11.0'),
];
