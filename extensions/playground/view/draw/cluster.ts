/**
 * Draws the cluster at the playback time: members, partitions, messages, and the path of the update being explained.
 */
import { at } from '../../../../reports/circle/at.ts';
import { type Chord, endsOf, type PartitionLine, type Position } from '../../../../reports/circle/circle.ts';
import { isActiveAt } from '../scenario-spec.ts';
import { clearCanvas, drawLabel, strokeLine, type Theme } from './canvas.ts';
import { ClusterCanvas, type ClusterFrameState, frameOf, isLargeCluster } from './cluster-canvas.ts';
import { drawLargeCluster } from './large-cluster.ts';
import { drawMember } from './member.ts';
import { drawMessages } from './messages.ts';
import { drawSteps } from './steps.ts';

/** Redraws the cluster. `preview` is a partition line that the user is still dragging. */
export function drawCluster(
  canvas: HTMLCanvasElement,
  view: ClusterFrameState,
  preview: Chord | undefined,
  theme: Theme,
): void {
  const { playback, positions, selected, steps } = view;
  const { g } = clearCanvas(canvas);
  const surface = new ClusterCanvas(g, frameOf(canvas, positions.length), positions, theme);
  g.lineCap = 'round';
  for (const fault of playback.run.faults) {
    if (fault.partition === undefined || !isActiveAt(fault, playback.ms)) continue;
    drawPartition(surface, fault.partition, [12, 7]);
    if (fault.partition.oneWay) drawOpenDirection(surface, fault.partition);
  }
  if (preview !== undefined) drawPartition(surface, preview, [3, 7]);
  if (playback.run.tracksRumor && !isLargeCluster(playback.n)) drawRumorTree(surface, view);
  drawMessages(surface, view);
  if (isLargeCluster(playback.n)) drawLargeCluster(surface, view);
  else for (let member = 0; member < playback.n; member++) drawMember(surface, view, member);
  if (selected >= 0) drawSelected(surface, view);
  drawSteps(surface, steps, playback.run);
}

function drawPartition(surface: ClusterCanvas, line: Chord, dashes: readonly number[]): void {
  const { g, theme, r } = surface;
  const overshoot = 1 + 24 / r;
  const extended = ({ x, y }: Position): Position => surface.toCanvas({ x: x * overshoot, y: y * overshoot });
  const [a, b] = endsOf(line);
  g.strokeStyle = theme.cut;
  g.lineWidth = 3;
  strokeLine(g, extended(a), extended(b), dashes);
}

/** Draws an arrow across a one-way partition, in the direction that is still open. */
function drawOpenDirection(surface: ClusterCanvas, line: PartitionLine): void {
  const { g } = surface;
  const [a, b] = endsOf(line);
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  const [nx, ny] = [(a.y - b.y) / length, (b.x - a.x) / length];
  const middle = surface.toCanvas({ x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 });
  const point = (along: number, aside: number): readonly [number, number] => [
    middle.x + nx * along + ny * aside,
    middle.y + ny * along - nx * aside,
  ];
  g.beginPath();
  g.moveTo(...point(-22, 0));
  g.lineTo(...point(22, 0));
  g.lineTo(...point(12, 8));
  g.moveTo(...point(22, 0));
  g.lineTo(...point(12, -8));
  g.stroke();
}

/** Draws a line from each informed member to the one that sent it the rumor. */
function drawRumorTree(surface: ClusterCanvas, { playback }: ClusterFrameState): void {
  const { g, theme } = surface;
  const { changedAt, cause, from, to } = playback.run;
  g.strokeStyle = theme.heard;
  g.globalAlpha = 0.35;
  g.lineWidth = 1.5;
  g.beginPath();
  for (let i = 0; i < changedAt.length && at(changedAt, i) <= playback.ms; i++) {
    const message = at(cause, i);
    if (message < 0) continue;
    const [source, target] = [surface.centreOf(at(from, message)), surface.centreOf(at(to, message))];
    g.moveTo(source.x, source.y);
    g.lineTo(target.x, target.y);
  }
  g.stroke();
  g.globalAlpha = 1;
}

function drawSelected(surface: ClusterCanvas, { playback, selected }: ClusterFrameState): void {
  const { g, theme, bodyRadius, r } = surface;
  const { x, y } = surface.centreOf(selected);
  g.strokeStyle = theme.accent;
  g.lineWidth = 3;
  g.beginPath();
  g.arc(x, y, bodyRadius + (isLargeCluster(playback.n) ? 5 : 4), 0, 7);
  g.stroke();
  if (!isLargeCluster(playback.n)) return;
  // In a large cluster there is no room for the name outside the circle.
  const position = surface.unitPosition(selected);
  const inside = surface.toCanvas({ x: position.x * (1 - 34 / r), y: position.y * (1 - 34 / r) });
  g.font = '600 14px system-ui';
  g.textAlign = 'center';
  drawLabel(g, playback.name(selected), inside.x, inside.y + 5, theme.ink, theme);
}
