/**
 * Encodes the scene, settings, user actions and playback time in the URL, so that a shared link shows the same thing.
 */

import { TICKS_PER_TURN } from '../../../reports/circle/circle.ts';
import { applyChallengeRules } from './challenge.ts';
import { type ScenarioSpec, supportsByzantine, type UserAction } from './scenario-spec.ts';
import { CHALLENGE, type PresetScene, sceneOf } from './scenes.ts';
import { SETTING_SLIDERS } from './slider-specs.ts';

export interface LinkState {
  readonly scene: PresetScene;
  readonly scenario: ScenarioSpec;
  readonly ms: number;
  /** The selected observer, and the subject (`about`) whose status is being explained. -1 for none. */
  readonly selected: number;
  readonly about: number;
}

/** The playback time and selection that a link specifies. */
export type LinkedMoment = Pick<LinkState, 'ms' | 'selected' | 'about'>;

export const MAX_MEMBERS = 1000;
const MAX_LOSS_PERCENT = 90;
const MAX_LATENCY_MS = 1000;
const MAX_SEED_LENGTH = 20;
const MAX_MS = 1e9;

/**
 * Encodes the playback time and the selected observer and subject (`about`), which is all that a link to a stored run
 * needs.
 */
export function momentLink({ ms, selected, about }: LinkedMoment): string {
  const selection = selected < 0 ? '' : `&see=${selected + 1}${about < 0 ? '' : `-${about + 1}`}`;
  return `at=${Math.round(ms)}${selection}`;
}

export function linkOf(state: LinkState): string {
  const { nodes, seed, lossPercent, latencyMs, actions, timeMs } = state.scenario;
  const overrides = Object.entries(state.scenario.settings).map(([key, value]) => `&${key}=${value}`);
  const settings = `n=${nodes}&seed=${encodeURIComponent(seed)}&loss=${lossPercent}&delay=${latencyMs}${overrides.join('')}`;
  const encodedActions = actions.map((action) => encodeAction(action, timeMs)).join('_');
  return `#scene=${state.scene.key}&${settings}&do=${encodedActions}&${momentLink(state)}`;
}

/**
 * Encodes an action, such as `kill:2500-7500:5`; a `cut` is a partition. An omitted end time means "until the heal".
 */
function encodeAction(action: UserAction, timeMs: number): string {
  const window = `${action.atMs}-${action.untilMs >= timeMs ? '' : action.untilMs}`;
  if (action.type !== 'cut') return `${action.type}:${window}:${action.member + 1}`;
  return `${action.oneWay ? 'oneway' : 'cut'}:${window}:${action.a}-${action.b}`;
}

/** Parses a link. Missing or invalid values fall back to the scene's defaults. */
export function readLink(hash: string): LinkState {
  const params = new URLSearchParams(hash.slice(1));
  const scene = sceneOf(params.get('scene'));
  const defaults = scene.scenario;
  const nodes = intInRange(params.get('n'), 2, scene.maxMembers ?? MAX_MEMBERS, defaults.nodes);
  const actions = params
    .get('do')
    ?.split('_')
    .flatMap((text) => parseAction(text, defaults.timeMs, nodes))
    .filter((action) => action.type !== 'lie' || supportsByzantine(defaults));
  const scenario: ScenarioSpec = {
    ...defaults,
    nodes,
    seed: (params.get('seed') || 'a').slice(0, MAX_SEED_LENGTH),
    lossPercent: intInRange(params.get('loss'), 0, MAX_LOSS_PERCENT, 0),
    latencyMs: intInRange(params.get('delay'), 1, MAX_LATENCY_MS, defaults.latencyMs),
    settings: readSettings(params, defaults),
    actions: actions ?? defaults.actions,
  };
  const allowed = scene === CHALLENGE ? applyChallengeRules(scenario) : scenario;
  return { scene, scenario: allowed, ...readMoment(params, scene.startMs, allowed.nodes) };
}

function readSettings(params: URLSearchParams, { protocol }: Pick<ScenarioSpec, 'protocol'>): ScenarioSpec['settings'] {
  const found = SETTING_SLIDERS[protocol].flatMap(({ key, steps }) => {
    const value = intInRange(params.get(key), Math.min(...steps), Math.max(...steps), Number.NaN);
    return Number.isNaN(value) ? [] : [[key, value] as const];
  });
  return Object.fromEntries(found);
}

export function readMoment(params: URLSearchParams, defaultMs: number, members: number): LinkedMoment {
  const [observer = null, subject = null] = (params.get('see') ?? '').split('-');
  return {
    ms: intInRange(params.get('at'), 0, MAX_MS, defaultMs),
    selected: intInRange(observer, 1, members, 0) - 1,
    about: intInRange(subject, 1, members, 0) - 1,
  };
}

function intInRange(text: string | null, min: number, max: number, fallback: number): number {
  const value = Number(text || Number.NaN);
  return value >= min && value <= max ? Math.round(value) : fallback;
}

function parseAction(text: string, timeMs: number, nodes: number): UserAction[] {
  const parts = /^(cut|oneway|kill|pause|lie|clock):(\d+)-(\d*):(\d+)(?:-(\d+))?$/.exec(text);
  if (parts === null) return [];
  const [, type, from, until, first, second] = parts;
  const window = { atMs: Number(from), untilMs: Math.min(timeMs, until === '' ? timeMs : Number(until)) };
  if (window.atMs >= window.untilMs) return [];
  if (type === 'kill' || type === 'pause' || type === 'lie' || type === 'clock') {
    const member = Number(first) - 1;
    return member >= 0 && member < nodes ? [{ type, ...window, member }] : [];
  }
  const chord = { a: Number(first) % TICKS_PER_TURN, b: Number(second ?? 0) % TICKS_PER_TURN };
  return [{ type: 'cut', ...window, ...chord, oneWay: type === 'oneway' }];
}
