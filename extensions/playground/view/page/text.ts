/**
 * Updates the page's text for the playback time. Unchanged text is not rewritten, so that screen readers do not repeat
 * it.
 */

import { sidesOf } from '../../../../reports/circle/circle.ts';
import { captionOf } from '../captions.ts';
import { hasClockSkew, isByzantineAt, seconds, sidesText } from '../fault-labels.ts';
import { viewText } from '../panel/legend.ts';
import { instructions, memberCard } from '../panel/member-card.ts';
import type { PlaybackState } from '../playback-state.ts';
import { matchesPreset } from '../scenes.ts';
import { byId, el } from './dom.ts';
import type { Player } from './player.ts';

/** Replaces an element's content, unless it was last rendered with the same `key`. */
function updateIfChanged(id: string, key: string, content: () => readonly (Node | string)[]): void {
  const box = byId(id);
  if (box.dataset.key === key) return;
  box.dataset.key = key;
  box.replaceChildren(...content());
}

export function updateCaption(player: Player, playback: PlaybackState): void {
  const [text, subtitle] = player.isDrawingLine ? linePrompt(player, playback) : headline(player, playback);
  updateIfChanged('caption', text + subtitle, () => [text, el('small', {}, subtitle)]);
  const { comparison } = playback.run;
  if (comparison === undefined || player.comparison === undefined) return;
  updatePane('own-title', comparison.titles[0], playback);
  updatePane('other-title', comparison.titles[1], player.comparison);
}

function updatePane(id: string, title: string, playback: PlaybackState): void {
  const text = captionOf(playback);
  updateIfChanged(id, title + text, () => [el('b', {}, title), text]);
}

/**
 * Returns the caption and its subtitle. With two runs, or before a challenge attempt, the scene's description is the
 * caption.
 */
function headline(player: Player, playback: PlaybackState): readonly [string, string] {
  const description = descriptionText(player, playback);
  const isBeforeAttempt = player.isChallenge && playback.run.faults.length === 0;
  if (player.comparison === undefined && !isBeforeAttempt) return [captionOf(playback), description];
  const end = description.indexOf('. ') + 1;
  return [description.slice(0, end), description.slice(end)];
}

function descriptionText({ scene, scenario, outcome, isChallenge }: Player, { run, ms }: PlaybackState): string {
  if (run.description !== undefined) return run.description;
  const isOver = run.faults.every(({ untilMs }) => untilMs <= ms);
  if (isChallenge)
    return outcome && isOver ? `${outcome.isWon ? 'You win.' : 'Not yet.'} ${outcome.text}` : scene.about;
  return matchesPreset(scene, scenario) ? scene.about : 'Custom run. Its link includes all your changes.';
}

function linePrompt(player: Player, { run }: PlaybackState): readonly [string, string] {
  const { preview, positions, canInject, isChallenge } = player;
  if (!canInject && !isChallenge) return ['The load has ended.', 'Rewind to inject a partition.'];
  const sides = preview && sidesText(run.members, { sides: sidesOf(preview, positions), oneWay: false });
  return [
    sides ?? 'Draw a line through the cluster.',
    'Draw a line through the cluster, or rotate it with the arrow keys and press Enter.',
  ];
}

export function updateMemberPanel(player: Player, playback: PlaybackState): void {
  const { selected, about, steps, canInject } = player;
  const { n, run, views, truth, ms } = playback;
  byId('who').dataset.open = String(selected >= 0);
  const viewKey = run.tracksRumor || selected < 0 ? '' : views.slice(selected * n, selected * n + n).join('');
  const state = [truth[selected], isByzantineAt(run, selected, ms), hasClockSkew(run, selected, ms)];
  const key = [selected, about, canInject, state, viewKey, steps.map(({ text }) => text).join()].join('|');
  updateIfChanged('who', key, () => (selected < 0 ? instructions(player) : memberCard(player, playback)));
}

export function updateTime(player: Player, playback: PlaybackState): void {
  const slider = byId<HTMLInputElement>('at');
  slider.value = String(player.ms);
  slider.ariaValueText = `${seconds(player.ms, 2)}. ${byId('caption').firstChild?.textContent ?? ''}`;
  const clock = seconds(player.ms, 2);
  if (byId('clock').textContent !== clock) byId('clock').textContent = clock;
  const view = viewText(playback, player.selected);
  updateIfChanged('view', view, () => [view]);
  const current = player.moments.findLastIndex(({ ms }) => ms <= player.ms + 1);
  for (const [index, item] of [...byId('moments').children].entries())
    markCurrent(item as HTMLElement, index === current);
  for (const end of byId('deeds').querySelectorAll<HTMLButtonElement>('[data-from]'))
    end.disabled = player.ms <= Number(end.dataset.from);
}

function markCurrent(item: HTMLElement, isCurrent: boolean): void {
  const button = item.firstElementChild;
  if (button === null || (button.ariaCurrent === 'true') === isCurrent) return;
  button.ariaCurrent = String(isCurrent);
  const list = byId('moments');
  if (isCurrent) list.scrollLeft = item.offsetLeft - list.offsetLeft - 40;
}
