/** Apache Cassandra's guarantees, their time bounds, and the settings that both depend on. */

import { refutationFrom } from '../../../../domain/model/claims/refutation-claim.ts';
import { convictionRangeMs, cassandraSettings as modelSettings } from '../../../../impl/cassandra/settings.ts';
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import {
  type Bounds,
  type Claim,
  type Conditions,
  type Exemption,
  type RunEvidence,
  type SettingsSpec,
  settingsOf,
} from '../../../../impl/protocol.ts';
import { activeIn, disruptive } from '../shared/disruptions.ts';
import { clockErrorMs, exemptWrites, mayBeReordered } from '../shared/exempt-writes.ts';
import { maxUnavailable } from '../shared/max-unavailable.ts';

export type CassandraSystemSettings = {
  readonly phiThreshold: number;
  readonly consistency: 'ONE' | 'QUORUM' | 'ALL';
  readonly uniqueClusterName?: boolean;
};

export const cassandraSettings: SettingsSpec<CassandraSystemSettings> = {
  phiThreshold: {
    default: 8,
    quick: 5,
    unit: 'phi',
    doc: 'A silent member is marked down when phi exceeds this: after 18 s for 8, after 12 s for 5.',
    source: 'cassandra.yaml, phi_convict_threshold',
    min: 5,
    max: 16,
  },
  uniqueClusterName: {
    default: true,
    unit: 'flag',
    doc: "A foreign member's cluster has another name.",
    source: 'cassandra.yaml, cluster_name',
  },
  consistency: {
    default: 'QUORUM',
    unit: 'name',
    doc: "Consistency level: how many of a row's three replicas must respond to a read or write.",
    source: "Cassandra's documentation: Dynamo, tunable consistency",
    values: ['ONE', 'QUORUM', 'ALL'],
  },
};

/** The replication factor. */
export const REPLICAS = 3;
/** The gossip interval. */
const ROUND_MS = 1000;
/** A member that was itself paused marks no other member down for this long (MAX_LOCAL_PAUSE). */
const LOCAL_PAUSE_MS = 5000;
/**
 * Gossip rounds allowed for partition recovery: the smaller side contacts the larger one each round, and the update
 * must then reach all members. The probability that it takes longer is below 1e-9.
 */
const MERGE_ROUNDS = 30;

export function cassandraBounds({ phiThreshold }: CassandraSystemSettings, conditions: Conditions): Bounds {
  const { schedulingMs, stayDown = [] } = conditions;
  const maxSilenceMs = convictionRangeMs({ ...settingsOf(modelSettings, 'default'), phiThreshold }).max;
  const detectionMs = Math.ceil(maxSilenceMs + LOCAL_PAUSE_MS + 2 * (ROUND_MS + schedulingMs));
  const mergeMs = MERGE_ROUNDS * (ROUND_MS + schedulingMs);
  return {
    detectionMs,
    convergenceMs: mergeMs + (stayDown.length > 0 ? detectionMs : 0),
    refutationMs: mergeMs,
    serviceMs: mergeMs,
  };
}

const GOSSIP = "Cassandra's documentation: Dynamo, gossip";

const CANNOT_REJOIN =
  'documented: a member that lost its data can return only as a replacement, started by an operator';

const whyCannotRejoin = ({ livesLost, stayDown = [] }: Conditions): string | undefined =>
  livesLost.length > stayDown.length ? CANNOT_REJOIN : undefined;

/** Exempts each member that is restarted without its data, from when it lost it. Its new process may never come up. */
function emptiedMembers({ livesLost, stayDown = [] }: Conditions, run: RunEvidence): Exemption[] {
  return livesLost.flatMap((name) => {
    const last = run.processes().findLast(({ member, life }) => member === name && life === 1);
    return stayDown.includes(name) ? [] : { why: CANNOT_REJOIN, members: [name], fromMs: last?.untilMs ?? 0 };
  });
}

/** The default of write_request_timeout. */
const WRITE_TIMEOUT_MS = 2000;
/** The part of that timeout that is left for the write itself. */
const WRITE_MS = 500;
/** The commit log is synced this often (commitlog_sync_period). */
export const COMMIT_LOG_SYNC_MS = 10_000;

