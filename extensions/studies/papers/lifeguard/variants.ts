/** The five configurations that the Lifeguard paper compares, as `consul` settings, with their published results. */
import { consulProfiles } from '../../../../impl/consul/profiles.ts';
import type { ConsulGossipSettings } from '../../../../impl/consul/settings.ts';

/** From table IV and its neighbouring tables. All values except the detection time are relative to SWIM's. */
export interface PublishedResults {
  readonly falsePositives: number;
  readonly falseAtHealthy: number;
  readonly medianDetectionS: number;
  readonly messages: number;
  readonly bytes: number;
}

export interface LifeguardVariant {
  readonly name: string;
  readonly settings: ConsulGossipSettings;
  readonly published: PublishedResults;
}

/**
 * memberlist's LAN configuration with the paper's parameters: α = 5, β = 6 with dynamic suspicion timeouts (otherwise β
 * = 1, the minimum timeout), K = 3, and a local health score from 0 to 8 that also scales the probe timeout.
 */
const BASE: ConsulGossipSettings = {
  ...consulProfiles.lan,
  suspicionMultiplier: 5,
  suspicionMaxMultiplier: 6,
  confirmations: 3,
  awarenessMax: 9,
  scaleProbeTimeout: true,
  nackShare: 0.8,
};

type Switches = Pick<ConsulGossipSettings, 'lhaProbe' | 'lhaSuspicion' | 'buddy'>;
type PublishedRow = readonly [fp: number, fpHealthy: number, medianS: number, messages: number, bytes: number];

const OFF: Switches = { lhaProbe: false, lhaSuspicion: false, buddy: false };
const ON: Switches = { lhaProbe: true, lhaSuspicion: true, buddy: true };

function variant(name: string, switches: Switches, row: PublishedRow): LifeguardVariant {
  const [falsePositives, falseAtHealthy, medianDetectionS, messages, bytes] = row;
  const published = { falsePositives, falseAtHealthy, medianDetectionS, messages, bytes };
  return { name, settings: { ...BASE, ...switches }, published };
}

export const SWIM: LifeguardVariant = variant('SWIM', OFF, [1, 1, 12.44, 1, 1]);
export const LIFEGUARD: LifeguardVariant = variant('Lifeguard', ON, [0.0153, 0.0189, 12.45, 1.1059, 0.9797]);

/** SWIM comes first, as the baseline for the others. */
export const VARIANTS: readonly LifeguardVariant[] = [
  SWIM,
  variant('LHA-Probe', { ...OFF, lhaProbe: true }, [0.6772, 0.3288, 12.42, 0.9846, 0.9003]),
  variant('LHA-Suspicion', { ...OFF, lhaSuspicion: true }, [0.03, 0.0671, 12.42, 1.1131, 1.0652]),
  variant('Buddy', { ...OFF, buddy: true }, [0.9408, 0.4457, 12.45, 1.0007, 0.9901]),
  LIFEGUARD,
];
