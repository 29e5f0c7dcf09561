/** Stored runs with given values, for tests of the statistics. */
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import type { BenchmarkRun } from './cells.ts';
import { FIGURES } from './run-figures.ts';

export const runWith = (figures: BenchmarkRun['figures'], overrides: Partial<BenchmarkRun> = {}): BenchmarkRun => ({
  seed: 's',
  verdict: 'valid',
  checked: [],
  figures: { [FIGURES.probedMembers]: 0, ...figures },
  folder: '',
  version: undefined,
  where: '',
  definitions: DEFINITIONS,
  ...overrides,
});

/** A run that detects the crash after this many seconds, or with null not within 50 s. */
export function detecting(seconds: number | null, figures: BenchmarkRun['figures'] = {}): BenchmarkRun {
  const bounds = seconds === null ? { 'detection_ms.max': [50_000, null] as const } : undefined;
  return runWith({ 'detection_ms.max': (seconds ?? 50) * 1000, ...figures }, { bounds });
}
