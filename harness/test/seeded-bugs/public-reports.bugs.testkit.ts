/** The rows of corpus/public-reports.md that have a simulated stand-in, each with the symptom of its report. */
import { expect } from 'vitest';
import { EXPRESSED_REPORTS, isSimulated, runReport } from '../e2e/public-reports.testkit.ts';
import { propertyOf } from '../e2e/scenario.testkit.ts';
import type { SeededBug } from './seeded-bug.testkit.ts';

export const BUGS: readonly SeededBug[] = EXPRESSED_REPORTS.filter(isSimulated).map((row) => ({
  flaw: `the bug of ${row.name} (${row.symptom})`,
  violates: row.properties,
  async run(isFlawed) {
    const { verdict, properties } = await runReport(
      isFlawed ? row.command : row.command.replace(/bug=\S+/, 'bug=none'),
    );
    expect(propertyOf(properties, 'fault-effect').verdict).toBe('valid');
    expect(verdict).toBe(isFlawed ? 'invalid' : 'valid');
    return properties;
  },
}));
