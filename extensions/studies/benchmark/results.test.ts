import { expect, it } from 'vitest';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import type { BenchmarkCell } from './cells.ts';
import { withOneRevision } from './results.ts';

const OLD = DEFINITIONS - 1;

it.each([
  [
    [OLD, OLD],
    [7, 7],
  ],
  [
    [OLD, DEFINITIONS],
    [undefined, 7],
  ],
  [
    [OLD - 1, OLD],
    [undefined, undefined],
  ],
])('rows of the revisions %j have the values %j', (revisions, values) => {
  const run = {
    seed: 's',
    verdict: 'valid',
    checked: [],
    folder: '',
    version: '',
    where: '',
    figures: { forming_ms: 7 },
  };
  const rows = revisions.map((definitions) => ({ cell: {} as BenchmarkCell, runs: [{ ...run, definitions }] }));
  expect(withOneRevision(rows).map(({ runs }) => runs[0]?.figures.forming_ms)).toEqual(values);
});
