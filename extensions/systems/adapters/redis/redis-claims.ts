/** Redis Cluster's guarantees, their time bounds, and the settings that both depend on. */

import { refutationFrom } from '../../../../domain/model/claims/refutation-claim.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import type { Bounds, Claim, Conditions, Exemption, RunEvidence, SettingsSpec } from '../../../../impl/protocol.ts';
import { initialMembers, rolePlace, statelessRestarts, withoutRemovals } from '../shared/deployments.ts';
import { disruptive, tcpStallMs, undisturbedAt } from '../shared/disruptions.ts';
import { isAnotherMemberAway } from '../shared/max-unavailable.ts';
import { redisDirectives } from './redis-directives.ts';
import { losableWrites } from './redis-durability.ts';
import { keepsSlots } from './redis-failovers.ts';

export type RedisSettings = {
  readonly nodeTimeoutMs: number;
  readonly replicas: number;
  readonly spareMasters: number;
  readonly appendOnly: boolean;
  readonly mixedRoles?: boolean;
  readonly newAddressAtReturn?: boolean;
  readonly autoJoin?: boolean;
  readonly failoverOnShutdown?: boolean;
};

export const redisSettings: SettingsSpec<RedisSettings> = {
  nodeTimeoutMs: {
    default: 15_000,
    quick: 2000,
    unit: 'ms',
    doc: 'A member that has not responded for this long is suspected. Most other timeouts derive from it.',
    source: 'redis.conf, cluster-node-timeout',
    min: 100,
    max: 3_600_000,
  },
  replicas: {
    default: 1,
    unit: 'members',
    doc: 'Replicas per master. There are always at least three masters, so a small cluster has fewer replicas.',
    source: "Redis' documentation: scale with Redis Cluster (six nodes, three masters and three replicas)",
    min: 0,
    max: 10,
    integer: true,
    isFixed: true,
  },
  spareMasters: {
    default: 0,
    unit: 'members',
    doc: "Number of masters without slots, like newly added members. They are the plan's last members.",
    source: "Redis' documentation: redis-cli --cluster add-node",
    min: 0,
    max: 10,
    integer: true,
    isFixed: true,
  },
  appendOnly: {
    default: false,
    unit: 'flag',
    doc: 'Members persist every write. Otherwise a restarted member has only its last snapshot.',
    source: 'redis.conf, appendonly',
  },
  mixedRoles: {
    default: false,
    unit: 'flag',
    doc: 'Any member may be a master, as in an attached cluster. Otherwise the first members are.',
    source: 'hearsay',
    isFixed: true,
  },
  newAddressAtReturn: {
    default: false,
    unit: 'flag',
    doc: 'A member that restarts with its state gets a new IP address, as a container may.',
    source: 'hearsay',
  },
  autoJoin: {
    default: true,
    unit: 'flag',
    doc: 'hearsay makes a member that starts empty a replica. Otherwise it stays alone until the step meet.',
    source: 'hearsay, after redis-cli --cluster add-node --cluster-slave',
  },
  failoverOnShutdown: {
    default: false,
    unit: 'flag',
    doc: 'On SIGTERM, a master hands its slots to a replica. Needs Valkey 9.0 or later.',
    source: 'valkey.conf, shutdown-on-sigterm failover',
  },
};

export const MIN_MASTERS = 3;

type RedisTopology = Pick<RedisSettings, 'replicas' | 'spareMasters'>;

/**
 * Returns the number of masters with slots, which are the first members. The rest are assigned to them round-robin as
 * replicas, except the spare masters at the end.
 */
export function masterCount(n: number, { replicas, spareMasters }: RedisTopology): number {
  const used = n - spareMasters;
  return Math.min(used, Math.max(MIN_MASTERS, Math.floor(used / (1 + replicas))));
}

/** Returns the maximum number of masters that may be unavailable at the same time. */
function maxMastersDown(settings: RedisSettings, conditions: Conditions): number {
  const masters = masterCount(initialMembers(conditions), settings);
  const { absences = [] } = conditions;
  const wasReplica = (member: number): boolean => {
    const memberAbsences = absences.filter(({ places: indexes }) => indexes.includes(member));
    return memberAbsences.length > 0 && memberAbsences.every(({ role }) => role === 'replica');
  };
  const isMaster = (member: number): boolean =>
    !wasReplica(member) && (rolePlace(conditions, member) < masters || !areMastersKnown(settings, conditions));
  // If any member may be a master, the count can exceed the number of masters, so cap it.
  return Math.max(0, ...(conditions.away ?? []).map((down) => Math.min(masters, down.filter(isMaster).length)));
}

