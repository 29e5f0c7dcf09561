/**
 * Draws one member. Its body shows its real state: solid (running), dashed (down), barred (paused) or square
 * (Byzantine). Arcs around it show the others' views, each facing its observer. Arc thickness and colour both show the
 * status.
 */
import { at } from '../../../../reports/circle/at.ts';
import { ALIVE, DEAD, DOWN, PAUSED, SUSPECT, UNKNOWN } from '../../../../reports/circle/states.ts';
import { hasClockSkew, isByzantineAt } from '../fault-labels.ts';
import type { PlaybackState } from '../playback-state.ts';
import { addCross, type ColourName, drawLabel, FOREGROUND } from './canvas.ts';
import { type ClusterCanvas, type ClusterFrameState, isSmallCluster } from './cluster-canvas.ts';

/** Colour and thickness of a view's mark, indexed by status. */
export const STATUS_STYLES: readonly (readonly [ink: ColourName, height: number])[] = [
  ['panel', 0],
  ['alive', 2.5],
  ['suspect', 7],
  ['dead', 12],
  ['soft', 4],
];

/** Whether the cluster is drawn as the selected member sees it, with the others coloured by its view. It must be up. */
export const showsMemberView = ({ truth, run }: PlaybackState, selected: number): boolean =>
  selected >= 0 && !run.tracksRumor && truth[selected] !== DOWN;

export function drawMember(surface: ClusterCanvas, { playback, selected }: ClusterFrameState, member: number): void {
  const isMemberView = showsMemberView(playback, selected);
  if (!playback.run.tracksRumor && !isMemberView) drawViewArcs(surface, playback, member);
  const view = isMemberView && member !== selected ? playback.viewOf(selected, member) : UNKNOWN;
  drawBody(surface, playback, member, view);
  drawSymbol(surface, playback, member, view);
  if (hasClockSkew(playback.run, member, playback.ms)) drawClock(surface, member);
  const isCrowded = !isSmallCluster(surface.n) && (member + 1) % 5 !== 0 && gapOf(surface) < 23;
  if (member === selected || !isCrowded) drawName(surface, playback, member);
}

function drawViewArcs(surface: ClusterCanvas, playback: PlaybackState, member: number): void {
  const { g, theme, n, bodyRadius } = surface;
  const scale = isSmallCluster(n) ? 1 : 0.62;
  const halfAngle = (Math.PI / n) * 0.42;
  const { x, y } = surface.centreOf(member);
  g.lineCap = 'butt';
  for (let other = 0; other < n; other++) {
    const state = other === member ? UNKNOWN : playback.viewOf(other, member);
    if (state === UNKNOWN) continue;
    const [name, height] = at(STATUS_STYLES, state);
    const observerAt = surface.centreOf(other);
    const angle = Math.atan2(observerAt.y - y, observerAt.x - x);
    g.strokeStyle = theme[name];
    g.lineWidth = height * scale;
    g.beginPath();
    g.arc(x, y, bodyRadius + 3 + (height * scale) / 2, angle - halfAngle, angle + halfAngle);
    g.stroke();
  }
}

function drawBody(surface: ClusterCanvas, playback: PlaybackState, member: number, view: number): void {
  const { g, theme, bodyRadius } = surface;
  const { x, y } = surface.centreOf(member);
  const isDown = playback.truth[member] === DOWN;
  g.beginPath();
  if (isByzantineAt(playback.run, member, playback.ms))
    g.rect(x - bodyRadius * 0.9, y - bodyRadius * 0.9, bodyRadius * 1.8, bodyRadius * 1.8);
  else g.arc(x, y, bodyRadius, 0, 7);
  g.fillStyle = theme[fillOf(playback, member, view)];
  g.fill();
  g.strokeStyle = isDown ? theme.soft : theme.ink;
  g.lineWidth = 1.6;
  g.setLineDash(isDown ? [3, 3] : []);
  g.stroke();
  g.setLineDash([]);
}

function fillOf(playback: PlaybackState, member: number, view: number): ColourName {
  if (view !== UNKNOWN) return at(STATUS_STYLES, view)[0];
  if (playback.run.tracksRumor && playback.viewOf(member, 0) === ALIVE) return 'heard';
  if (playback.truth[member] === DOWN) return 'page';
  return playback.run.tracksRumor ? 'panel' : 'ink';
}

