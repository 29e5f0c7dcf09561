/** The settings of naive SWIM, and their conversion to equivalent settings of the real one. */
import type { SettingsSpec } from '../protocol.ts';
import { type SwimSettings, swimSettings } from '../swim/settings.ts';

/** The settings that all naive SWIM variants share. */
export interface ProbeSettings {
  readonly probeIntervalMs: number;
  readonly probeTimeoutMs: number;
  readonly indirectProbes: number;
  readonly piggybackEntries: number;
  readonly queueEntries: number;
}

export interface NaiveSwimSettings extends ProbeSettings {
  readonly suspectTimeoutMs: number;
}

const SOURCE = 'hearsay: the naive form of SWIM';

/** Settings for piggybacking updates on probes. */
export const queueSettings: SettingsSpec<Pick<ProbeSettings, 'piggybackEntries' | 'queueEntries'>> = {
  piggybackEntries: {
    default: 3,
    unit: 'entries',
    doc: 'Maximum updates per message.',
    source: SOURCE,
    min: 1,
    max: 20,
    integer: true,
  },
  queueEntries: {
    default: 100,
    unit: 'entries',
    doc: 'Maximum updates queued for gossip; the oldest are dropped first.',
    source: SOURCE,
    min: 1,
    max: 10_000,
    integer: true,
  },
};

export const settings: SettingsSpec<NaiveSwimSettings> = {
  probeIntervalMs: { ...swimSettings.probeIntervalMs, source: `${SOURCE}: 1 s` },
  probeTimeoutMs: swimSettings.probeTimeoutMs,
  indirectProbes: { ...swimSettings.indirectProbes, source: `${SOURCE}: 3` },
  suspectTimeoutMs: {
    default: 5000,
    quick: 1000,
    unit: 'ms',
    doc: 'Suspicion timeout, after which a suspect is marked dead.',
    source: `${SOURCE}: 5 s`,
    min: 10,
    max: 3_600_000,
  },
  ...queueSettings,
};

/**
 * Converts to settings of the real SWIM. Those that the naive version lacks keep their ratio to the probe interval in
 * the quick profile, where it is 200 ms.
 */
export function toRealSettings(naive: NaiveSwimSettings): SwimSettings {
  const { probeIntervalMs, probeTimeoutMs, indirectProbes, piggybackEntries } = naive;
  return {
    probeIntervalMs,
    probeTimeoutMs,
    indirectProbes,
    piggybackEntries,
    // The real timeout must not fall below the naive fixed one; it also grows with log n.
    suspicionMultiplier: Math.max(3, naive.suspectTimeoutMs / probeIntervalMs),
    retransmitMultiplier: 3,
    syncIntervalMs: 2.5 * probeIntervalMs,
    deadContactIntervalMs: 2.5 * probeIntervalMs,
    joinRetryMs: 1.5 * probeIntervalMs,
    signed: false,
    peerMessagesPerSecond: 0,
  };
}
