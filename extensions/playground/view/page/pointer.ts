/** Mouse and touch input: dragging a line partitions the cluster, and a click selects a member. */
import { lineThrough, type Position } from '../../../../reports/circle/circle.ts';
import { frameOf } from '../draw/cluster-canvas.ts';
import { cellAt } from '../draw/grid.ts';
import { byId } from './dom.ts';
import type { Player } from './player.ts';

/** A shorter drag counts as a click. In units of the circle's radius. */
const MIN_DRAG = 0.06;
/** A click or tap within this distance of a member selects it. */
const HIT_RADIUS_PX = 30;

export function listenToPointer(player: Player): void {
  const canvas = byId<HTMLCanvasElement>('cluster');
  const pointOf = ({ clientX, clientY }: PointerEvent): Position => {
    const box = canvas.getBoundingClientRect();
    const { x, y, r } = frameOf(canvas, player.positions.length);
    return { x: (clientX - box.left - x) / r, y: (clientY - box.top - y) / r };
  };
  let from: Position | undefined;
  let isLine = false;
  canvas.onpointerdown = (event) => {
    if (event.button !== 0) return;
    from = pointOf(event);
    isLine = false;
    // Touch scrolls the page unless line-drawing mode is on.
    if (event.pointerType === 'mouse' || player.isDrawingLine) canvas.setPointerCapture(event.pointerId);
  };
  canvas.onpointermove = (event) => {
    if (from === undefined || (event.pointerType !== 'mouse' && !player.isDrawingLine)) return;
    const to = pointOf(event);
    if (!isLine && distance(from, to) < MIN_DRAG) return;
    if (!isLine && !player.isDrawingLine) player.setDrawingLine(true);
    isLine = true;
    player.setPreview(lineThrough(from, to));
  };
  canvas.onpointercancel = () => {
    from = undefined;
  };
  canvas.onpointerup = (event) => {
    if (from === undefined) return;
    from = undefined;
    if (isLine) player.partition();
    else if (!player.isDrawingLine) {
      const maxDistance = HIT_RADIUS_PX / frameOf(canvas, player.positions.length).r;
      const member = nearest(player.positions, pointOf(event), maxDistance);
      player.select(member === player.selected ? -1 : member);
    }
  };
  const grid = byId<HTMLCanvasElement>('grid');
  grid.onclick = ({ offsetX, offsetY }) => {
    const cell = player.playback && cellAt(grid, player.playback, offsetX, offsetY);
    if (cell !== undefined) player.select(...cell);
  };
}

const distance = (a: Position, b: Position): number => Math.hypot(a.x - b.x, a.y - b.y);

/** Returns the member closest to `point`, or -1 if none is within `maxDistance`. */
function nearest(positions: readonly Position[], point: Position, maxDistance: number): number {
  let [closest, bestDistance] = [-1, maxDistance];
  for (const [member, position] of positions.entries()) {
    const memberDistance = distance(position, point);
    if (memberDistance < bestDistance) [closest, bestDistance] = [member, memberDistance];
  }
  return closest;
}
