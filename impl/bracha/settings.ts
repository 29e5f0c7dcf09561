import { guaranteed } from '../primitives/common-claims.ts';
import type { Bounds, Claim, Conditions, SettingsSpec, Tolerance } from '../protocol.ts';

export interface BrachaSettings {
  readonly f: number;
  readonly resendMs: number;
  readonly resendMaxMs: number;
  readonly ackDelayMs: number;
}

export const brachaSettings: SettingsSpec<BrachaSettings> = {
  f: {
    default: -1,
    unit: 'members',
    doc: 'faulty members tolerated; -1: the maximum for n, floor((n - 1) / 3)',
    source: 'Bracha 1987, section 3',
    min: -1,
    max: 1000,
    integer: true,
  },
  resendMs: {
    default: 500,
    quick: 200,
    unit: 'ms',
    doc: 'initial retransmission interval for an unacknowledged vote; doubles each time',
    source: 'hearsay',
    min: 1,
    max: 60_000,
  },
  resendMaxMs: {
    default: 4000,
    quick: 1000,
    unit: 'ms',
    doc: 'maximum retransmission interval for a vote to an unresponsive peer',
    source: 'hearsay',
    min: 1,
    max: 600_000,
  },
  ackDelayMs: {
    default: 50,
    unit: 'ms',
    doc: 'how long an acknowledgement waits to be piggybacked on a vote',
    source: 'hearsay',
    min: 0,
    max: 10_000,
  },
};

/** Returns how many of n members may be faulty. */
export function faultsTolerated(settings: BrachaSettings, n: number): number {
  return settings.f >= 0 ? settings.f : Math.floor((n - 1) / 3);
}

export function checkBrachaSettings(settings: BrachaSettings, n: number): string | undefined {
  const f = faultsTolerated(settings, n);
  if (n <= 3 * f)
    return `f = ${f} needs more than ${3 * f} members and there are ${n}: set f to ${Math.floor((n - 1) / 3)}`;
  if (settings.resendMaxMs < settings.resendMs)
    return `resendMaxMs (${settings.resendMaxMs}) is below resendMs (${settings.resendMs}): raise it`;
  if (settings.resendMs <= settings.ackDelayMs)
    return `resendMs (${settings.resendMs}) must exceed ackDelayMs (${settings.ackDelayMs}), or every vote is sent twice`;
  return undefined;
}

function outOfModelReason(settings: BrachaSettings, conditions: Conditions): string | undefined {
  const faulty = new Set([...conditions.byzantine, ...conditions.livesLost]);
  const f = faultsTolerated(settings, conditions.n);
  if (conditions.n <= 3 * f) return `n = ${conditions.n} is not above 3f = ${3 * f}`;
  if (faulty.size <= f) return undefined;
  return `${faulty.size} of ${conditions.n} members are Byzantine or permanently lose their state; f = ${f}`;
}

export const brachaClaims: readonly Claim<BrachaSettings>[] = [
  guaranteed('broadcast-safety', {
    statement:
      'validity, no duplication, integrity, consistency and totality under any network, clock or timing fault, while ' +
      'at most f members are Byzantine or lose their state (killed permanently, restarted without state, left); restarts with state do not count',
    source: 'Bracha 1987; Cachin, Guerraoui, Rodrigues 2011, section 3.10',
    beyond: outOfModelReason,
    // Without a Byzantine member each broadcast has one value, however many members forget their votes.
    staysSafe: ({ byzantine }) => byzantine.length === 0,
  }),
];

export const brachaTolerates: readonly Tolerance<BrachaSettings>[] = [
  {
    behaviours: 'all',
    byzantineMembers: faultsTolerated,
    properties: ['broadcast-safety'],
    statement: 'f of n > 3f members may behave arbitrarily; members that lose their state count towards the same f',
  },
];

/**
 * Delivery takes three steps from SEND, and a vote waits at most resendMaxMs for its next transmission. Each step is
 * allowed two such waits, so the bound still holds if a full socket buffer drops a datagram.
 */
export function brachaBounds(settings: BrachaSettings, conditions: Conditions): Bounds {
  const stepMs = 2 * settings.resendMaxMs + conditions.linkLatencyMs + conditions.schedulingMs;
  return { deliveryMs: 3 * stepMs };
}
