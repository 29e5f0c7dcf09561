/** Slider definitions. Each has a few discrete steps, so that every position gives a valid plan. */
import type { ScenarioSpec } from './scenario-spec.ts';

export interface SliderSpec {
  /** The name of a protocol setting or of a `ScenarioSpec` field. */
  readonly key: string;
  readonly label: string;
  /** Appended to the displayed value. */
  readonly unit: string;
  readonly steps: readonly number[];
}

export const MEMBER_SLIDER = {
  key: 'nodes',
  label: 'Members',
  unit: '',
  steps: [3, 5, 7, 12, 20, 30, 50, 100, 200, 500, 1000],
} as const satisfies SliderSpec;

export const NETWORK_SLIDERS = [
  { key: 'lossPercent', label: 'Packet loss', unit: ' %', steps: [0, 1, 2, 5, 10, 20, 30, 40] },
  { key: 'latencyMs', label: 'Latency', unit: ' ms', steps: [1, 5, 10, 15, 20, 30, 50, 100, 200] },
] as const satisfies readonly SliderSpec[];

const PROBE_SLIDERS: readonly SliderSpec[] = [
  { key: 'probeIntervalMs', label: 'Probe interval', unit: ' ms', steps: [100, 150, 200, 300, 500, 1000] },
  { key: 'indirectProbes', label: 'Indirect probes', unit: '', steps: [0, 1, 2, 3, 5] },
];

/** Sliders for each protocol's most important settings. */
export const SETTING_SLIDERS: Readonly<Record<ScenarioSpec['protocol'], readonly SliderSpec[]>> = {
  swim: [
    ...PROBE_SLIDERS,
    { key: 'suspicionMultiplier', label: 'Suspicion timeout', unit: '×', steps: [1, 2, 3, 5, 8] },
  ],
  'textbook/swim': PROBE_SLIDERS,
  rumor: [
    { key: 'intervalMs', label: 'Gossip interval', unit: ' ms', steps: [100, 150, 200, 300, 500] },
    { key: 'fanout', label: 'Fanout', unit: '', steps: [1, 2, 3, 5] },
    { key: 'k', label: 'Stop after', unit: ' tries', steps: [1, 2, 3, 6, 10] },
  ],
};