function whyRequestsMayExpire({ effects, roster = [] }: Conditions): string | undefined {
  const [first = 0, second = 0] = roster.map((member) => clockErrorMs(effects, member)).sort((a, b) => b - a);
  return first + second > WRITE_TIMEOUT_MS - WRITE_MS
    ? "documented: a member drops requests that look expired by the sender's wall clock (internode_timeout)"
    : undefined;
}

function losableWrites(settings: CassandraSystemSettings, conditions: Conditions, run: RunEvidence): Exemption[] {
  const faults = run.faults();
  const { convergenceMs = Infinity } = cassandraBounds(settings, conditions);
  const clocks = whyRequestsMayExpire(conditions) ? faults.filter(({ wallErrorMs }) => wallErrorMs) : [];
  const dropping = settings.consistency === 'ONE' ? [...disruptive(faults), ...clocks] : [];
  return exemptWrites(run, (write, ofKey) => {
    if (mayBeReordered(faults, write, ofKey))
      return "documented: last write wins, by coordinators' clocks that were wrong by more than the time between the writes";
    return activeIn(dropping, write.fromMs - convergenceMs, write.untilMs + COMMIT_LOG_SYNC_MS).length > 0
      ? 'documented: at consistency ONE, a read may reach a replica that missed a write during a fault'
      : undefined;
  });
}

/** Returns why too few replicas of a row may be up to accept a write, or undefined if enough are. */
function whyTooFewReplicas({ consistency }: CassandraSystemSettings, conditions: Conditions): string | undefined {
  const maxDown = maxUnavailable(conditions);
  const replicas = Math.min(REPLICAS, conditions.n);
  const tolerated = { ONE: replicas - 1, QUORUM: (replicas - 1) >> 1, ALL: 0 }[consistency];
  return maxDown > tolerated
    ? `${maxDown} members may be unavailable simultaneously, which leaves too few replicas for ${consistency}`
    : undefined;
}

const convergence = guaranteed<CassandraSystemSettings>('convergence', {
  statement:
    'After the heal, all members mark exactly the running members up, and reads return the same rows on all of them.',
  source: GOSSIP,
  exemptions: (_, conditions, run) => emptiedMembers(conditions, run),
});

export const cassandraClaims: readonly Claim<CassandraSystemSettings>[] = [
  convergence,
  refutationFrom(convergence, {
    statement: 'A running member that was marked down is marked up again once it is reachable.',
    source: `${GOSSIP} (ring membership and failure detection)`,
  }),
  guaranteed('cluster-isolation', {
    statement: 'Clusters with different names never merge.',
    source: 'cassandra.yaml, cluster_name',
    beyond: ({ uniqueClusterName }) =>
      uniqueClusterName === false ? 'they have the same name (setting: uniqueClusterName)' : undefined,
  }),
  guaranteed('detection', {
    statement: 'Every member marks a crashed member down in bounded time.',
    source: `${GOSSIP} (ring membership and failure detection); phi_convict_threshold`,
  }),
  guaranteed('ghosts', {
    statement:
      'A member that left is gone from every view after 3 days. A crashed one stays listed until it is removed.',
    source: "Cassandra's Gossiper: doStatusCheck, aVeryLongTime",
  }),
  guaranteed('accuracy', {
    statement: 'No running, connected member is marked down, even with 10% packet loss.',
    source: `hearsay; ${GOSSIP} gives no loss rate`,
  }),
  guaranteed('service', {
    statement: 'Every running member accepts writes while enough replicas of each row are up.',
    source: "Cassandra's documentation: Dynamo, tunable consistency",
    beyond: (settings, conditions) =>
      whyRequestsMayExpire(conditions) ?? whyTooFewReplicas(settings, conditions) ?? whyCannotRejoin(conditions),
  }),
  guaranteed('lost-writes', {
    statement: 'Every row ends with the value of its last acknowledged write, or of a later one.',
    source: "Cassandra's documentation: Dynamo, data versioning and tunable consistency",
    beyond: (_, conditions) => whyCannotRejoin(conditions),
    exemptions: losableWrites,
  }),
  guaranteed('phantom-values', {
    statement: 'Every value that clients read was written to that row.',
    source: 'hearsay',
  }),
];
