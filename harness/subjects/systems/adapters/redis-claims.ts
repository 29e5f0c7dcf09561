/** Redis Cluster's guarantees, their time bounds, and the settings that both depend on. */
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import type { Bounds, Claim, Conditions, SettingsSpec } from '../../../../impl/protocol.ts';
import { initialMembers, mayStopUncleanly, rolePlace, withoutRemovals } from './deployments.ts';
import { isAnotherMemberAway } from './max-unavailable.ts';
import { redisDirectives } from './redis-directives.ts';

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
    isLater: true,
    source: 'hearsay',
    isFixed: true,
  },
  newAddressAtReturn: {
    default: false,
    unit: 'flag',
    doc: 'A member that restarts with its state gets a new IP address, as a container may.',
    isLater: true,
    source: 'hearsay',
  },
  autoJoin: {
    default: true,
    unit: 'flag',
    doc: 'hearsay makes a member that starts empty a replica. Otherwise it stays alone until the step meet.',
    isLater: true,
    source: 'hearsay, after redis-cli --cluster add-node --cluster-slave',
  },
  failoverOnShutdown: {
    default: false,
    unit: 'flag',
    doc: 'On SIGTERM, a master hands its slots to a replica. Needs Valkey 9.0 or later.',
    isLater: true,
    source: 'valkey.conf, shutdown-on-sigterm failover',
  },
};

export const MIN_MASTERS = 3;

type RedisTopology = Pick<RedisSettings, 'replicas' | 'spareMasters' | 'mixedRoles'>;

/**
 * Returns the number of masters with slots, which are the first members. The rest are assigned to them round-robin as replicas, except the
 * spare masters at the end.
 */
export function masterCount(n: number, { replicas, spareMasters }: Omit<RedisTopology, 'mixedRoles'>): number {
  const used = n - spareMasters;
  return Math.min(used, Math.max(MIN_MASTERS, Math.floor(used / (1 + replicas))));
}

/** Returns the maximum number of masters that may be unavailable at the same time. */
function maxMastersDown(settings: RedisTopology, conditions: Conditions): number {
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
  // A member pings each peer at least every half node timeout, and suspects it one timeout later. After another half timeout a majority of
  // masters have received each other's suspicions.
  const detectionMs = 2 * nodeTimeoutMs + 1000 + 2 * schedulingMs;
  // Documented: before it requests votes, a replica waits 500 ms, up to 500 ms more, and 1 s for each replica with newer data.
  const electionMs = 1000 + 1000 * Math.max(0, replicas - 1);
  // Each master votes once per epoch. If several masters crash together, their replicas may request votes in the same epoch, and only one
  // can win. The others retry after this time (cluster_legacy.c, auth_retry_time in clusterHandleSlaveFailover; in the specification: slave
  // election and promotion).
  const retryMs = 2 * Math.max(2 * nodeTimeoutMs, 2000);
  // After earlier faults (`isLater`), a replica whose election failed when a fault ended must also wait for the retry, even if its master
  // crashes meanwhile.
  const earlierElections = mayHaveElection(conditions) || conditions.isLater === true ? 1 : 0;
  const retries = Math.max(0, maxMastersDown(settings, conditions) - 1) + earlierElections;
  const failoverMs = detectionMs + electionMs + retries * (retryMs + electionMs) + 1000;
  // Documented: a restarted master with slots is marked alive again after two node timeouts. Failed links are retried after one.
  const convergenceMs = 4 * nodeTimeoutMs + 2000 + 2 * schedulingMs;
  // A master that needs replicas accepts writes only once they have synced, and have acknowledged, which they do once a second.
  const { minReplicas, syncDelayMs } = redisDirectives(conditions.config);
  const syncMs = minReplicas > 0 ? syncDelayMs + 2000 : 0;
  const service = { serviceMs: failoverMs + syncMs, backInServiceMs: Math.max(failoverMs, convergenceMs) + syncMs };
  return { detectionMs, failoverMs, convergenceMs, refutationMs: convergenceMs, ...service };
}

const SPECIFICATION = "Redis' documentation: cluster specification";

/** Faults that never cause a failover, at any intensity. */
const BENIGN_FAULTS = ['add', 'duplicate', 'reorder', 'clock-skew', 'clock-strobe'];

/** Whether the faults may have caused a false positive, and with it a replica election. */
const mayHaveElection = ({ kinds }: Conditions): boolean =>
  kinds.some((kind) => kind !== 'kill' && kind !== 'pause' && !BENIGN_FAULTS.includes(kind));

/** Whether the first members are still the masters when members go down, because no earlier fault can have caused a failover. */
function areMastersKnown({ mixedRoles }: RedisTopology, conditions: Conditions): boolean {
  const { isLater: followsFaults, away: downSets = [] } = conditions;
  return mixedRoles !== true && followsFaults !== true && downSets.length < 2 && !mayHaveElection(conditions);
}

