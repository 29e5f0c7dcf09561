import { SharedBudget } from '../budget/shared-budget.ts';
import type { SeriesSummary } from '../multi-run/series-summary.ts';
import type { PlannedScenario } from './plan-scenario.ts';
import { runScenario, writeScenario } from './run-scenario.ts';

/** Runs one scenario without a time limit, and writes its result to `dir`. */
export async function runAlone(planned: PlannedScenario, dir: string): Promise<SeriesSummary> {
  const [{ signal }, log] = [new AbortController(), () => undefined];
  const context = { dir, signal, budget: new SharedBudget([planned.scenario.name], signal), log, onRun: log };
  return writeScenario(planned, await runScenario(planned, context), context);
}
