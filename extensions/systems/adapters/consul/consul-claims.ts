/** Consul's guarantees, their time bounds, and the settings that both depend on. */

import { refutationFrom } from '../../../../domain/model/claims/refutation-claim.ts';
import { configValue, goDurationMs } from '../../../../harness/adapters/config-rules.ts';
import { consulProfiles } from '../../../../impl/consul/profiles.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import { endsProcess } from '../../../../impl/primitives/effects.ts';
import { probeTimeoutProblem } from '../../../../impl/primitives/probe-assumptions.ts';
import type {
  Bounds,
  Claim,
  Conditions,
  DepartedEntry,
  Exemption,
  RunEvidence,
  SettingsSpec,
} from '../../../../impl/protocol.ts';
import { encryptSetting, isolatedByKey } from '../shared/cluster-identity.ts';
import { rolePlace, withoutRemovals } from '../shared/deployments.ts';
import { mayDisconnect, tcpStallMs } from '../shared/disruptions.ts';
import { maxUnavailable } from '../shared/max-unavailable.ts';
import { memberlistBounds, serfReconnectMs } from '../shared/memberlist.ts';
import { reapedMembers, serfRetentionMs } from '../shared/serf-retention.ts';
import { leaderChanges, STALE_AT_ELECTION } from './consul-elections.ts';

export type ConsulSettings = {
  readonly servers: number;
  readonly reads: 'default' | 'consistent' | 'stale';
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  /** Undefined in plans that predate this setting. */
  readonly suspicionMult?: number;
  readonly retryIntervalMs: number;
  readonly reconnectTimeoutMs?: number;
  readonly raftMultiplier: number;
  readonly stabilizationMs: number;
  readonly mixedRoles?: boolean;
  readonly cleanupDeadServers: boolean;
  readonly encrypt?: boolean;
  readonly tls?: boolean;
  readonly acl?: boolean;
  readonly leaveOnTerminate?: 'clients' | 'all' | 'none';
};

export const RECONNECT_TIMEOUT_MS = 72 * 3_600_000;

export const consulSettings: SettingsSpec<ConsulSettings> = {
  servers: {
    default: 3,
    unit: 'members',
    doc: "Number of servers, which store the data. They are the plan's first members; the rest are clients.",
    source: "Consul's documentation: consensus protocol (deployment table)",
    min: 1,
    max: 7,
    integer: true,
    isFixed: true,
  },
  reads: {
    default: 'default',
    unit: 'name',
    doc: 'Consistency mode of reads: consistent is never stale, stale may be, and default is in between.',
    source: "Consul's documentation: HTTP API, consistency modes",
    values: ['default', 'consistent', 'stale'],
  },
  probeIntervalMs: {
    default: 1000,
    quick: 200,
    unit: 'ms',
    doc: 'Interval between probes; each probes one member.',
    source: 'consul agent, gossip_lan.probe_interval',
    min: 10,
    max: 3_600_000,
  },
  probeTimeoutMs: {
    default: 500,
    quick: 100,
    unit: 'ms',
    doc: 'Timeout of a direct probe, after which other members probe indirectly. Must be below the probe interval.',
    source: 'consul agent, gossip_lan.probe_timeout',
    min: 1,
    max: 3_600_000,
  },
  suspicionMult: {
    default: consulProfiles.lan.suspicionMultiplier,
    unit: 'times',
    doc: 'The suspicion timeout is about this multiple of the probe interval, and longer in large clusters.',
    source: 'consul agent, gossip_lan.suspicion_mult',
    min: 1,
    max: 100,
    integer: true,
  },
  retryIntervalMs: {
    default: 30_000,
    quick: 1000,
    unit: 'ms',
    doc: 'Interval between attempts to join.',
    source: 'consul agent, retry_interval',
    min: 100,
    max: 3_600_000,
  },
  reconnectTimeoutMs: {
    default: RECONNECT_TIMEOUT_MS,
    unit: 'ms',
    doc: 'Failed members are forgotten after this time. A longer partition never heals.',
    source: 'consul agent, reconnect_timeout',
    min: 1000,
    max: 365 * 86_400_000,
  },
  raftMultiplier: {
    default: 5,
    quick: 1,
    unit: 'times',
    doc: 'Servers wait this multiple of 1 s before electing a new leader. 1 is recommended for production.',
    source: 'consul agent, performance.raft_multiplier',
    min: 1,
    max: 10,
    integer: true,
  },
  stabilizationMs: {
    default: 10_000,
    unit: 'ms',
    doc: 'A server that joins, or rejoins after being removed, becomes a voter after this time.',
    source: 'consul agent, autopilot.server_stabilization_time',
    min: 100,
    max: 3_600_000,
  },
  encrypt: encryptSetting('consul agent -encrypt'),
  tls: {
    default: false,
    unit: 'flag',
    doc: 'RPC and Raft use TLS, with certificates that are made for the run.',
    source: 'consul agent, tls.internal_rpc',
  },
  acl: {
    default: false,
    unit: 'flag',
    doc: 'Requests are authorized by ACLs, with tokens that are made for the run.',
    source: 'consul agent, acl.enabled',
  },
  cleanupDeadServers: {
    default: true,
    unit: 'flag',
    doc: 'Autopilot removes a failed server from the voters, and the others mark it left.',
    source: 'consul agent, autopilot.cleanup_dead_servers',
  },
  leaveOnTerminate: {
    default: 'clients',
    unit: 'name',
    doc: 'The members that leave the cluster on SIGTERM. The others exit as if they had crashed.',
    source: 'consul agent, leave_on_terminate',
    values: ['clients', 'all', 'none'],
  },
  mixedRoles: {
    default: false,
    unit: 'flag',
    doc: 'Any member may be a server, as in an attached cluster. Otherwise the first members are.',
    source: 'hearsay',
    isFixed: true,
  },
};

