/** Formats a sweep as CSV, with a row per run: the setting's value, the seed, the verdict and all metrics. */

import { isConfigCaveat } from '../../../domain/model/systems/omitted-keys.ts';
import { readValue } from '../../../domain/slo/run-values.ts';
import type { SummarizedRun } from '../../../domain/slo/summary.ts';
import { csvLine } from '../../../util/csv.ts';
import { storedCaveats } from '../../app/text/caveat-lines.ts';

/** The runs for one value of the swept setting. */
export interface ValueRuns {
  readonly value: string;
  readonly runs: readonly SummarizedRun[];
}

export function sweepCsv(setting: string, rows: readonly ValueRuns[]): string {
  const names = [...new Set(rows.flatMap(({ runs }) => runs.flatMap(({ figures: metrics }) => Object.keys(metrics))))];
  const caveats = storedCaveats(rows.flatMap(({ runs }) => runs)).filter(isConfigCaveat);
  const note = caveats.length === 0 ? [] : [caveats.join('; ')];
  const lines = rows.flatMap(({ value, runs }) =>
    runs.map((run) =>
      csvLine([numberOrText(value), run.seed, run.verdict, ...names.map((name) => cellOf(run, name)), ...note]),
    ),
  );
  return csvLine([setting, 'seed', 'verdict', ...names, ...note.map(() => 'note')]) + lines.join('');
}

/** A value without an upper bound is written as `>12000`, so that it is not read as a measured one. */
function cellOf(run: SummarizedRun, name: string): number | string | undefined {
  const reading = readValue(run, name);
  return reading?.high === Number.POSITIVE_INFINITY ? `>${reading.low}` : reading?.value;
}

export const numberOrText = (text: string): number | string => (/^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text);
