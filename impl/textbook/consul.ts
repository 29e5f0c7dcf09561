/**
 * Naive Consul membership, with known flaws for the checkers to find. Selectable like any protocol, but not for real
 * use.
 *
 * - A member that receives `alive` about itself at its current incarnation raises it, as if refuting. The new `alive`
 *   comes back in turn, so incarnations grow without bound and messages fill up with useless updates.
 * - There is no push-pull and no reconnect, so the sides of a healed partition stay apart.
 * - Probe targets are picked at random, so the time until a member is first probed is unbounded.
 */
import { consulBounds } from '../consul/bounds.ts';
import { consulClaims } from '../consul/claims.ts';
import { type ConsulGossipSettings, consulSettings } from '../consul/settings.ts';
import { DEAD, supersedes } from '../primitives/membership-order.ts';
import { probeTimeoutProblem } from '../primitives/probe-assumptions.ts';
import type { SettingsSpec } from '../protocol.ts';
import { claimsLike } from './claims-like.ts';
import { createNaiveSwim } from './naive-swim.ts';
import { scaleQuickProfile } from './pace.ts';
import { type ProbeSettings, queueSettings } from './swim-settings.ts';

interface NaiveConsulSettings extends ProbeSettings {
  readonly suspicionMultiplier: number;
}

const settings: SettingsSpec<NaiveConsulSettings> = {
  probeIntervalMs: consulSettings.probeIntervalMs,
  probeTimeoutMs: consulSettings.probeTimeoutMs,
  indirectProbes: consulSettings.indirectProbes,
  suspicionMultiplier: {
    ...consulSettings.suspicionMultiplier,
    doc: 'A suspicion lasts this times log10(n+1) probe intervals.',
    source: 'hearsay',
  },
  ...queueSettings,
};

function toRealSettings(naive: NaiveConsulSettings): ConsulGossipSettings {
  const { probeIntervalMs, probeTimeoutMs, indirectProbes, suspicionMultiplier, piggybackEntries } = naive;
  const real = scaleQuickProfile(consulSettings, 'probeIntervalMs', probeIntervalMs);
  return { ...real, probeTimeoutMs, indirectProbes, suspicionMultiplier, piggybackEntries, throttleReconnect: false };
}

/**
 * Returns the suspicion timeout. The logarithm is rounded to thousandths, so that floating-point error cannot change
 * it.
 */
function suspicionMs(naive: NaiveConsulSettings, memberCount: number): number {
  return (naive.suspicionMultiplier * Math.round(1000 * Math.log10(memberCount + 1)) * naive.probeIntervalMs) / 1000;
}

export const textbookConsul = createNaiveSwim({
  name: 'textbook/consul',
  summary: 'naive Consul membership: a member that receives its own alive message raises its incarnation, endlessly',
  source: 'hearsay: the naive form of Consul',
  settings,
  checkSettings: (naive) => probeTimeoutProblem(toRealSettings(naive)),
  claims: claimsLike(consulClaims, toRealSettings),
  bounds: (naive, conditions) => consulBounds(toRealSettings(naive), conditions),
  suspicionMs,
  rules: {
    shouldProbe: (status) => status < DEAD,
    overrides: supersedes,
    ackClearsSuspicion: false,
    raisesIncarnationOn: () => true,
    reportsRoundTrips: true,
  },
});