export function consulProblem(settings: ConsulSettings, n: number): string | undefined {
  return settings.servers > n
    ? `a cluster of ${n} members cannot have ${settings.servers} servers`
    : probeTimeoutProblem(settings);
}

/** The reconnect interval of Consul's embedded Serf, which is not configurable. */
export const RECONNECT_MS = 30_000;

/** Accepted probability that no leader is elected within the bound. */
const MISS_PROBABILITY = 1e-9;

/**
 * Returns a bound on Raft leader election. A server requests votes after one to two timeouts, and retries after as
 * long. An election fails on a split vote; the first one also fails if the other servers still follow the old leader.
 */
function electionMs({ raftMultiplier }: ConsulSettings, { linkLatencyMs, schedulingMs }: Conditions): number {
  const timeoutMs = 1000 * raftMultiplier;
  const splitVoteProbability = Math.min(0.5, (2 * (linkLatencyMs + schedulingMs)) / timeoutMs);
  const elections = 1 + Math.ceil(Math.log(MISS_PROBABILITY) / Math.log(splitVoteProbability));
  return elections * 2 * timeoutMs;
}

const mayCutLinks = ({ effects }: Conditions): boolean =>
  mayDisconnect(effects.filter(({ process }) => process === undefined));

/** Returns a number or a duration in ms of the user's configuration, or undefined if it is missing or zero. */
const configured = ({ config }: Conditions, key: string): number | undefined =>
  Number(goDurationMs(configValue(config, key))) || undefined;

export function consulBounds(settings: ConsulSettings, conditions: Conditions): Bounds {
  const { probeIntervalMs, probeTimeoutMs, retryIntervalMs } = settings;
  const suspicionMultiplier = settings.suspicionMult ?? consulProfiles.lan.suspicionMultiplier;
  const memberlist = {
    ...consulProfiles.lan,
    probeIntervalMs,
    probeTimeoutMs,
    suspicionMultiplier,
    gossipIntervalMs: configured(conditions, 'gossip_lan.gossip_interval') ?? consulProfiles.lan.gossipIntervalMs,
    retransmitMultiplier:
      configured(conditions, 'gossip_lan.retransmit_mult') ?? consulProfiles.lan.retransmitMultiplier,
  };
  const bounds = memberlistBounds(memberlist, serfReconnectMs(retryIntervalMs, RECONNECT_MS), conditions);
  const serviceMs = electionMs(settings, conditions);
  // A partitioned client agent knows no servers until gossip has merged, and a restarted server has no vote at first.
  const mergeMs = mayCutLinks(conditions) ? (bounds.convergenceMs ?? 0) : 0;
  const backInServiceMs = serviceMs + settings.stabilizationMs + mergeMs;
  return { ...bounds, serviceMs, backInServiceMs };
}

/** Members that left are kept for Serf's default time, which Consul does not expose. */
export function consulRetentionMs(settings: ConsulSettings, entry: DepartedEntry, conditions: Conditions): number {
  const { reconnectTimeoutMs = RECONNECT_TIMEOUT_MS } = settings;
  // For a client agent it replaces both timeouts. The entry may be a client's or a server's.
  const advertisedMs = configured(conditions, 'advertise_reconnect_timeout') ?? 0;
  return Math.max(
    serfRetentionMs({ reconnectTimeoutMs }, entry, conditions),
    serfRetentionMs({ reconnectTimeoutMs: advertisedMs, tombstoneTimeoutMs: advertisedMs }, entry, conditions),
  );
}

const GOSSIP = "Consul's documentation: gossip protocol";
const CONSENSUS = "Consul's documentation: consensus protocol";

const mayBeServer = ({ servers, mixedRoles }: ConsulSettings, conditions: Conditions, place: number): boolean =>
  mixedRoles === true || rolePlace(conditions, place) < servers;

