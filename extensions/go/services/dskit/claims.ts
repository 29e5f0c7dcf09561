/** What dskit's ring guarantees, within which fault model, and by when. */
import { guaranteed } from '../../../../impl/primitives/common-claims.ts';
import { driftOutOfModelReason, stretchForDrift } from '../../../../impl/primitives/timer-drift.ts';
import type { Bounds, Claim, Conditions, DepartedEntry } from '../../../../impl/protocol.ts';
import { type DskitSettings, withDefaults } from './settings.ts';
import { NEVER_REJOIN, separating, splitMembers } from './splits.ts';

/**
 * Heartbeats are whole seconds, so a write waits for the next second if the entry was written in this one
 * (`noChangeDetectedRetrySleep`).
 */
const TIMESTAMP_MS = 1000;
/** A join tries the seeds one after another, and waits this long for each (`-memberlist.stream-timeout`). */
const STREAM_TIMEOUT_MS = 2000;
/** The longest wait between two attempts to join (`-memberlist.max-join-backoff`). */
const MAX_JOIN_BACKOFF_MS = 60_000;
/** The glue reads the ring four times a second. */
const POLL_MS = 250;
/** Gossip may miss a member with one heartbeat, and rarely with two in a row. */
const MIN_HEARTBEATS_PER_TIMEOUT = 4;

type OutOfModel = NonNullable<Claim<DskitSettings>['beyond']>;

/** A heartbeat is a time on its sender's wall clock, which each observer compares with its own. */
const toleratedClockErrorMs = ({ heartbeatTimeoutMs }: DskitSettings): number => heartbeatTimeoutMs / 4;

const whyClocksAreWrong: OutOfModel = (settings, conditions) =>
  conditions.wallErrorMs > toleratedClockErrorMs(settings)
    ? 'wall clocks differ by more than a quarter of the heartbeat timeout'
    : driftOutOfModelReason(conditions);

const whyHeartbeatsAreRare: OutOfModel = ({ heartbeatMs, heartbeatTimeoutMs }) =>
  heartbeatTimeoutMs < MIN_HEARTBEATS_PER_TIMEOUT * heartbeatMs
    ? `the heartbeat timeout is shorter than ${MIN_HEARTBEATS_PER_TIMEOUT} heartbeats`
    : undefined;

/** A leave is announced only to the members that the one who leaves is in touch with. */
const outOfTouch: NonNullable<Claim<DskitSettings>['exemptions']> = (settings, conditions, run) => {
  const { refutationMs = 0 } = dskitBounds(settings, conditions);
  return separating(run.faults()).map(({ fault, atMs, untilMs }) => ({
    why: `after ${fault}, a member may be out of touch when it leaves`,
    fromMs: atMs,
    untilMs: settings.rejoinMs === 0 ? undefined : untilMs + refutationMs,
  }));
};

export const dskitClaims: readonly Claim<DskitSettings>[] = [
  guaranteed('convergence', {
    statement:
      'After the heal, every ring has exactly the running members as ACTIVE and healthy, with tokens and at their addresses.',
    source: 'dskit ring.Desc.Merge, ring.Lifecycler and -memberlist.rejoin-interval',
    beyond: (settings, conditions) => whyHeartbeatsAreRare(settings, conditions) ?? driftOutOfModelReason(conditions),
    exemptions: splitMembers,
  }),
  guaranteed('detection', {
    statement: 'A member that stays down for longer than the heartbeat timeout is unhealthy in every ring.',
    source: 'dskit -ring.heartbeat-timeout, InstanceDesc.IsHeartbeatHealthy',
    beyond: whyClocksAreWrong,
  }),
  guaranteed('accuracy', {
    statement: 'No ring has a running, connected member as unhealthy, even with 10% packet loss.',
    source: 'hearsay, from dskit -ingester.heartbeat-period and -ring.heartbeat-timeout',
    beyond: (...args) => whyHeartbeatsAreRare(...args) ?? whyClocksAreWrong(...args),
    staysBeyond: true,
    exemptions: splitMembers,
  }),
  guaranteed('graceful-leave', {
    statement: 'A member that shuts down cleanly is removed from every ring, and does not become unhealthy.',
    source: 'dskit -ingester.unregister-on-shutdown',
    beyond(settings, conditions) {
      if (!withDefaults(settings).unregisterOnShutdown)
        return 'members stay in the ring (setting: unregisterOnShutdown)';
      // Gossip may miss a member, which must then learn of the leave before the heartbeat times out.
      if (settings.heartbeatTimeoutMs < 2 * settings.pushPullMs)
        return 'the heartbeat timeout is shorter than 2 full state exchanges';
      return whyHeartbeatsAreRare(settings, conditions);
    },
    exemptions: outOfTouch,
  }),
  guaranteed('ghosts', {
    statement: 'A member that has left the ring stays out of every ring. A crashed one stays listed.',
    source: 'dskit -ingester.unregister-on-shutdown and -memberlist.left-ingesters-timeout',
    beyond: ({ rejoinMs }, { effects }) =>
      rejoinMs === 0 && separating(effects).length > 0 ? NEVER_REJOIN : undefined,
  }),
  guaranteed('cluster-isolation', {
    statement: 'Clusters with different labels never merge.',
    source: 'dskit -memberlist.cluster-label',
    beyond: ({ label }) => (label ? undefined : 'they have no labels (setting: label)'),
  }),
];

export function dskitBounds(settings: DskitSettings, conditions: Conditions): Bounds {
  const { heartbeatMs, heartbeatTimeoutMs, observeMs, rejoinMs, pushPullMs, joinAfterMs, finalSleepMs } =
    withDefaults(settings);
  const { n, wallErrorMs, effects } = conditions;
  // The member's clock may be ahead at its last heartbeat, and the observer's behind later.
  const clocksMs = 2 * Math.min(wallErrorMs, toleratedClockErrorMs(settings));
  const detectionMs = heartbeatTimeoutMs + clocksMs + TIMESTAMP_MS + POLL_MS;
  const joinMs = n * STREAM_TIMEOUT_MS;
  // A join that is under way may fail, and the next succeeds. Then full state exchanges repair what gossip has missed.
  const mergeMs =
    rejoinMs + 2 * joinMs + (effects.some(({ disturbsSeeds }) => disturbsSeeds) ? MAX_JOIN_BACKOFF_MS : 0);
  const refutationMs = mergeMs + 3 * pushPullMs + heartbeatMs + clocksMs;
  const lifecycleMs = Math.max(joinAfterMs + observeMs, finalSleepMs) + 2 * TIMESTAMP_MS;
  const convergenceMs = lifecycleMs + Math.max(refutationMs, detectionMs);
  return stretchForDrift({ detectionMs, refutationMs, convergenceMs }, conditions);
}

/** A ring keeps the tombstone of a member that has left. It keeps any other entry until an operator removes it. */
export const dskitRetentionMs = ({ tombstoneMs }: DskitSettings, { hasLeft }: DepartedEntry): number =>
  hasLeft === true ? tombstoneMs : Number.POSITIVE_INFINITY;
