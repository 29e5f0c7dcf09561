import { expect, it } from 'vitest';
import { sampledRun } from '../../../domain/facts/metrics/resources.testkit.ts';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { runValuesOf } from '../../../domain/slo/run-values.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';

/** Older histories do not count processes. */
function sideOf(memoryBytes: number, processes?: number) {
  const values = runValuesOf(sampledRun(5, () => ({ memoryBytes, cpuMs: 0, openFiles: 9, diskBytes: 1, processes })));
  const runs = Array.from({ length: 10 }, (_, run) => ({ seed: `${run}`, verdict: 'valid', checked: [], ...values }));
  return { definitions: DEFINITIONS, runs };
}

it('does not compare corrected resources with those computed from older histories', () => {
  const comparison = compareRuns(sideOf(577e6), sideOf(522e6, 5));
  const skipped = comparison.skipped.filter(({ isDue }) => isDue).map(({ figure }) => figure.name);
  expect(skipped).toEqual(['cpu_cores', 'busiest_cpu_cores', 'memory_bytes', 'open_files']);
  expect(exitCodeOf(comparison)).toBe(2);
});

it.each([undefined, 5])('compares resources that both sides measured alike (%s)', (processes) => {
  expect(exitCodeOf(compareRuns(sideOf(122e6, processes), sideOf(522e6, processes)))).toBe(3);
});