/** Client agents have no vote and no data, so removing them costs nothing. */
const withoutRemovedClients = (settings: ConsulSettings, conditions: Conditions): Conditions =>
  withoutRemovals(conditions, (_, place) => !mayBeServer(settings, conditions, place));

const serversAmong = (settings: ConsulSettings, conditions: Conditions, members: readonly string[]): number =>
  members.filter((name) => mayBeServer(settings, conditions, conditions.roster?.indexOf(name) ?? 0)).length;

/** Returns why there may be no leader after the heal, or undefined if there must be one. */
function whyLeaderlessAfterHeal(settings: ConsulSettings, conditions: Conditions): string | undefined {
  const { servers } = settings;
  const { stayDown = [], away: downSets = [] } = withoutRemovedClients(settings, conditions);
  const tolerated = (servers - 1) >> 1;
  const isServer = (index: number): boolean => mayBeServer(settings, conditions, index);
  const isMajorityDown = downSets.some((down) => down.filter(isServer).length > tolerated);
  return serversAmong(settings, conditions, stayDown) > tolerated && (isMajorityDown || mayCutLinks(conditions))
    ? `a majority of the ${servers} servers may stay down, which leaves no quorum`
    : undefined;
}

/** Returns why the servers may temporarily have no leader, or undefined if they keep a quorum. */
function whyQuorumMayBeLost(settings: ConsulSettings, planned: Conditions): string | undefined {
  const { servers } = settings;
  const conditions = withoutRemovedClients(settings, planned);
  const tolerated = (servers - 1) >> 1;
  const maxDown = maxUnavailable(conditions, (index) => mayBeServer(settings, conditions, index));
  // A server that restarts without its files cannot vote for a while.
  return Math.max(maxDown, serversAmong(settings, conditions, conditions.livesLost)) > tolerated
    ? `a majority of the ${servers} servers may be unavailable simultaneously, which leaves no quorum`
    : undefined;
}

/** Returns why servers that the user's configuration makes leave on SIGTERM may dissolve the quorum. */
function whyServersMayLeave(settings: ConsulSettings, conditions: Conditions): string | undefined {
  const { servers, leaveOnTerminate } = settings;
  const { absences = [], away: downSets = [] } = conditions;
  if (leaveOnTerminate !== 'all') return undefined;
  const terminated = new Set(absences.flatMap(({ places, isGraceful }) => (isGraceful ? places : [])));
  const leaves = (index: number): boolean => terminated.has(index) && mayBeServer(settings, conditions, index);
  return downSets.some((down) => down.filter(leaves).length > (servers - 1) >> 1)
    ? `configured: with leave_on_terminate, a majority of the ${servers} servers may leave simultaneously`
    : undefined;
}

/** Returns why the cluster may stay split or leaderless after the heal. */
const whyNoRecovery = (settings: ConsulSettings, conditions: Conditions): string | undefined =>
  whyLeaderlessAfterHeal(settings, conditions) ?? whyServersMayLeave(settings, conditions);

/** If a server was forgotten, any member may be left without a leader. */
function forgottenAgents(settings: ConsulSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const { reconnectTimeoutMs = RECONNECT_TIMEOUT_MS } = settings;
  return reapedMembers({ reconnectTimeoutMs, reconnectIntervalMs: RECONNECT_MS }, conditions, run).map((one) =>
    serversAmong(settings, conditions, one.members ?? []) > 0 ? { ...one, members: undefined } : one,
  );
}

/**
 * Exempts the writes that the user's limits rejected (`ErrRPCRateExceeded`, `ErrRetryElsewhere` and `ErrRetryLater`).
 */
function rateLimitedWrites(_: ConsulSettings, { config }: Conditions, run: RunEvidence): Exemption[] {
  const { mode } = (configValue(config, 'limits.request_limits') ?? {}) as { readonly mode?: unknown };
  const isLimited = mode === 'enforcing' || Number(configValue(config, 'limits.rpc_rate')) > 0;
  const rejected = isLimited ? run.writes().filter(({ error }) => error?.includes('rate limit exceeded')) : [];
  const why = 'configured: a rate limit rejected writes';
  return rejected.map(({ member, fromMs, untilMs }) => ({ why, members: [member], fromMs, untilMs }));
}

/**
 * A leader that has not heard from a majority for this multiple of `raftMultiplier` steps down (LeaderLeaseTimeout).
 */
const LEASE_MS = 500;

function whyReadsMayBeStale(
  { reads, raftMultiplier }: ConsulSettings,
  { effects, newRoles }: Conditions,
): string | undefined {
  if (reads === 'consistent') return undefined;
  if (reads === 'stale') return 'documented: any server serves stale reads, even one that lags';
  // If members reported their roles, only the actual elections are exempt.
  if (newRoles !== undefined) return undefined;
  const mayElect =
    effects.some((effect) => endsProcess(effect) || effect.operatorStep !== undefined) ||
    tcpStallMs(effects) >= LEASE_MS * raftMultiplier;
  return mayElect ? STALE_AT_ELECTION : undefined;
}

