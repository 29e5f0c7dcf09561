/** Merges the runs of several benchmarks, for `hearsay merge`. */
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SUMMARY_FILE } from '../../../domain/slo/summary.ts';
import { readStoredDefinitions, storeDefinitions } from './corpus.ts';

export const isBenchmark = (dir: string): boolean => existsSync(join(dir, 'scenarios'));

/**
 * Copies and renumbers all finished runs, including those of systems and scenarios unknown to this version. Returns the
 * count.
 */
export async function mergeBenchmarks(sourceDirs: readonly string[], out: string): Promise<number> {
  /** Runs copied so far, by the directory of their system, settings and scenario. */
  const counts = new Map<string, number>();
  let total = 0;
  for (const source of sourceDirs) {
    const { scenarios, contenders } = await readStoredDefinitions(source);
    storeDefinitions(out, 'scenarios', scenarios);
    storeDefinitions(out, 'systems', contenders);
    const files = readdirSync(source, { recursive: true, encoding: 'utf8' });
    const runs = files
      .filter((file) => /[\\/]run-\d+$/.test(dirname(file)) && file.endsWith(SUMMARY_FILE))
      .map(dirname);
    for (const run of runs.sort()) {
      const cell = dirname(run);
      const number = (counts.get(cell) ?? 0) + 1;
      counts.set(cell, number);
      cpSync(join(source, run), join(out, cell, `run-${number}`), { recursive: true });
      total++;
    }
  }
  return total;
}
