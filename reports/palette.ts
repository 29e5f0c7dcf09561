import { kindOf } from '../nemesis/registry.ts';

/**
 * The Okabe-Ito palette, which is safe for common kinds of colour blindness. Charts repeat the meaning in shape or
 * height.
 */
export const PALETTE = {
  ok: '#009e73',
  fail: '#d55e00',
  info: '#cc79a7',
  alive: '#56b4e9',
  suspect: '#e69f00',
  dead: '#d55e00',
  left: '#999999',
  up: '#b9d9ea',
  paused: '#7a7a7a',
  old: '#999999',
  new: '#0072b2',
  theory: '#000000',
} as const;

/** Default series colours, in order of use. */
export const SERIES_COLOURS: readonly string[] = [
  '#0072b2',
  '#d55e00',
  '#009e73',
  '#cc79a7',
  '#e69f00',
  '#56b4e9',
  '#8c6d1f',
  '#7f5fc2',
  '#808080',
  '#b2182b',
  '#66a61e',
  '#1b9e9e',
];

export function seriesColour(index: number): string {
  return SERIES_COLOURS[index % SERIES_COLOURS.length] ?? '#808080';
}

export function faultColour(kind: string): string {
  return kindOf({ type: kind }).colour;
}