export function redisBounds(settings: RedisSettings, conditions: Conditions): Bounds {
  const { nodeTimeoutMs, replicas } = settings;
  const { schedulingMs } = conditions;
  // A member pings each peer at least every half node timeout, and suspects it one timeout later. After another half
  // timeout a majority of masters have received each other's suspicions.
  const detectionMs = 2 * nodeTimeoutMs + 1000 + 2 * schedulingMs;
  // Documented: before it requests votes, a replica waits 500 ms, up to 500 ms more, and 1 s for each replica with
  // newer data.
  const electionMs = 1000 + 1000 * Math.max(0, replicas - 1);
  // Each master votes once per epoch. If several masters crash together, their replicas may request votes in the same
  // epoch, and only one can win. The others retry after this time (cluster_legacy.c, auth_retry_time in
  // clusterHandleSlaveFailover; in the specification: slave election and promotion).
  const retryMs = 2 * Math.max(2 * nodeTimeoutMs, 2000);
  // After earlier faults (`isLater`), a replica whose election failed when a fault ended must also wait for the retry,
  // even if its master crashes meanwhile.
  const earlierElections = mayHaveElection(settings, conditions) || conditions.isLater === true ? 1 : 0;
  const retries = Math.max(0, maxMastersDown(settings, conditions) - 1) + earlierElections;
  const failoverMs = detectionMs + electionMs + retries * (retryMs + electionMs) + 1000;
  // Documented: a restarted master with slots is marked alive again after two node timeouts. Failed links are retried
  // after one.
  const convergenceMs = 4 * nodeTimeoutMs + 2000 + 2 * schedulingMs;
  // A master that needs replicas accepts writes only once they have synced, and have acknowledged, which they do once a
  // second.
  const { minReplicas, syncDelayMs } = redisDirectives(conditions.config);
  const syncMs = minReplicas > 0 ? syncDelayMs + 2000 : 0;
  const service = { serviceMs: failoverMs + syncMs, backInServiceMs: Math.max(failoverMs, convergenceMs) + syncMs };
  // A message is sent once on each link. A link that stays silent for the node timeout is closed, and its queue is
  // dropped.
  const delivery = conditions.load.has('broadcast') && { deliveryMs: nodeTimeoutMs + schedulingMs };
  return { detectionMs, failoverMs, convergenceMs, refutationMs: convergenceMs, ...service, ...delivery };
}

const SPECIFICATION = "Redis' documentation: cluster specification";

/**
 * Whether faults other than crashes and pauses may have started an election: by a false positive, a leave or an
 * operator.
 */
const mayHaveElection = ({ nodeTimeoutMs }: RedisSettings, { effects }: Conditions): boolean =>
  effects.some(({ process, operatorStep }) => process === 'leave' || operatorStep !== undefined) ||
  tcpStallMs(effects.filter(({ process }) => process === undefined)) >= nodeTimeoutMs;

/**
 * Whether the first members are still the masters when members go down, because no earlier fault can have caused a
 * failover.
 */
function areMastersKnown(settings: RedisSettings, conditions: Conditions): boolean {
  const { isLater: followsFaults, away: downSets = [] } = conditions;
  return (
    settings.mixedRoles !== true &&
    followsFaults !== true &&
    downSets.length < 2 &&
    !mayHaveElection(settings, conditions)
  );
}

/** Scaling adds replicas. Removing them again costs no shard anything, unless a failover may have promoted one. */
function withoutAddedReplicas(settings: RedisSettings, conditions: Conditions): Conditions {
  const isAdded = (place: number): boolean => rolePlace(conditions, place) >= initialMembers(conditions);
  const rest = withoutRemovals(conditions, (_, place) => isAdded(place));
  const mayBePromoted =
    rest.absences?.length !== 0 || conditions.isLater === true || mayHaveElection(settings, conditions);
  return mayBePromoted ? conditions : rest;
}

/** Returns why there may be no majority of masters to agree on a failure, or undefined if there always is one. */
function whyNoMajority(settings: RedisSettings, conditions: Conditions): string | undefined {
  const masters = masterCount(initialMembers(conditions), settings);
  const maxDown = maxMastersDown(settings, conditions);
  const tolerated = Math.ceil(masters / 2) - 1;
  return maxDown > tolerated
    ? `${maxDown} of ${masters} masters are unavailable simultaneously, and a majority must agree`
    : undefined;
}

