import { expect, it } from 'vitest';
import { heatMap, matrixTable } from './traffic-matrix.ts';

const matrix = {
  hosts: [{ name: '<i>', region: '<u>' }, { name: 'n2' }, { name: 'n3' }],
  rates: [
    [undefined, 900, 800],
    [200, undefined, undefined],
    [0, undefined, undefined],
  ],
};

it('the table has a row for each sender, and tells packets without payload from none', () => {
  const cells = Array.from(matrixTable(matrix).text.matchAll(/<td[^>]*>([^<]*)/g), ([, text]) => text);
  expect(cells).toEqual(['–', '900 B/s', '800 B/s', '200 B/s', '–', '–', '0 B/s', '–', '–']);
});

it('the heat map joins neighbours of one shade', () => {
  const paths = Array.from(heatMap(matrix).text.matchAll(/shade(\d)" d="([^"]*)/g), ([, shade, d]) => [shade, d]);
  expect(Object.fromEntries(paths)).toEqual({ 0: 'M1 0.5H3', 1: 'M0 1.5H1', 4: 'M0 2.5H1' });
});

it('names stay text', () => {
  expect(matrixTable(matrix).text + heatMap(matrix).text).not.toMatch(/<[iu]>/);
});
