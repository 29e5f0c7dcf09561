import { expect, test } from 'vitest';
import { fixtureJson } from '../test/compat/fixtures.testkit.ts';
import { migrateSummary } from './summary.ts';
import { migrateVerdict } from './verdict.ts';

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

test('a fraction of recoveries without a lower bound gets the trivial one, and any other keeps its own', () => {
  const stored = fixtureJson('5af9efc/run-steps/verdict.json');
  const [slo] = stored.slos;
  expect(migrateVerdict(stored).slos[0]?.recoveries).toEqual({ ...slo.recoveries, atLeast: 0 });
  const recoveries = { ...slo.recoveries, atLeast: 0.4 };
  expect(migrateSummary({ slos: [{ ...slo, recoveries }] }).slos).toMatchObject([{ recoveries }]);
});