/** Returns why a master may have no replica that can take over, or undefined if each has one. */
function whyNoReplica(settings: RedisSettings, conditions: Conditions): string | undefined {
  const { away: downSets = [] } = conditions;
  const n = initialMembers(conditions);
  const masters = masterCount(n, settings);
  const indexes = Array.from({ length: n - settings.spareMasters }, (_, index) => index);
  const areKnown = areMastersKnown(settings, conditions);
  const isShardDown = downSets.some((down) =>
    down.some((member) => {
      // Replica i follows master i % masters.
      const shard = indexes.filter((other) => other % masters === member % masters);
      return areKnown ? shard.every((other) => down.includes(other)) : down.length >= shard.length;
    }),
  );
  return isShardDown
    ? 'a master and all its replicas may be unavailable simultaneously'
    : whyNoMajority(settings, conditions);
}

/** Returns why the user's configuration may keep a running replica from taking over. */
function whyReplicaAbstains(settings: RedisSettings, conditions: Conditions): string | undefined {
  const { failsOver, validityFactor, replicaPingMs } = redisDirectives(conditions.config);
  if (!failsOver) return 'configured: cluster-replica-no-failover';
  // A replica gives up once its master has been silent for longer than this (clusterHandleSlaveFailover).
  const validMs = (validityFactor + 1) * settings.nodeTimeoutMs + replicaPingMs;
  const { validityFactor: defaultFactor, replicaPingMs: defaultPingMs } = redisDirectives();
  const isShortened = validityFactor > 0 && (validityFactor < defaultFactor || replicaPingMs < defaultPingMs);
  return isShortened && validMs < (redisBounds(settings, conditions).failoverMs ?? 0)
    ? `configured: with cluster-replica-validity-factor ${validityFactor}, a replica may be too stale before it is elected`
    : undefined;
}

/** Returns why a master may reject writes for lack of replicas, while `unavailable` members are down or unreachable. */
function whyTooFewReplicas(settings: RedisSettings, conditions: Conditions, unavailable: number): string | undefined {
  const { minReplicas } = redisDirectives(conditions.config);
  const n = initialMembers(conditions);
  const replicas = Math.floor((n - settings.spareMasters) / masterCount(n, settings)) - 1;
  return minReplicas > Math.max(0, replicas - unavailable)
    ? `configured: with min-replicas-to-write ${minReplicas}, a master that has fewer replicas rejects writes`
    : undefined;
}

/** Returns why writes may fail for longer than a failover takes. */
function whyWritesMayFail(settings: RedisSettings, conditions: Conditions): string | undefined {
  const { n, away: downSets = [] } = conditions;
  const unavailable = mayHaveElection(settings, conditions) ? n : Math.max(0, ...downSets.map((down) => down.length));
  const mayNeedFailover = mayHaveElection(settings, conditions) || maxMastersDown(settings, conditions) > 0;
  return (
    whyNoMaster(settings, conditions) ??
    (mayNeedFailover ? whyReplicaAbstains(settings, conditions) : undefined) ??
    whyTooFewReplicas(settings, conditions, unavailable)
  );
}

/** Returns why the cluster may be unable to serve even after the heal. */
function whyNoRecovery(settings: RedisSettings, conditions: Conditions): string | undefined {
  const { livesLost, stayDown = [] } = conditions;
  const whyShardIsLost =
    livesLost.length === 0
      ? undefined
      : (whyNoMaster(settings, conditions) ?? whyReplicaAbstains(settings, conditions));
  return whyShardIsLost ?? whyTooFewReplicas(settings, conditions, stayDown.length);
}

/** Returns why slots may permanently have no master, or undefined if they always get one. */
function whyNoMaster(settings: RedisSettings, planned: Conditions): string | undefined {
  const conditions = withoutAddedReplicas(settings, planned);
  const { stayDown = [], away: downSets = [] } = conditions;
  const reason = whyNoReplica(settings, conditions);
  return reason === undefined && stayDown.length > 0 && downSets.length > 1
    ? 'a member is permanently down, so the next one to crash may have the only copy of its keys'
    : reason;
}

/** Returns how long after a fault the replicas are in sync again. */
const resyncMs = (settings: RedisSettings, conditions: Conditions): number =>
  (redisBounds(settings, conditions).backInServiceMs ?? 0) + redisDirectives(conditions.config).syncDelayMs;

/**
 * A member that restarts without state is a new node, and is exempt until it has joined. Its old entry loses its
 * address and is never marked failed, so slots that it still had get no other master, and have no vote.
 */
