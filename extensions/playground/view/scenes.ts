/**
 * Preset scenes. Their text explains why something happens; what happens is computed from the recording (captions.ts).
 */
import type { ScenarioSpec } from './scenario-spec.ts';

export interface PresetScene {
  /** Identifies the scene in links. */
  readonly key: string;
  readonly name: string;
  readonly about: string;
  readonly startMs: number;
  /** Simulated time per unit of real time. */
  readonly speed: number;
  /** Defaults to the largest cluster that the page supports. */
  readonly maxMembers?: number;
  readonly scenario: Omit<ScenarioSpec, 'seed' | 'lossPercent'>;
}

const SWIM = { protocol: 'swim', nodes: 7, timeMs: 10_000, latencyMs: 15, settings: {} } as const;
/** The line passes between two members for 7 members and for any even number. */
const MIDDLE_PARTITION = { type: 'cut', atMs: 2500, untilMs: 7500, a: 2700, b: 1116, oneWay: false } as const;

export const CHALLENGE: PresetScene = {
  key: 'challenge',
  name: 'Challenge',
  about:
    'Split this cluster permanently with one partition. It runs textbook SWIM, and the partition lasts only two seconds.',
  startMs: 2000,
  speed: 1,
  scenario: { ...SWIM, protocol: 'textbook/swim', actions: [] },
};

export const SCENES = [
  {
    key: 'split',
    name: 'Partition',
    about: 'Probes across the partition time out, as after a crash. Once it heals, the two sides merge.',
    startMs: 1800,
    speed: 0.5,
    scenario: { ...SWIM, actions: [MIDDLE_PARTITION] },
  },
  {
    key: 'bug',
    name: 'Split brain',
    about: 'Two clusters get the same partition. Textbook SWIM never contacts dead members again, so it stays split.',
    startMs: 1800,
    speed: 1,
    maxMembers: 30,
    scenario: { ...SWIM, protocol: 'textbook/swim', beside: 'swim', actions: [MIDDLE_PARTITION] },
  },
  {
    key: 'death',
    name: 'Crash',
    about:
      'A crash is silent. A probe times out, the member is suspected, then marked dead, and gossip carries the update.',
    startMs: 1800,
    speed: 0.5,
    scenario: { ...SWIM, actions: [{ type: 'kill', atMs: 2500, untilMs: 7500, member: 4 }] },
  },
  {
    key: 'rumour',
    name: 'Rumour',
    about: 'No member contacts all others. Each forwards the rumour to one peer at a time.',
    startMs: 300,
    speed: 0.25,
    scenario: { protocol: 'rumor', nodes: 1000, timeMs: 3000, latencyMs: 30, settings: {}, actions: [] },
  },
  CHALLENGE,
] as const satisfies readonly PresetScene[];

/** Two recorded runs of real Redis: the known failure `redis-dead-master-unnoticed` and its control run. */
export const REDIS = {
  key: 'redis',
  name: 'Real Redis',
  about:
    'Two recorded runs of Redis 7.0.15, in which the master n1 crashes. With the clocks set back, its last response appears to be in the future, so the crash goes undetected.',
  titles: ['Clocks set back', 'Correct clocks'],
} as const;

export function sceneOf(key: string | null): PresetScene {
  return SCENES.find((scene) => scene.key === key) ?? SCENES[0];
}

/** Whether the scenario still equals the scene's preset, so that the scene's description applies. */
export function matchesPreset(scene: PresetScene, scenario: ScenarioSpec): boolean {
  const textOf = ({ actions, nodes, latencyMs, settings }: PresetScene['scenario']): string =>
    JSON.stringify([actions, nodes, latencyMs, settings]);
  return scenario.lossPercent === 0 && textOf(scenario) === textOf(scene.scenario);
}
