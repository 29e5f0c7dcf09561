/**
 * Draws the membership matrix: one row per observer, one column per subject. Bar height and colour both show the
 * status.
 */
import { at } from '../../../../reports/circle/at.ts';
import { ALIVE, DEAD, LEFT, STATES, SUSPECT } from '../../../../reports/circle/states.ts';
import type { PlaybackState } from '../playback-state.ts';
import { type Context2D, clearCanvas, contextOf, type Theme } from './canvas.ts';
import { isLargeCluster, isSmallCluster } from './cluster-canvas.ts';
import { STATUS_STYLES } from './member.ts';

interface GridGeometry {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

const FONT = '12px system-ui';

/** Returns the cell geometry. Small clusters get name labels along the edges, and flatter cells. */
function cellsOf(canvas: HTMLCanvasElement, { n, run }: PlaybackState): GridGeometry {
  const [left, top, aspect] = isSmallCluster(n) ? [widest(contextOf(canvas), run.members) + 10, 18, 0.72] : [0, 0, 1];
  const width = (canvas.clientWidth - left) / n;
  return { left, top, width, height: width * aspect };
}

function widest(g: Context2D, names: readonly string[]): number {
  g.font = FONT;
  return Math.max(...names.map((name) => g.measureText(name).width));
}

/**
 * Returns the observer and subject at a point. Undefined outside the rows; the subject is -1 on a label or the
 * diagonal.
 */
export function cellAt(
  canvas: HTMLCanvasElement,
  playback: PlaybackState,
  x: number,
  y: number,
): [observer: number, subject: number] | undefined {
  const { n } = playback;
  const { left, top, width, height } = cellsOf(canvas, playback);
  const [observer, subject] = [Math.floor((y - top) / height), Math.floor((x - left) / width)];
  if (observer < 0 || observer >= n) return undefined;
  return [observer, subject < 0 || subject >= n || subject === observer ? -1 : subject];
}

export function drawGrid(
  canvas: HTMLCanvasElement,
  playback: PlaybackState,
  observer: number,
  subject: number,
  theme: Theme,
): void {
  const { n } = playback;
  const cells = cellsOf(canvas, playback);
  const { left, top, width, height } = cells;
  canvas.style.height = `${Math.round(top + n * height) + 2}px`;
  const { g, w } = clearCanvas(canvas);
  if (isSmallCluster(n)) drawNames(g, playback, cells, theme);
  g.fillStyle = theme.panel;
  g.fillRect(left, top, w - left, height * n);
  if (isLargeCluster(n)) drawPixels(g, playback, w, theme);
  else for (const state of [ALIVE, LEFT, SUSPECT, DEAD]) drawState(g, playback, cells, state, theme);
  if (observer < 0) return;
  g.strokeStyle = theme.accent;
  g.lineWidth = 2;
  if (subject < 0) g.strokeRect(left + 1, top + observer * height, w - left - 2, height);
  else g.strokeRect(left + subject * width, top + observer * height, width, height);
}

function drawNames(g: Context2D, playback: PlaybackState, cells: GridGeometry, theme: Theme): void {
  const { left, top, width, height } = cells;
  const hasRoom = widest(g, playback.run.members) < width;
  g.fillStyle = theme.soft;
  for (let member = 0; member < playback.n; member++) {
    g.textAlign = 'center';
    if (hasRoom) g.fillText(playback.name(member), left + (member + 0.5) * width, top - 6);
    g.textAlign = 'right';
    g.fillText(playback.name(member), left - 6, top + (member + 0.5) * height + 4);
  }
}

function drawState(g: Context2D, { n, views }: PlaybackState, cells: GridGeometry, state: number, theme: Theme): void {
  const [name, statusHeight] = at(STATUS_STYLES, state);
  const gap = isSmallCluster(n) ? 2 : 0.6;
  const barHeight = Math.max(1.5, (cells.height - 2 * gap) * (statusHeight / at(STATUS_STYLES, DEAD)[1]));
  g.fillStyle = theme[name];
  views.forEach((status, cell) => {
    const [observer, subject] = [Math.floor(cell / n), cell % n];
    if (status !== state || observer === subject) return;
    const [x, bottom] = [cells.left + subject * cells.width, cells.top + (observer + 1) * cells.height];
    g.fillRect(x + gap, bottom - gap - barHeight, Math.max(1, cells.width - 2 * gap), barHeight);
  });
}

let pixels: HTMLCanvasElement | undefined;

/** Draws a large matrix with one pixel per pair. "Alive" is translucent, so that it is readable without colour. */
function drawPixels(g: Context2D, { n, views }: PlaybackState, w: number, theme: Theme): void {
  // Created lazily, because the worker loads this file too and has no `document`.
  pixels ??= document.createElement('canvas');
  pixels.width = pixels.height = n;
  const context = contextOf(pixels);
  const image = context.createImageData(n, n);
  const words = new Uint32Array(image.data.buffer);
  const colours = STATES.map((_, state) =>
    state === 0 ? 0 : pixelOf(theme[at(STATUS_STYLES, state)[0]], state === ALIVE),
  );
  for (let i = 0; i < words.length; i++) words[i] = colours[views[i] ?? 0] ?? 0;
  context.putImageData(image, 0, 0);
  g.imageSmoothingEnabled = n > 300;
  g.drawImage(pixels, 0, 0, w, w);
}

/** Converts `#rrggbb` to a little-endian RGBA pixel, with red in the lowest byte. */
function pixelOf(hex: string, isPale: boolean): number {
  const rgb = Number.parseInt(hex.slice(1), 16);
  const opacity = isPale ? 0x59000000 : 0xff000000;
  return (opacity | ((rgb & 0xff) << 16) | (rgb & 0xff00) | (rgb >> 16)) >>> 0;
}
