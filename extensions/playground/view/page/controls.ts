/** Wires up the playground's buttons and input fields. */
import type { Plan } from '../../../../domain/model/plan.ts';
import type { Recording } from '../recording.ts';
import type { ScenarioSpec } from '../scenario-spec.ts';
import { REDIS, SCENES } from '../scenes.ts';
import { button, byId, el } from './dom.ts';
import { type Player, SPEEDS } from './player.ts';
import { fillSliders } from './sliders.ts';

export interface PageActions {
  /** Writes the current state to the URL. */
  syncLink(): void;
  openScene(key: string): void;
  planOf(scenario: ScenarioSpec): Plan;
}

export function listenToControls(player: Player, actions: PageActions): void {
  byId('play').onclick = () => player.play(!player.isPlaying);
  byId('back').onclick = () => player.jump(-1);
  byId('next').onclick = () => player.jump(1);
  byId('cut').onclick = () => {
    player.setDrawingLine(!player.isDrawingLine);
    byId('cluster').focus({ preventScroll: true });
  };
  const slider = byId<HTMLInputElement>('at');
  slider.oninput = () => {
    player.play(false);
    player.seek(Number(slider.value));
  };
  // The settings start collapsed on narrow screens, to leave room for the diagram.
  byId<HTMLDetailsElement>('settings').open = matchMedia('(min-width: 641px)').matches;
  const speeds = byId<HTMLSelectElement>('speed');
  speeds.replaceChildren(...SPEEDS.map((speed) => el('option', { value: String(speed) }, `${speed}×`)));
  speeds.onchange = () => {
    player.speed = Number(speeds.value);
    player.isDirty = true;
  };
  const seed = byId<HTMLInputElement>('seed');
  seed.onchange = () => player.change({ seed: seed.value || 'a' });
  const storedRunTab = button('Stored run', () => player.stored && player.openStored(player.stored), {
    id: 'past',
    hidden: true,
  });
  const tabs = [...SCENES, REDIS].map(({ key, name }) => button(name, () => actions.openScene(key), { id: key }));
  byId('scenes').replaceChildren(...tabs, storedRunTab);
  listenToFiles((files) => player.openStored({ files }));
  byId('link').onclick = async () => {
    actions.syncLink();
    const isCopied = await navigator.clipboard?.writeText(location.href).then(
      () => true,
      () => false,
    );
    byId('link').textContent = isCopied ? 'Copied' : 'Copy it from the address bar';
  };
  byId('save').onclick = () => {
    const plan = JSON.stringify(actions.planOf(player.scenario), null, 1);
    const href = URL.createObjectURL(new Blob([plan], { type: 'application/json' }));
    el('a', { href, download: 'plan.json' }).click();
  };
}

/** Accepts a run's files from the file picker, or dropped anywhere on the page. */
function listenToFiles(onFiles: (files: readonly Blob[]) => void): void {
  const read = (files: FileList | null | undefined): void => {
    if (files?.length) onFiles([...files]);
  };
  const chooser = byId<HTMLInputElement>('files');
  chooser.onchange = () => {
    read(chooser.files);
    // Reset the input, so that choosing the same files again fires another change event.
    chooser.value = '';
  };
  byId('open').onclick = () => chooser.click();
  document.ondragover = (event) => event.preventDefault();
  document.ondrop = (event) => {
    event.preventDefault();
    read(event.dataTransfer?.files);
  };
}

/** Updates the controls to match the run being played. */
export function fillFields(player: Player, run: Recording): void {
  const { scenario, speed, scene, stored, shownStored, isStored, isChallenge } = player;
  byId('past').hidden = stored === undefined;
  byId('settings').hidden = isStored || isChallenge;
  byId('save').hidden = byId<HTMLButtonElement>('cut').disabled = isStored;
  // A run opened from local files cannot be linked to.
  byId('link').hidden = shownStored !== undefined && 'files' in shownStored;
  byId('link').textContent = 'Copy link';
  byId<HTMLSelectElement>('speed').value = String(speed);
  byId<HTMLInputElement>('seed').value = scenario.seed;
  if (!isStored) fillSliders(player, run);
  const activeTab = shownStored === undefined ? scene.key : 'scene' in shownStored ? shownStored.scene : 'past';
  for (const tab of byId('scenes').children) tab.ariaPressed = String(tab.id === activeTab);
}
