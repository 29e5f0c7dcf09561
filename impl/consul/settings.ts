/** Consul's settings: memberlist's LAN configuration, Serf's reconnect, and a switch for each part of Lifeguard. */
import { joinRetry } from '../primitives/membership-protocol.ts';
import { pushPullScale } from '../primitives/push-pull-scale.ts';
import type { IgnoredSettings, SettingsSpec } from '../protocol.ts';
import { suspicionTimeoutMs } from './suspicion.ts';

export type ConsulGossipSettings = {
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  readonly indirectProbes: number;
  readonly fallbackProbe: boolean;
  readonly suspicionMultiplier: number;
  readonly suspicionMaxMultiplier: number;
  readonly confirmations: number;
  readonly retransmitMultiplier: number;
  readonly gossipIntervalMs: number;
  readonly gossipNodes: number;
  readonly gossipToTheDeadMs: number;
  readonly piggybackEntries: number;
  readonly pushPullIntervalMs: number;
  readonly reconnectIntervalMs: number;
  readonly joinRetryMs: number;
  readonly awarenessMax: number;
  readonly nackShare: number;
  readonly lhaProbe: boolean;
  readonly scaleProbeTimeout: boolean;
  readonly lhaSuspicion: boolean;
  readonly buddy: boolean;
  readonly stateBytes: number;
  readonly throttleReconnect: boolean;
};

/** Bytes per member in a push-pull exchange, with the tags of a Consul agent. */
const STATE_BYTES = 78;

/**
 * The quick profile must let 7 members, partitioned 4 to 3, mark each other dead within 15 s, and detect a crash within
 * the 18 s that a kill lasts in a 30 s run, also on real machines. Its longest suspicion is 3 · 4 · 200 ms = 2.4 s, or
 * 0.8 s with two confirmations. The health score is capped at 1, so a failing probe takes at most 0.4 s. memberlist's
 * multipliers (8 for health, 6 for suspicion) suit a service that runs for months; here they would make worst-case
 * detection outlast the run.
 */