/** Draws the symbol on a member's body: a cross if marked dead, a question mark if suspected, two bars if paused. */
function drawSymbol(surface: ClusterCanvas, playback: PlaybackState, member: number, view: number): void {
  const { g, theme, bodyRadius } = surface;
  const { x, y } = surface.centreOf(member);
  const isPaused = playback.truth[member] === PAUSED;
  const size = bodyRadius * 0.42;
  g.strokeStyle = view !== UNKNOWN ? FOREGROUND : playback.run.tracksRumor ? theme.ink : theme.page;
  g.lineWidth = Math.max(1.5, bodyRadius / 6);
  g.textAlign = 'center';
  if (view === DEAD) {
    const path = new Path2D();
    addCross(path, x, y, size);
    g.stroke(path);
  } else if (isPaused) {
    g.beginPath();
    for (const side of [-1, 1]) {
      g.moveTo(x + (side * size) / 1.5, y - size);
      g.lineTo(x + (side * size) / 1.5, y + size);
    }
    g.stroke();
  } else if (view === SUSPECT) {
    g.font = `700 ${Math.round(bodyRadius * 1.3)}px system-ui`;
    g.fillStyle = FOREGROUND;
    g.fillText('?', x, y + bodyRadius * 0.46);
  }
}

/** Draws a small clock icon at the member's edge, on a side that has neither view arcs nor the name. */
function drawClock(surface: ClusterCanvas, member: number): void {
  const { g, theme, bodyRadius } = surface;
  const [middle, position] = [surface.centreOf(member), surface.unitPosition(member)];
  const size = Math.max(4, bodyRadius * 0.62);
  const x = middle.x + (position.x * 0.4 - position.y * 0.8) * bodyRadius;
  const y = middle.y + (position.y * 0.4 + position.x * 0.8) * bodyRadius;
  g.fillStyle = theme.page;
  g.strokeStyle = theme.cut;
  g.lineWidth = Math.max(1.2, size / 5);
  g.beginPath();
  g.arc(x, y, size, 0, 7);
  g.fill();
  g.moveTo(x, y - size * 0.7);
  g.lineTo(x, y);
  g.lineTo(x + size * 0.55, y + size * 0.2);
  g.stroke();
}

/** Returns the distance between adjacent members, in px. */
function gapOf(surface: ClusterCanvas): number {
  const [first, second] = [surface.centreOf(0), surface.centreOf(1)];
  return Math.hypot(first.x - second.x, first.y - second.y);
}

const STATE_SUFFIXES = { [DOWN]: ' down', [PAUSED]: ' paused' } as Readonly<Record<number, string>>;

function drawName(surface: ClusterCanvas, playback: PlaybackState, member: number): void {
  const { g, theme, n, bodyRadius } = surface;
  const { x, y } = surface.centreOf(member);
  const position = surface.unitPosition(member);
  const offset = bodyRadius + (isSmallCluster(n) ? 15 : 11);
  const side = position.x > 0.25 ? 1 : position.x < -0.25 ? -1 : 0;
  const nudge = side * (isSmallCluster(n) ? -3 : 0);
  const state =
    isSmallCluster(n) && g.canvas.clientWidth > 500 ? (STATE_SUFFIXES[at(playback.truth, member)] ?? '') : '';
  g.font = `600 ${isSmallCluster(n) ? 15 : 10}px system-ui`;
  const colour = playback.truth[member] === DOWN ? theme.soft : theme.ink;
  const name = playback.name(member) + state;
  const textWidth = g.measureText(name).width;
  // A name that would overflow the canvas goes below its member.
  if ((side !== 0 && x + side * (offset + textWidth) > g.canvas.clientWidth) || x + side * (offset + textWidth) < 0) {
    g.textAlign = 'center';
    const middle = Math.max(textWidth / 2, Math.min(g.canvas.clientWidth - textWidth / 2, x));
    drawLabel(g, name, middle, y + bodyRadius + 20, colour, theme);
    return;
  }
  g.textAlign = side > 0 ? 'left' : side < 0 ? 'right' : 'center';
  drawLabel(g, name, x + position.x * offset + nudge, y + position.y * (offset + 3) + 5, colour, theme);
}
