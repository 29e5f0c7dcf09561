/** Cassandra's settings, the sources of their defaults, and derived values. */
import { exponentialSilence } from '../primitives/phi-accrual.ts';
import type { SettingsSpec } from '../protocol.ts';

export type CassandraGossipSettings = {
  readonly gossipIntervalMs: number;
  readonly phiThreshold: number;
  readonly phiSamples: number;
  readonly phiFirstIntervalMs: number;
  readonly phiMaxIntervalMs: number;
  readonly localPauseMs: number;
  readonly quarantineMs: number;
  readonly leftExpiryMs: number;
  readonly shadowRoundMs: number;
  readonly loadIntervalMs: number;
};

/**
 * The quick profile runs five times faster than Cassandra's defaults. Conviction then takes 18.42 mean intervals of 0.2
 * to 0.4 s, or 3.7 to 7.4 s, well within a 15 s partition.
 */
export const cassandraSettings: SettingsSpec<CassandraGossipSettings> = {
  gossipIntervalMs: {
    default: 1000,
    quick: 200,
    unit: 'ms',
    doc: 'Interval between heartbeats and gossip rounds; also the minimum of the mean interval.',
    source: 'Cassandra 4.1 Gossiper.intervalInMillis',
    min: 10,
    max: 600_000,
  },
  phiThreshold: {
    default: 8,
    unit: 'phi',
    doc: 'A silent endpoint is convicted when phi, in powers of ten, is above this: after this × ln 10 mean intervals.',
    source: 'Cassandra 4.1 phi_convict_threshold',
    min: 2,
    max: 64,
  },
  phiSamples: {
    default: 1000,
    unit: 'entries',
    doc: "Sample size for the mean interval between an endpoint's updates.",
    source: 'Cassandra 4.1 FailureDetector.SAMPLE_SIZE',
    min: 1,
    max: 1000,
    integer: true,
  },
  phiFirstIntervalMs: {
    default: 2000,
    quick: 400,
    unit: 'ms',
    doc: 'Assumed first interval of an endpoint.',
    source: 'Cassandra 4.1 fd_initial_value_ms: 2 × gossip interval',
    min: 10,
    max: 600_000,
  },
  phiMaxIntervalMs: {
    default: 2000,
    quick: 400,
    unit: 'ms',
    doc: 'Longer intervals count as gaps and are not sampled.',
    source: 'Cassandra 4.1 fd_max_interval_ms',
    min: 10,
    max: 600_000,
  },
  localPauseMs: {
    default: 5000,
    quick: 1000,
    unit: 'ms',
    doc: 'A member that was paused for longer than this convicts no peer for the same time afterwards.',
    source: 'Cassandra 4.1 FailureDetector.MAX_LOCAL_PAUSE_IN_NANOS',
    min: 10,
    max: 600_000,
  },
  quarantineMs: {
    default: 60_000,
    quick: 2000,
    unit: 'ms',
    doc: 'Updates about an endpoint are ignored for this long after it was removed (it has left) or evicted.',
    source: 'Cassandra 4.1 Gossiper.QUARANTINE_DELAY',
    min: 10,
    max: 3_600_000,
  },
  leftExpiryMs: {
    default: 259_200_000,
    quick: 8000,
    unit: 'ms',
    doc: "Time after leaving, on the member's wall clock, at which its state expires.",
    source: 'Cassandra 4.1 Gossiper.aVeryLongTime: 3 days',
    min: 10,
    max: 31_536_000_000,
  },
  shadowRoundMs: {
    default: 30_000,
    quick: 1000,
    unit: 'ms',
    doc: "Maximum time that a booting member waits for its seeds' states before it starts to gossip.",
    source: 'Cassandra 4.1 StorageService.RING_DELAY_MILLIS',
    min: 10,
    max: 600_000,
  },
  loadIntervalMs: {
    default: 60_000,
    quick: 2000,
    unit: 'ms',
    doc: 'Refresh interval of the application state LOAD (here: messages handled so far).',
    source: 'Cassandra 4.1 LoadBroadcaster.BROADCAST_INTERVAL',
    min: 10,
    max: 3_600_000,
  },
};

/** Returns the range of silence after which an endpoint is convicted: 18.42 mean intervals for a phi threshold of 8. */
export function convictionRangeMs(settings: CassandraGossipSettings): { readonly min: number; readonly max: number } {
  const meanIntervals = exponentialSilence(settings.phiThreshold);
  const longest = Math.max(settings.gossipIntervalMs, settings.phiFirstIntervalMs, settings.phiMaxIntervalMs);
  return { min: meanIntervals * settings.gossipIntervalMs, max: meanIntervals * longest };
}

export function checkCassandraSettings(settings: CassandraGossipSettings): string | undefined {
  const { gossipIntervalMs, phiMaxIntervalMs, quarantineMs, leftExpiryMs } = settings;
  if (phiMaxIntervalMs < gossipIntervalMs) {
    return (
      `phiMaxIntervalMs (${phiMaxIntervalMs}) must not be below gossipIntervalMs (${gossipIntervalMs}), or no interval ` +
      'is ever sampled; twice the gossip interval is typical'
    );
  }
  if (leftExpiryMs < quarantineMs) {
    return `leftExpiryMs (${leftExpiryMs}) must not be below quarantineMs (${quarantineMs})`;
  }
  return undefined;
}
