/** Shared canvas helpers: sizing for the screen, theme colours, and marks that differ in shape as well as colour. */

import { at } from '../../../../reports/circle/at.ts';
import type { Position } from '../../../../reports/circle/circle.ts';
import { seriesColour } from '../../../../reports/palette.ts';

/**
 * Names of the style sheet's CSS colour variables. `ink`: text; `soft`: muted text; `heard`: has the rumor; `cut`:
 * partition.
 */
const COLOUR_NAMES = [
  'ink',
  'soft',
  'page',
  'panel',
  'line',
  'alive',
  'suspect',
  'dead',
  'heard',
  'cut',
  'accent',
  'good',
] as const;
export type ColourName = (typeof COLOUR_NAMES)[number];
export type Theme = Readonly<Record<ColourName, string>>;
/** Foreground for text and symbols on status and fault colours, which are the same in dark mode. */
export const FOREGROUND = '#111';

export type Context2D = CanvasRenderingContext2D;

export function readTheme(): Theme {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(COLOUR_NAMES.map((name) => [name, style.getPropertyValue(`--${name}`).trim()])) as Theme;
}

/** Clears the canvas, scales it to the device pixel ratio, and returns its context and CSS size. */
export function clearCanvas(canvas: HTMLCanvasElement): Readonly<{ g: Context2D; w: number; h: number }> {
  const [w, h, pixelRatio] = [canvas.clientWidth, canvas.clientHeight, Math.min(2, devicePixelRatio)];
  if (canvas.width !== Math.round(w * pixelRatio) || canvas.height !== Math.round(h * pixelRatio)) {
    canvas.width = Math.round(w * pixelRatio);
    canvas.height = Math.round(h * pixelRatio);
  }
  const g = contextOf(canvas);
  g.setTransform(pixelRatio, 0, 0, pixelRatio, 0, 0);
  g.clearRect(0, 0, w, h);
  return { g, w, h };
}

export function contextOf(canvas: HTMLCanvasElement): Context2D {
  const context = canvas.getContext('2d');
  if (context === null) throw new TypeError('this browser does not support canvas');
  return context;
}

/** Series colours that cannot be mistaken for a status colour. */
const KIND_COLOURS = [6, 7, 11, 3, 10, 8, 0, 2].map(seriesColour);

export const kindColour = (kind: number): string => at(KIND_COLOURS, kind % KIND_COLOURS.length);
export const kindMark = (kind: number): string => at('●■▲', kind % 3);

/**
 * Adds a disc (`kind` 0), a square (1) or a triangle (2) to the path, repeating for higher kinds. An arc of 7 radians
 * is a full circle.
 */
export function addMark(path: Path2D, kind: number, x: number, y: number, size: number): void {
  if (kind % 3 === 0) {
    path.moveTo(x + size, y);
    path.arc(x, y, size, 0, 7);
  } else if (kind % 3 === 1) path.rect(x - size, y - size, 2 * size, 2 * size);
  else {
    path.moveTo(x, y - size * 1.5);
    path.lineTo(x + size * 1.4, y + size);
    path.lineTo(x - size * 1.4, y + size);
    path.closePath();
  }
}

export function addCross(path: Path2D, x: number, y: number, size: number): void {
  path.moveTo(x - size, y - size);
  path.lineTo(x + size, y + size);
  path.moveTo(x + size, y - size);
  path.lineTo(x - size, y + size);
}

export function strokeLine(g: Context2D, from: Position, to: Position, dashes: readonly number[]): void {
  g.setLineDash([...dashes]);
  g.beginPath();
  g.moveTo(from.x, from.y);
  g.lineTo(to.x, to.y);
  g.stroke();
  g.setLineDash([]);
}

/** Draws text with an outline in the page colour, so that it stays readable on top of lines. */
export function drawLabel(g: Context2D, text: string, x: number, y: number, colour: string, { page }: Theme): void {
  g.strokeStyle = page;
  g.lineWidth = 4;
  g.lineJoin = 'round';
  g.strokeText(text, x, y);
  g.fillStyle = colour;
  g.fillText(text, x, y);
}