const readsDuringElections = ({ reads }: ConsulSettings, _: Conditions, run: RunEvidence): Exemption[] =>
  reads === 'default' ? leaderChanges(run) : [];

function whyWritesMayBeLost(settings: ConsulSettings, conditions: Conditions): string | undefined {
  const { servers } = settings;
  const lost = serversAmong(settings, conditions, conditions.livesLost);
  return lost > (servers - 1) >> 1
    ? `${lost} members may lose their state, but a majority of the ${servers} servers must keep it`
    : undefined;
}

const whyReadsMayMissWrites = (settings: ConsulSettings, conditions: Conditions): string | undefined =>
  whyReadsMayBeStale(settings, conditions) ?? whyWritesMayBeLost(settings, conditions);

const isolation = isolatedByKey<ConsulSettings>("Consul's documentation: gossip encryption");

const whyGossipIsPlain = ({ config }: Conditions): string | undefined =>
  ['incoming', 'outgoing'].every((direction) => configValue(config, `encrypt_verify_${direction}`) === false)
    ? 'configured: without encrypt_verify_incoming and encrypt_verify_outgoing, gossip is not encrypted'
    : undefined;

const convergence = guaranteed<ConsulSettings>('convergence', {
  statement:
    'After the heal, all members on both sides of a partition mark exactly the running members alive, and all ' +
    'servers know a leader.',
  source: `${GOSSIP}; Serf's documentation: internals/gossip (full state sync, recovery from partitions); ${CONSENSUS}`,
  beyond: whyNoRecovery,
  exemptions: forgottenAgents,
});

export const consulClaims: readonly Claim<ConsulSettings>[] = [
  convergence,
  refutationFrom(convergence, {
    statement:
      'A running member that was marked failed is marked alive again once it is reachable, unless it was forgotten.',
    source: `${GOSSIP}; agent configuration (reconnect_timeout)`,
    bound: 'convergenceMs',
    // Gossip needs no leader, but servers that leave together may not find the others again.
    beyond: whyServersMayLeave,
  }),
  {
    ...isolation,
    beyond: (settings, conditions) => isolation.beyond?.(settings, conditions) ?? whyGossipIsPlain(conditions),
  },
  guaranteed('detection', {
    statement: 'Every member marks a crashed member failed or left in bounded time.',
    source: `${GOSSIP}; memberlist's ProbeInterval, SuspicionMult and SuspicionMaxTimeoutMult`,
  }),
  guaranteed('ghosts', {
    statement: 'Failed members are gone from every view after reconnect_timeout, and left ones after 24 h.',
    source: "Consul's documentation: agent configuration (reconnect_timeout); Serf's TombstoneTimeout",
  }),
  guaranteed('accuracy', {
    statement: 'No running, connected member is marked failed, even with 10% packet loss.',
    source: `hearsay; ${GOSSIP} gives no loss rate`,
  }),
  guaranteed('service', {
    statement: 'Every running member accepts writes while a majority of servers is up.',
    source: `${CONSENSUS}; the timeouts of hashicorp/raft`,
    beyond: whyQuorumMayBeLost,
    exemptions: rateLimitedWrites,
  }),
  guaranteed('final-availability', {
    statement: 'After the heal, the servers have a leader, unless a majority of them stays down or loses its state.',
    source: CONSENSUS,
    beyond: (settings, conditions) => whyNoRecovery(settings, conditions) ?? whyWritesMayBeLost(settings, conditions),
    exemptions: forgottenAgents,
  }),
  guaranteed('lost-writes', {
    statement: 'No acknowledged write is lost while a majority of servers keeps its state.',
    source: `${CONSENSUS} (an entry is committed when a quorum of servers has stored it)`,
    beyond: whyWritesMayBeLost,
  }),
  guaranteed('stale-reads', {
    statement:
      'Consistent reads return the last acknowledged value or a later one, as do default reads while the leader ' +
      'is stable. Stale reads may return older values.',
    source: "Consul's documentation: HTTP API, consistency modes",
    beyond: whyReadsMayMissWrites,
    exemptions: readsDuringElections,
  }),
  guaranteed('linearizability', {
    statement: 'Every key is linearizable with consistent reads, and with default reads while the leader is stable.',
    source: "Consul's documentation: HTTP API, consistency modes",
    beyond: whyReadsMayMissWrites,
    exemptions: readsDuringElections,
  }),
  guaranteed('phantom-values', {
    statement: 'Every value that clients read was written to that key.',
    source: 'hearsay',
  }),
];
