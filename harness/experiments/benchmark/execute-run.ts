/** Executes one run of a benchmark cell. */
import { join } from 'node:path';
import { runIntoDirectory } from '../../app/execution/run-once.ts';
import { writeSummary } from '../../app/execution/run-summary.ts';
import { checkPlacement } from '../../app/options/plan-from-options.ts';
import { subjectOf } from '../../app/subjects/choose-subject.ts';
import type { CheckContext } from '../../facts/checker.ts';
import type { Stratum } from '../../plan/fault-shift.ts';
import { machineText } from '../../run/run-and-store.ts';
import { writeAtomically } from '../../run/store/store.ts';
import type { SummarizedRun } from '../../slo/summary.ts';
import { planOf } from './cell-plan.ts';
import { type BenchmarkCell, type ContenderSetup, MACHINE_FILE, runDirectory } from './cells.ts';
import { ineffectiveFaultReason } from './ineffective-faults.ts';
import { summarizeForBenchmark } from './run-figures.ts';

/**
 * Executes and stores one run. Resolves to undefined if interrupted. Rejects if a fault had no observed effect, since the metrics would not
 * describe the scenario. The summary is written last, so a run without one is repeated on resume.
 */
export async function executeRun(
  out: string,
  cell: BenchmarkCell,
  { cluster, subject: chosen }: ContenderSetup,
  stratum: Stratum,
  signal: AbortSignal,
): Promise<SummarizedRun | undefined> {
  const { run } = stratum;
  const { contender, scenario, column } = cell;
  const dir = join(out, runDirectory(cell, run));
  checkPlacement({}, cluster, scenario.members);
  const plan = await planOf(cell, chosen, stratum);
  const subject = subjectOf(plan, chosen);
  const name = `${contender.title}, ${scenario.name}, ${column}, run ${run}`;
  const contexts: CheckContext[] = [];
  const onChecked = (found: CheckContext) => contexts.push(found);
  const verdict = await runIntoDirectory({ plan, cluster, subject, signal, run: name, onChecked }, dir);
  const context = contexts.at(-1);
  if (verdict === undefined || context === undefined) return undefined;
  const result = summarizeForBenchmark(verdict, context, scenario);
  if (result.isOverloaded === true) return result;
  const noEffect = ineffectiveFaultReason(verdict.properties);
  if (noEffect !== undefined) throw new Error(noEffect);
  writeAtomically(join(dir, MACHINE_FILE), `${machineText()}, ${new Date().toISOString().slice(0, 10)}\n`);
  writeSummary(dir, plan, { cluster, version: await subject.version?.(), runs: [result] });
  return result;
}
