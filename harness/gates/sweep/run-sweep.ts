/** Executes a sweep. Each value has an ordinary `--runs` directory. */

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import { exitCodeOfRuns } from '../../../domain/slo/outcome.ts';
import type { SloOverRuns } from '../../../domain/slo/over-runs.ts';
import { maskSetting } from '../../../util/mask.ts';
import type { OutputDirectory } from '../../app/execution/files.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { FILES } from '../../run/store/store.ts';
import { runSeries, type SeriesArm, seriesArm } from '../multi-run/repeat-series.ts';
import { writeSeriesFiles } from '../multi-run/result-files.ts';
import type { ValueRuns } from './csv.ts';
import type { Sweep } from './parse-sweep.ts';
import { openThreads } from './threads.ts';

export interface SweepRequest {
  readonly sweep: Sweep;
  /** Runs per value. */
  readonly runs: number;
  readonly parallel: number | undefined;
  readonly target: RunTarget;
  planOf(value: string, run: number): Plan;
}

export interface ValueResult extends ValueRuns {
  /** Relative to the sweep's directory. */
  readonly directory: string;
  /** Undefined without an SLO file. */
  readonly slos: readonly SloOverRuns[] | undefined;
  readonly exitCode: number;
}

/** If interrupted, resolves to the rounds that are complete. */
export async function runSweep(
  request: SweepRequest,
  output: OutputDirectory,
  log: (line: string) => void,
): Promise<ValueResult[]> {
  const {
    sweep: { setting, values },
    runs,
    parallel,
    target,
    planOf,
  } = request;
  const arms: (SeriesArm & Pick<ValueResult, 'value' | 'directory'>)[] = [];
  let executor: ReturnType<typeof openThreads>;
  try {
    for (const given of values) {
      // Planning finds out whether the value is a secret, which must not name a directory.
      await planOf(given, 1);
      const value = maskSetting(setting.key, given) === given ? given : `masked-${arms.length + 1}`;
      const directory = encodeURIComponent(`${setting.key}-${value}`);
      const series = { dir: join(output.path, directory), name: `${setting.key}=${value}`, runs, target };
      arms.push({ ...(await seriesArm({ ...series, planOf: (run) => planOf(given, run) })), value, directory });
    }
    const threads = Math.min(parallel ?? values.length, availableParallelism());
    executor = openThreads(target, planOf(values[0] ?? '', 1), threads);
  } catch (error) {
    output.discard();
    throw error;
  }
  await runSeries({
    arms,
    runs,
    parallel,
    output,
    executor,
    log,
    onRun(_, run, arm) {
      if (arm === arms.at(-1)) log(`run ${run} of ${runs}`);
    },
  }).finally(() => executor?.end());
  const results: ValueResult[] = [];
  for (const { value, directory, dir, name, series } of arms) {
    const summary = series.summary();
    // A page would take longer than the value's simulations.
    const report = executor === undefined ? join(dir, FILES.report) : undefined;
    const interruptedOf = summary.runs.length < runs ? runs : undefined;
    if (summary.runs.length > 0) await writeSeriesFiles({ dir, name, summary, report, interruptedOf });
    results.push({ value, runs: summary.runs, directory, slos: summary.slos, exitCode: exitCodeOfRuns(summary) });
  }
  return results;
}
