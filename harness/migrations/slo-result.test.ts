import { expect, test } from 'vitest';
import { migrateSummary } from './summary.ts';

test.each([
  [
    { runs: 3, met: true },
    { runs: 3, status: 'met' },
  ],
  [
    { runs: 3, met: false },
    { runs: 3, status: 'missed' },
  ],
  [
    { runs: 3, met: false, status: 'unknown' },
    { runs: 3, status: 'unknown' },
  ],
  [{ runs: 0, met: false }, { runs: 0 }],
  [
    { runs: 3, status: 'met' },
    { runs: 3, status: 'met' },
  ],
])('the stored SLO %j is read as %j', (stored, expected) => {
  for (const definitions of [1, 5]) expect(migrateSummary({ definitions, slos: [stored] }).slos).toEqual([expected]);
});
