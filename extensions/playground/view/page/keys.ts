/** Keyboard controls. The playground is fully usable without a pointer. */

import { DOWN, PAUSED, RUNNING } from '../../../../reports/circle/states.ts';
import { byId } from './dom.ts';
import type { Player } from './player.ts';

const ARROWS: Readonly<Record<string, readonly [turn: -1 | 0 | 1, shift: -1 | 0 | 1]>> = {
  ArrowRight: [1, 0],
  ArrowLeft: [-1, 0],
  ArrowUp: [0, 1],
  ArrowDown: [0, -1],
};

export function listenToKeys(player: Player): void {
  byId('cluster').onkeydown = (event) => {
    const handleKey = player.isDrawingLine ? handleLineKey : handleMemberKey;
    if (!hasModifier(event) && handleKey(player, event.key)) event.preventDefault();
  };
  document.onkeydown = (event) => {
    const target = event.target as HTMLElement;
    if (hasModifier(event) || event.defaultPrevented || target.matches('input[type=text],select')) return;
    if (event.key === ' ' && target.matches('button,summary')) return;
    if (handleGlobalKey(player, event.key)) event.preventDefault();
  };
}

const hasModifier = ({ ctrlKey, metaKey, altKey }: KeyboardEvent): boolean => ctrlKey || metaKey || altKey;

/**
 * Handles a key while a partition line is being placed. Like the handlers below, returns whether it consumed the key.
 */
function handleLineKey(player: Player, key: string): boolean {
  const arrow = ARROWS[key];
  if (arrow !== undefined) player.movePreview(...arrow);
  else if (key === 'Enter') player.partition();
  return arrow !== undefined || key === 'Enter';
}

function handleMemberKey(player: Player, key: string): boolean {
  const { selected, playback } = player;
  const [turn = 0] = ARROWS[key] ?? [];
  if (turn !== 0) {
    player.selectNext(turn);
    return true;
  }
  if (selected < 0) return false;
  const state = playback?.truth[selected];
  if (key === 'k' && state !== DOWN) player.begin('kill', selected);
  else if (key === 'p' && state === RUNNING) player.begin('pause', selected);
  else if (key === 'r' && state !== RUNNING) player.end(state === PAUSED ? 'pause' : 'kill', selected);
  else return false;
  return true;
}

function handleGlobalKey(player: Player, key: string): boolean {
  if (key === ' ') player.play(!player.isPlaying);
  else if (key === 'n') player.jump(1);
  else if (key === 'b') player.jump(-1);
  else if (key === 'c') {
    player.setDrawingLine(!player.isDrawingLine);
    byId('cluster').focus({ preventScroll: true });
  } else if (key === 'Escape') {
    if (player.isDrawingLine) player.setDrawingLine(false);
    else player.select(-1);
  } else return false;
  return true;
}