function newNodes(settings: RedisSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  return statelessRestarts(run.processes()).map(({ member, fromMs }) => {
    if (keepsSlots(run, member, fromMs))
      return { why: `the master ${member} restarted without state before a failover, as a new node`, fromMs };
    const joinedMs = undisturbedAt(disruptive(run.faults()), fromMs, resyncMs(settings, conditions));
    const untilMs = settings.autoJoin === false ? undefined : joinedMs;
    return { why: 'a member that restarted without state is a new node to Redis', members: [member], fromMs, untilMs };
  });
}

/**
 * Adds to `newNodes` the later crashes and pauses of masters that no replica replaced: a new node may replicate any
 * master, or none.
 */
function newReplicas(settings: RedisSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const exempt = newNodes(settings, conditions, run);
  const sinceMs = Math.min(...exempt.map(({ fromMs }) => fromMs));
  const orphaned = run.faults().flatMap(({ process, targets, atMs, untilMs }) => {
    const master = targets.find((member) => process && untilMs > sinceMs && keepsSlots(run, member, untilMs));
    const why = `the replica of ${master} may have been one that restarted without state`;
    return master === undefined ? [] : { why, fromMs: Math.max(atMs, sinceMs), untilMs };
  });
  return [...exempt, ...orphaned];
}

function unsafeWrites(settings: RedisSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const { appendOnly, mixedRoles: isAttached = false } = settings;
  return losableWrites({ appendOnly, isAttached, resyncMs: resyncMs(settings, conditions) }, conditions, run);
}

const convergence = guaranteed<RedisSettings>('convergence', {
  statement: 'After the heal, all members mark exactly the running members alive.',
  source: `${SPECIFICATION} (failure detection, clearing of the FAIL flag)`,
});

export const redisClaims: readonly Claim<RedisSettings>[] = [
  convergence,
  refutationFrom(convergence, {
    statement: 'The flags PFAIL and FAIL of a running member are cleared once it is reachable.',
    source: `${SPECIFICATION} (failure detection, clearing of the FAIL flag)`,
  }),
  guaranteed('cluster-isolation', {
    statement: 'Clusters merge only through CLUSTER MEET, never because addresses change.',
    source: `${SPECIFICATION} (nodes handshake)`,
  }),
  guaranteed('detection', {
    statement: 'Every member marks a crashed member failed while a majority of masters is up.',
    source: `${SPECIFICATION} (failure detection)`,
    beyond: whyNoMajority,
    exemptions: newNodes,
  }),
  guaranteed('ghosts', {
    statement: 'A node that all others were told to forget is gone from every view. Any other stays listed.',
    source: "Redis' documentation: CLUSTER FORGET",
    beyond: (_, conditions) =>
      conditions.effects.some(({ operatorStep }) => operatorStep === 'forget') && isAnotherMemberAway(conditions)
        ? 'documented: a member that is down misses CLUSTER FORGET, and gossips the node back in'
        : undefined,
  }),
  guaranteed('failover', {
    statement: 'If a master crashes and has a running replica, the replica takes over its slots.',
    source: `${SPECIFICATION} (replica election and promotion)`,
    beyond: (settings, conditions) => whyNoMaster(settings, conditions) ?? whyReplicaAbstains(settings, conditions),
    exemptions: newReplicas,
  }),
  guaranteed('service', {
    statement:
      'Every running member accepts writes while a majority of masters is up and every failed master has a running replica.',
    source: `${SPECIFICATION} (availability)`,
    beyond: whyWritesMayFail,
    exemptions: newReplicas,
  }),
  guaranteed('final-availability', {
    statement: 'After the heal, all slots are served, unless a shard or a majority of masters is permanently lost.',
    source: `${SPECIFICATION} (availability)`,
    beyond: whyNoRecovery,
  }),
  guaranteed('needless-failover', {
    statement: 'No replica takes over from a running master that a majority of the masters with slots can reach.',
    source: `${SPECIFICATION} (failure detection: a majority of masters has to agree)`,
  }),
  guaranteed('accuracy', {
    statement: 'No running, connected member is marked failed, even with 10% packet loss.',
    source: `hearsay; ${SPECIFICATION} gives no loss rate`,
  }),
  guaranteed('lost-writes', {
    statement: 'No acknowledged write is lost, except around a failover, or if its master restarts without it.',
    source: `${SPECIFICATION} (write safety)`,
    exemptions: unsafeWrites,
  }),
  guaranteed('stale-reads', {
    statement: 'Except for such losses and during a failover, reads return the last acknowledged value or a newer one.',
    source: `${SPECIFICATION} (write safety)`,
    exemptions: unsafeWrites,
  }),
  guaranteed('phantom-values', {
    statement: 'Every value that clients read was written to that key.',
    source: 'hearsay',
  }),
];