export const consulSettings: SettingsSpec<ConsulGossipSettings> = {
  probeIntervalMs: {
    default: 1000,
    quick: 200,
    unit: 'ms',
    doc: 'Protocol period: one member is probed in each. A failing probe takes interval × (health score + 1).',
    source: 'memberlist DefaultLANConfig ProbeInterval',
    min: 10,
    max: 600_000,
  },
  probeTimeoutMs: {
    default: 500,
    quick: 80,
    unit: 'ms',
    doc: 'Ack timeout, after which indirect and stream probes start; must be below the interval.',
    source: 'memberlist DefaultLANConfig ProbeTimeout',
    min: 1,
    max: 600_000,
  },
  indirectProbes: {
    default: 3,
    unit: 'members',
    doc: 'Peers used for indirect probes after a missed ack (k).',
    source: 'memberlist DefaultLANConfig IndirectChecks',
    min: 0,
    max: 64,
    integer: true,
  },
  fallbackProbe: {
    default: true,
    unit: 'flag',
    doc: 'Also probe over the reliable stream, in parallel with indirect probes.',
    source: 'memberlist DisableTcpPings (false)',
  },
  suspicionMultiplier: {
    default: 4,
    unit: 'intervals',
    doc: 'α: the minimum suspicion timeout is this × max(1, log10 n) probe intervals.',
    source: 'memberlist DefaultLANConfig SuspicionMult; Lifeguard α (5)',
    min: 1,
    max: 100,
  },
  suspicionMaxMultiplier: {
    default: 6,
    quick: 3,
    unit: 'times',
    doc: 'β: an unconfirmed suspicion lasts this × the minimum timeout.',
    source: 'memberlist DefaultLANConfig SuspicionMaxTimeoutMult; Lifeguard β',
    min: 1,
    max: 100,
  },
  confirmations: {
    default: 2,
    unit: 'members',
    doc: 'K: independent confirmations that shorten a suspicion to the minimum timeout; each is re-gossiped.',
    source: 'memberlist suspectNode: SuspicionMult - 2; 3 in the Lifeguard paper',
    min: 0,
    max: 64,
    integer: true,
  },
  retransmitMultiplier: {
    default: 4,
    unit: 'messages',
    doc: 'Each member transmits an update at most this × ⌈log10(n+1)⌉ times.',
    source: 'memberlist DefaultLANConfig RetransmitMult',
    min: 1,
    max: 100,
    integer: true,
  },
  gossipIntervalMs: {
    default: 200,
    quick: 50,
    unit: 'ms',
    doc: 'Interval for gossiping updates, which are also piggybacked on probes.',
    source: 'memberlist DefaultLANConfig GossipInterval',
    min: 5,
    max: 600_000,
  },
  gossipNodes: {
    default: 3,
    unit: 'members',
    doc: 'Gossip fanout: peers per gossip interval.',
    source: 'memberlist DefaultLANConfig GossipNodes',
    min: 1,
    max: 64,
    integer: true,
  },
  gossipToTheDeadMs: {
    default: 30_000,
    quick: 2000,
    unit: 'ms',
    doc: 'A member marked dead still receives gossip for this long, so that it can refute.',
    source: 'memberlist DefaultLANConfig GossipToTheDeadTime',
    min: 0,
    max: 3_600_000,
  },
  piggybackEntries: {
    default: 64,
    unit: 'entries',
    doc: 'Maximum updates per datagram; the datagram size also limits them.',
    source: 'hearsay; memberlist UDPBufferSize 1400 B',
    min: 1,
    max: 1000,
    integer: true,
  },
  pushPullIntervalMs: {
    default: 30_000,
    quick: 300,
    unit: 'ms',
    doc: 'Interval between full-state syncs with a random live peer; longer above 32 members.',
    source: 'memberlist DefaultLANConfig PushPullInterval and pushPullScale',
    min: 10,
    max: 3_600_000,
  },
  reconnectIntervalMs: {
    default: 30_000,
    quick: 500,
    unit: 'ms',
    doc: 'Interval between attempts at a full-state sync with a dead peer, so that partitions merge.',
    source: 'Serf ReconnectInterval',
    min: 10,
    max: 3_600_000,
  },
  joinRetryMs: joinRetry,
  awarenessMax: {
    default: 8,
    quick: 2,
    unit: 'times',
    doc: 'Exclusive upper bound of the health score, so a probe takes at most this × the interval.',
    source: 'memberlist DefaultLANConfig AwarenessMaxMultiplier; Lifeguard S (8, reached)',
    min: 1,
    max: 64,
    integer: true,
  },
  nackShare: {
    default: 1,
    unit: 'share',
    doc:
      'Indirect probers send a nack after this fraction of the timeout, or of the time left after it if that is less. At 1 and with the default timeouts ' +
      "it arrives too late, and a peer's crash degrades the health score of healthy members.",
    source: 'memberlist handleIndirectPing (a full timeout); Lifeguard section IV-A (80 %)',
    min: 0.01,
    max: 1,
  },
  lhaProbe: {
    default: true,
    unit: 'flag',
    doc: 'Lifeguard LHA-Probe: health score, probes slowed by it, nacks.',
    source: 'Lifeguard section IV-A',
  },
  scaleProbeTimeout: {
    default: false,
    unit: 'flag',
    doc: 'The health score scales the probe timeout too, not only the interval.',
    source: 'memberlist probeNode (false); Lifeguard section IV-A (true)',
  },
  lhaSuspicion: {
    default: true,
    unit: 'flag',
    doc: 'Lifeguard LHA-Suspicion: long suspicion timeouts that confirmations shorten; without it, all use the minimum.',
    source: 'Lifeguard section IV-B',
  },
  buddy: {
    default: true,
    unit: 'flag',
    doc: 'Lifeguard buddy system: a probe of a suspected member carries the suspicion.',
    source: 'Lifeguard section IV-C',
  },
  stateBytes: {
    default: STATE_BYTES,
    unit: 'bytes',
    doc: "Size of each member's entry in a full-state sync: 78 with the tags of a Consul agent, 15 for Serf without tags.",
    source: 'measured with 10 to 98 Serf agents: 75 to 81, and 15 without tags',
    min: 0,
    max: 1000,
  },
  throttleReconnect: {
    default: true,
    unit: 'flag',
    doc: 'Reconnect to a random dead peer with probability dead / alive members. If false, in every interval and round-robin.',
    source: 'Serf reconnect',
    variedIn: 'none',
  },
};

export function ignoredConsulSettings(settings: ConsulGossipSettings): IgnoredSettings {
  const noHealth = settings.lhaProbe ? undefined : 'lhaProbe is false';
  const fixedSuspicion = settings.lhaSuspicion ? undefined : 'lhaSuspicion is false';
  return {
    awarenessMax: noHealth,
    nackShare: noHealth ?? (settings.indirectProbes === 0 ? 'indirectProbes is 0' : undefined),
    scaleProbeTimeout: noHealth ?? (settings.awarenessMax === 1 ? 'awarenessMax is 1' : undefined),
    confirmations: fixedSuspicion,
    suspicionMaxMultiplier: fixedSuspicion ?? (settings.confirmations === 0 ? 'confirmations is 0' : undefined),
  };
}

/** Returns the interval between a member's push-pull exchanges when it knows n members. */
export function pushPullPeriodMs(settings: ConsulGossipSettings, n: number): number {
  return settings.pushPullIntervalMs * pushPullScale(n);
}

/** Returns the maximum suspicion timeout when n members are known. */
export function longestSuspicionMs(settings: ConsulGossipSettings, n: number): number {
  const minMs = suspicionTimeoutMs(settings.suspicionMultiplier, n, settings.probeIntervalMs);
  return settings.lhaSuspicion ? minMs * settings.suspicionMaxMultiplier : minMs;
}

/** Returns the maximum duration of a failing probe, in probe intervals. */
export function maxProbeIntervals(settings: ConsulGossipSettings): number {
  return settings.lhaProbe ? settings.awarenessMax : 1;
}

/** Returns how long the helper of an indirect probe waits for an ack before it sends a nack. */
export function nackDelayMs(settings: ConsulGossipSettings): number {
  return settings.nackShare * Math.min(settings.probeTimeoutMs, settings.probeIntervalMs - settings.probeTimeoutMs);
}
