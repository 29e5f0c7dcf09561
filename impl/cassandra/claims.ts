/** The guarantees of this Cassandra model, and their fault model. */
import { guaranteed } from '../primitives/common-claims.ts';
import { driftExemptions, driftOutOfModelReason } from '../primitives/timer-drift.ts';
import { allButTwo } from '../primitives/tolerance.ts';
import type { Claim, Conditions, DepartedEntry, Tolerance } from '../protocol.ts';
import { MAX_GENERATION_AHEAD } from './liveness.ts';
import { type CassandraGossipSettings, convictionRangeMs } from './settings.ts';

function outOfModelReason(settings: CassandraGossipSettings, conditions: Conditions): string | undefined {
  return driftOutOfModelReason(conditions) ?? whyGossipFails(settings, conditions);
}

function whyGossipFails(settings: CassandraGossipSettings, conditions: Conditions): string | undefined {
  // SYN, ACK, ACK2 (three hops each) and an echo (two) must take less than a quarter of the shortest silence that
  // convicts.
  const exchangeMs = 11 * (conditions.linkLatencyMs + conditions.schedulingMs);
  const minSilenceMs = convictionRangeMs(settings).min;
  if (exchangeMs * 4 >= minSilenceMs) {
    return (
      `a healthy exchange may take ${exchangeMs} ms, and ${Math.round(minSilenceMs)} ms of silence convict: ` +
      'live members would be convicted repeatedly'
    );
  }
  // Worst case: one clock is ahead and another behind.
  if (2 * conditions.wallErrorMs >= MAX_GENERATION_AHEAD * 1000) {
    return 'wall clocks differ by a year, and generations that far ahead are rejected';
  }
  return undefined;
}

export const cassandraClaims: readonly Claim<CassandraGossipSettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal all correct members list the same members as alive, with the same application states, after any ' +
      'loss, partitions, crashes, restarts or convictions, on both sides of a partition. No member is Byzantine; ' +
      'a member that left and joined again has to wait for its quarantine.',
    source: 'Apache Cassandra 4.1 Gossiper; van Renesse et al. 1998 (gossip-style failure detection)',
    beyond: whyGossipFails,
    exemptions: (_settings, _conditions, run) => driftExemptions(run),
  }),
  guaranteed('detection', {
    statement:
      'A crashed member is convicted, or replaced by a later life, at every correct connected member ' +
      'once phi is above its threshold: after 18.42 mean intervals for 8, and the mean is bounded.',
    source: 'Hayashibara et al. 2004; Apache Cassandra 4.1 FailureDetector',
    beyond: outOfModelReason,
  }),
  guaranteed('reinstatement', {
    statement:
      'A live reachable member that was convicted is listed again in bounded time, without a refutation, and none ' +
      "is missing at the end. A member's view of a peer never reverts to an earlier life or generation, " +
      'nor from having left, until the member restarts and relearns everything.',
    source: 'Apache Cassandra 4.1 Gossiper.applyStateLocally, markAlive, handleMajorStateChange',
    beyond: whyGossipFails,
    exemptions: (_settings, _conditions, run) => driftExemptions(run),
  }),
];

export const cassandraGhosts: Claim<CassandraGossipSettings> = guaranteed('ghosts', {
  statement: 'A member that left is gone from every view after leftExpiryMs. A crashed one stays listed.',
  source: 'Apache Cassandra 4.1 Gossiper.doStatusCheck',
  beyond: outOfModelReason,
});

export function cassandraRetentionMs(
  { leftExpiryMs }: CassandraGossipSettings,
  { status }: DepartedEntry,
  { wallErrorMs }: Conditions,
): number {
  // The member that leaves sets the expiry by its wall clock, and the others compare it with theirs.
  return status === 'left' ? leftExpiryMs + 2 * wallErrorMs : Number.POSITIVE_INFINITY;
}

export const cassandraTolerates: readonly Tolerance<CassandraGossipSettings>[] = [
  {
    behaviours: ['corrupt', 'flood'],
    byzantineMembers: allButTwo,
    properties: ['detection', 'reinstatement'],
    statement:
      'all but two may tamper with the states of others or flood: only heartbeats decide which members are alive',
  },
  {
    behaviours: ['flood'],
    byzantineMembers: allButTwo,
    properties: ['convergence'],
    statement: 'views converge although all but two flood: an old version never overrides a newer one',
  },
];
