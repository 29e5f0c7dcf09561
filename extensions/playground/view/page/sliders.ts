/** Sliders for the cluster size, network and protocol settings. Releasing a slider simulates the plan again. */

import { at } from '../../../../reports/circle/at.ts';
import { formatNumber } from '../../../../util/format.ts';
import type { Recording } from '../recording.ts';
import { MEMBER_SLIDER, NETWORK_SLIDERS, SETTING_SLIDERS, type SliderSpec } from '../slider-specs.ts';
import { byId, el } from './dom.ts';
import type { Player } from './player.ts';

interface Slider {
  readonly spec: SliderSpec;
  readonly value: number;
  set(value: number): void;
}

function slidersOf(player: Player, { settings = {} }: Recording): Slider[] {
  const { scenario, scene } = player;
  const steps = MEMBER_SLIDER.steps.filter((nodes) => nodes <= (scene.maxMembers ?? nodes));
  return [
    { spec: { ...MEMBER_SLIDER, steps }, value: scenario.nodes, set: (nodes) => player.resize(nodes) },
    ...NETWORK_SLIDERS.map(
      (spec): Slider => ({ spec, value: scenario[spec.key], set: (value) => player.change({ [spec.key]: value }) }),
    ),
    ...SETTING_SLIDERS[scenario.protocol].map(
      (spec): Slider => ({
        spec,
        value: Number(settings[spec.key]),
        set: (value) => player.change({ settings: { ...player.scenario.settings, [spec.key]: value } }),
      }),
    ),
  ];
}

/** Updates the sliders to the run's values, including values from a link that fall between two steps. */
export function fillSliders(player: Player, run: Recording): void {
  const box = byId('knobs');
  const sliders = slidersOf(player, run);
  // Rebuild the sliders only when the scene changes, so that they keep the keyboard focus.
  if (box.dataset.scene !== player.scene.key) box.replaceChildren(...sliders.map(({ spec }) => emptySlider(spec)));
  box.dataset.scene = player.scene.key;
  for (const { spec, value, set } of sliders) {
    const input = byId<HTMLInputElement>(spec.key);
    const showValue = (shown: number): void => {
      input.ariaValueText = byId(`${spec.key}-value`).textContent = `${formatNumber(shown)}${spec.unit}`;
    };
    const index = spec.steps.findLastIndex((step) => step <= value);
    input.value = String(Math.max(0, index));
    input.oninput = () => showValue(at(spec.steps, input.valueAsNumber));
    input.onchange = () => set(at(spec.steps, input.valueAsNumber));
    showValue(value);
  }
}

function emptySlider({ key, label, steps }: SliderSpec): HTMLElement {
  const input = el('input', { type: 'range', id: key, min: '0', max: String(steps.length - 1), ariaLabel: label });
  return el('label', {}, el('span', {}, `${label} `, el('b', { id: `${key}-value` })), input);
}
