/** Draws the timeline of the whole run: the faults, and the number of suspicions and dead marks over time. */

import { at } from '../../../../reports/circle/at.ts';
import { faultColour } from '../../../../reports/palette.ts';
import { faultTitle } from '../fault-labels.ts';
import { BINS, type Recording } from '../recording.ts';
import { type Context2D, clearCanvas, FOREGROUND, strokeLine, type Theme } from './canvas.ts';

const MARGIN_PX = 8;
const SCALE_HEIGHT = 18;
const ROW_PX = 19;
/** An area can hold its label where it is higher than this fraction of the peak. */
const MIN_LABEL_FRACTION = 0.55;

interface Axis {
  readonly g: Context2D;
  readonly theme: Theme;
  readonly run: Recording;
  readonly baseline: number;
  x(ms: number): number;
}

export function drawTimeLine(canvas: HTMLCanvasElement, run: Recording, ms: number, theme: Theme): void {
  const { g, w, h } = clearCanvas(canvas);
  const x = (time: number): number => MARGIN_PX + (time / run.endMs) * (w - 2 * MARGIN_PX);
  const axis = { g, theme, run, baseline: h - SCALE_HEIGHT, x };
  g.font = '12px system-ui';
  g.fillStyle = theme.panel;
  g.fillRect(MARGIN_PX, 0, w - 2 * MARGIN_PX, axis.baseline);
  drawCurves(axis);
  // Blank out the part that has not been simulated yet.
  if (run.readyMs !== undefined) g.clearRect(x(run.readyMs), 0, w, axis.baseline);
  drawFaults(axis);
  if (run.faults.length > 0) drawHeal(axis, w);
  drawScale(axis, w, h);
  g.fillStyle = theme.ink;
  g.fillRect(x(ms) - 1, 0, 2, axis.baseline);
  g.beginPath();
  g.moveTo(x(ms) - 7, axis.baseline + 9);
  g.lineTo(x(ms) + 7, axis.baseline + 9);
  g.lineTo(x(ms), axis.baseline - 3);
  g.fill();
}

function drawCurves({ g, theme, run, baseline, x }: Axis): void {
  const [falsePositives = [], suspected = [], detected = []] = run.curves;
  const curves = run.tracksRumor
    ? [{ curve: falsePositives, colour: theme.heard, text: 'received' }]
    : [
        { curve: detected, colour: theme.soft, text: 'crash detected' },
        { curve: suspected, colour: theme.suspect, text: 'suspected' },
        { curve: falsePositives, colour: theme.dead, text: 'false positives' },
      ];
  const peak = Math.max(1e-9, ...curves.flatMap(({ curve }) => [...curve]));
  const binX = (bin: number): number => x((bin / BINS) * run.endMs);
  g.globalAlpha = 0.8;
  for (const { curve, colour } of curves) {
    g.fillStyle = colour;
    g.beginPath();
    g.moveTo(binX(0), baseline);
    for (let bin = 0; bin < BINS; bin++) {
      const y = baseline - (at(curve, bin) / peak) * (baseline - 26);
      g.lineTo(binX(bin), y);
      g.lineTo(binX(bin + 1), y);
    }
    g.lineTo(binX(BINS), baseline);
    g.fill();
  }
  g.globalAlpha = 1;
  g.textAlign = 'center';
  g.fillStyle = FOREGROUND;
  /** The x ranges that labels already occupy. False positives are labelled first, so they win over suspicions. */
  const taken: (readonly [from: number, to: number])[] = [];
  for (const { curve, text } of curves.toReversed()) {
    const first = curve.findIndex((fraction: number) => fraction > MIN_LABEL_FRACTION * peak);
    let last = first;
    while (first >= 0 && at(curve, last + 1) > MIN_LABEL_FRACTION * peak) last++;
    const [from, to] = [binX(first), binX(last + 1)];
    const [middle, halfWidth] = [(from + to) / 2, g.measureText(text).width / 2 + 3];
    const isFree = taken.every(([left, right]) => middle + halfWidth < left || middle - halfWidth > right);
    if (first < 0 || to - from < 2 * halfWidth || !isFree) continue;
    taken.push([middle - halfWidth, middle + halfWidth]);
    g.fillText(text, middle, baseline - 7);
  }
}

/** Draws each fault as a labelled bar. Overlapping faults go on separate rows. */
function drawFaults({ g, theme, run, x }: Axis): void {
  const ends: number[] = [];
  g.textAlign = 'left';
  for (const fault of run.faults) {
    const free = ends.findIndex((end) => end <= fault.atMs);
    const row = free < 0 ? ends.length : free;
    ends[row] = fault.untilMs;
    const [left, y] = [x(fault.atMs), 3 + row * ROW_PX];
    g.fillStyle = faultColour(fault.kind);
    g.strokeStyle = theme.page;
    g.lineWidth = 1.5;
    g.beginPath();
    g.roundRect(left, y, Math.max(5, x(Math.min(fault.untilMs, run.endMs)) - left), ROW_PX - 2, 3);
    g.fill();
    g.stroke();
    g.save();
    g.clip();
    g.fillStyle = '#fff';
    g.fillText(faultTitle(run.members, fault), left + 6, y + 13);
    g.restore();
  }
}

function drawHeal({ g, theme, run, baseline, x }: Axis, w: number): void {
  const left = x(run.loadMs);
  g.strokeStyle = g.fillStyle = theme.good;
  g.lineWidth = 1.5;
  strokeLine(g, { x: left, y: 0 }, { x: left, y: baseline }, [5, 3]);
  if (w - left > 80) g.fillText('end of load', left + 5, 14);
}

function drawScale({ g, theme, x }: Axis, w: number, h: number): void {
  g.fillStyle = theme.soft;
  g.textAlign = 'center';
  const tickSeconds = [0.5, 1, 2, 5, 10, 20].find((seconds) => x(seconds * 1000) - x(0) > 55) ?? 60;
  for (let second = 0; x(second * 1000) <= w - 12; second += tickSeconds)
    g.fillText(`${second}${second === 0 ? ' s' : ''}`, x(second * 1000), h - 4);
}
