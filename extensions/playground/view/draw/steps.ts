/** Draws the path of an update as arrows, numbered like the steps of the explanation. */
import { at } from '../../../../reports/circle/at.ts';
import type { Recording } from '../recording.ts';
import type { ProvenanceStep } from '../view-provenance.ts';
import type { ClusterCanvas } from './cluster-canvas.ts';

export function drawSteps(surface: ClusterCanvas, steps: readonly ProvenanceStep[], run: Recording): void {
  for (const [index, { message }] of steps.entries()) if (message >= 0) drawStep(surface, run, message, index);
}

function drawStep(surface: ClusterCanvas, run: Recording, message: number, index: number): void {
  const { g, theme, bodyRadius } = surface;
  const [from, to] = [surface.centreOf(at(run.from, message)), surface.centreOf(at(run.to, message))];
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const [ux, uy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  /** Returns the point `along` px from the sender towards the receiver, offset sideways by `aside` px. */
  const point = (along: number, aside = 0): readonly [number, number] => [
    from.x + ux * along - uy * aside,
    from.y + uy * along + ux * aside,
  ];
  const [begin, end] = [bodyRadius + 5, length - bodyRadius - 7];
  g.strokeStyle = g.fillStyle = theme.accent;
  g.lineWidth = 3;
  // A lost message is dashed.
  g.setLineDash(Number.isNaN(at(run.arrived, message)) ? [4, 6] : []);
  g.beginPath();
  g.moveTo(...point(begin));
  g.lineTo(...point(end));
  g.stroke();
  g.setLineDash([]);
  g.beginPath();
  g.moveTo(...point(end + 5));
  g.lineTo(...point(end - 9, 6));
  g.lineTo(...point(end - 9, -6));
  g.fill();
  // Stagger the numbers, so that steps between the same two members do not overlap.
  const [x, y] = point(begin + (end - begin) * (0.28 + 0.13 * (index % 4)));
  g.beginPath();
  g.arc(x, y, 10, 0, 7);
  g.fill();
  g.fillStyle = theme.page;
  g.font = '700 13px system-ui';
  g.textAlign = 'center';
  g.fillText(String(index + 1), x, y + 4.5);
}