/** Scaling adds replicas. Removing them again costs no shard anything, unless a failover may have promoted one. */
function withoutAddedReplicas(conditions: Conditions): Conditions {
  const isAdded = (place: number): boolean => rolePlace(conditions, place) >= initialMembers(conditions);
  const rest = withoutRemovals(conditions, (_, place) => isAdded(place));
  const mayBePromoted = rest.absences?.length !== 0 || conditions.isLater === true || mayHaveElection(conditions);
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
  const unavailable = mayHaveElection(conditions) ? n : Math.max(0, ...downSets.map((down) => down.length));
  const mayNeedFailover = mayHaveElection(conditions) || maxMastersDown(settings, conditions) > 0;
  return (
    whyIdentityIsLost(conditions) ??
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
  const conditions = withoutAddedReplicas(planned);
  const { stayDown = [], away: downSets = [] } = conditions;
  const reason = whyNoReplica(settings, conditions);
  return reason === undefined && stayDown.length > 0 && downSets.length > 1
    ? 'a member is permanently down, so the next one to crash may have the only copy of its keys'
    : reason;
}

const whyIdentityIsLost = ({ livesLost, stayDown = [] }: Conditions): string | undefined =>
  livesLost.length > stayDown.length
    ? 'members restart without state, and Redis treats them as new members'
    : undefined;

/** Returns why acknowledged writes may be lost, or undefined if none may be lost. */
function whyWritesMayBeLost({ appendOnly }: RedisSettings, conditions: Conditions): string | undefined {
  const { kinds, newRoles, away = [], isLater: followsFaults } = conditions;
  const { evictionPolicy, syncsEveryWrite, savesOnShutdown, shutdownWaitMs } = redisDirectives(conditions.config);
  if (evictionPolicy !== undefined) return `configured: maxmemory-policy ${evictionPolicy} may evict any key`;
  // On SIGTERM Redis waits for its replicas to catch up, and then saves.
  const isUnclean = mayStopUncleanly(conditions, shutdownWaitMs);
  if (kinds.includes('kill') && !isUnclean && !appendOnly && !savesOnShutdown)
    return 'configured: without save points or appendonly, a member that shuts down loses its data';
  const survivesCrash = appendOnly && syncsEveryWrite && conditions.livesLost.length === 0;
  const mayLoseData =
    (isUnclean && !survivesCrash) || (kinds.includes('kill') && whyIdentityIsLost(conditions) !== undefined);
  // Only a failover or such a restart loses writes; a pause or partition without a failover does not.
  if (!mayLoseData && newRoles?.includes('master') === false) return undefined;
  const isOnlyStop = away.flat().length === 1 && kinds.every((kind) => kind === 'kill' || BENIGN_FAULTS.includes(kind));
  // The replica that takes over from a master that shut down has all its writes.
  const hasHandedOver = !isUnclean && shutdownWaitMs > 0 && isOnlyStop && followsFaults !== true;
  if (!mayLoseData && hasHandedOver) return undefined;
  const disruptiveKinds = kinds.filter((kind) => !BENIGN_FAULTS.includes(kind));
  return disruptiveKinds.length === 0
    ? undefined
    : `documented: ${disruptiveKinds.join(' or ')} may cause a failover, which loses the latest writes, ` +
        'or a restart, which loses all data without persistence';
}

export const redisClaims: readonly Claim<RedisSettings>[] = [
  guaranteed('convergence', {
    statement: 'After the heal, all members mark exactly the running members alive.',
    source: `${SPECIFICATION} (failure detection, clearing of the FAIL flag)`,
  }),
  guaranteed('cluster-isolation', {
    statement: 'Clusters merge only through CLUSTER MEET, never because addresses change.',
    source: `${SPECIFICATION} (nodes handshake)`,
  }),
  guaranteed('detection', {
    statement: 'Every member marks a crashed member failed while a majority of masters is up.',
    source: `${SPECIFICATION} (failure detection)`,
    beyond: (settings, conditions) => whyIdentityIsLost(conditions) ?? whyNoMajority(settings, conditions),
  }),
  guaranteed('ghosts', {
    statement: 'A node that all others were told to forget is gone from every view. Any other stays listed.',
    source: "Redis' documentation: CLUSTER FORGET",
    beyond: (_, conditions) =>
      conditions.kinds.includes('operator') && isAnotherMemberAway(conditions)
        ? 'documented: a member that is down misses CLUSTER FORGET, and gossips the node back in'
        : undefined,
  }),
  guaranteed('failover', {
    statement: 'If a master crashes and has a running replica, the replica takes over its slots.',
    source: `${SPECIFICATION} (replica election and promotion)`,
    beyond: (settings, conditions) =>
      whyIdentityIsLost(conditions) ?? whyNoMaster(settings, conditions) ?? whyReplicaAbstains(settings, conditions),
  }),
  guaranteed('service', {
    statement:
      'Every running member accepts writes while a majority of masters is up and every failed master has a running replica.',
    source: `${SPECIFICATION} (availability)`,
    beyond: whyWritesMayFail,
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
    statement: 'Without a failover or crash, no acknowledged write is lost.',
    source: `${SPECIFICATION} (write safety)`,
    beyond: whyWritesMayBeLost,
  }),
  guaranteed('stale-reads', {
    statement: 'Without a failover or crash, reads return the last acknowledged value or a newer one.',
    source: `${SPECIFICATION} (write safety)`,
    beyond: whyWritesMayBeLost,
  }),
  guaranteed('phantom-values', {
    statement: 'Every value that clients read was written to that key.',
    source: 'hearsay',
  }),
];
