/** Generates a random playground URL fragment as a user might: a scene, settings and up to three actions. */

import { split } from '../../util/rng.ts';
import { readLink } from './view/link.ts';
import { supportsByzantine } from './view/scenario-spec.ts';
import { SCENES } from './view/scenes.ts';
import { SETTING_SLIDERS } from './view/slider-specs.ts';

export function generateLink(seed: string): string {
  const random = split(seed, 'link');
  const pick = <T>(values: readonly T[]): T => values[random.int(values.length)] as T;
  const { key, scenario: spec } = pick(SCENES);
  const types = ['cut', 'oneway', 'kill', 'pause', 'clock', ...(supportsByzantine(spec) ? ['lie'] : [])];
  const actions = Array.from({ length: random.int(4) }, (_, index) => {
    const fromMs = 200 + random.int(spec.timeMs - 600);
    const untilMs = pick(['', fromMs + 50 + random.int(spec.timeMs - fromMs)]);
    const type = pick(types);
    const isPartition = type === 'cut' || type === 'oneway';
    return `${type}:${fromMs}-${untilMs}:${isPartition ? `${random.int(1700)}-${1800 + random.int(1700)}` : index + 1}`;
  });
  const knob = pick(SETTING_SLIDERS[spec.protocol]);
  const settings = `loss=${pick([0, 0, 10])}&delay=${pick([5, 15, 30])}&${knob.key}=${pick(knob.steps)}`;
  return `#scene=${key}&n=${pick([7, 12, 30])}&seed=${seed}&${settings}&do=${actions.join('_')}&at=100`;
}

export const generateSpec = (seed: string) => readLink(generateLink(seed)).scenario;
