/**
 * Draws a large cluster with one mark per member. Disc: alive. Triangle: suspected. Square: widely marked dead. Ring:
 * down.
 */
import { at } from '../../../../reports/circle/at.ts';
import { ALIVE, DEAD, DOWN, SUSPECT, UNKNOWN } from '../../../../reports/circle/states.ts';
import type { PlaybackState } from '../playback-state.ts';
import { addMark } from './canvas.ts';
import type { ClusterCanvas, ClusterFrameState } from './cluster-canvas.ts';
import { showsMemberView } from './member.ts';

/** Fractions of the cluster above which a member is drawn as suspected, or as dead. */
const SUSPECT_FRACTION = 1 / 20;
const DEAD_FRACTION = 1 / 3;

export function drawLargeCluster(surface: ClusterCanvas, { playback, selected }: ClusterFrameState): void {
  const { g, theme, n, bodyRadius } = surface;
  const isMemberView = showsMemberView(playback, selected);
  const paths = [new Path2D(), new Path2D(), new Path2D(), new Path2D()] as const;
  const [empty, alive, suspected, dead] = paths;
  for (let member = 0; member < n; member++) {
    const { x, y } = surface.centreOf(member);
    const state = isMemberView ? playback.viewOf(selected, member) : aggregateStatus(playback, member);
    if (playback.truth[member] === DOWN) addMark(empty, 0, x, y, bodyRadius);
    else if (state === DEAD) addMark(dead, 1, x, y, bodyRadius * 1.15);
    else if (state === SUSPECT) addMark(suspected, 2, x, y, bodyRadius * 1.1);
    else if (state === ALIVE) addMark(alive, 0, x, y, bodyRadius);
    else addMark(empty, 0, x, y, bodyRadius * 0.7);
  }
  const colours = [undefined, playback.run.tracksRumor ? theme.heard : theme.alive, theme.suspect, theme.dead];
  for (const [i, path] of paths.entries()) {
    g.fillStyle = colours[i] ?? theme.page;
    g.fill(path);
  }
  g.lineWidth = 1;
  g.strokeStyle = theme.soft;
  g.stroke(empty);
}

/** Aggregates all other members' views of `member` into one status. */
function aggregateStatus(playback: PlaybackState, member: number): number {
  if (playback.run.tracksRumor) return playback.viewOf(member, 0);
  const count = (state: number): number => at(at(playback.statusCounts, state), member);
  if (count(DEAD) > playback.n * DEAD_FRACTION) return DEAD;
  if (count(SUSPECT) + count(DEAD) > playback.n * SUSPECT_FRACTION) return SUSPECT;
  return count(ALIVE) > 0 ? ALIVE : UNKNOWN;
}
