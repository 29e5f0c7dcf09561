/** Estimates how many runs per setting fit the budget, and how many are needed for a significant result. */

import type { Plan } from '../../../domain/model/plan.ts';
import { minRuns } from '../../../domain/slo/compare.ts';
import { countedRuns } from '../../../domain/slo/summary.ts';
import { UserError } from '../../../util/errors.ts';
import { plural } from '../../../util/format.ts';
import { CONDITIONS, type TuneBudget, type TuneRounds } from './rounds.ts';
import { runsToDecide, type TuneResult } from './summary.ts';

export const MAX_RUNS = 100;

/**
 * The number of metrics that typically vary between runs of a real system, per condition (requested faults, or loss
 * only).
 */
const VARYING_METRICS = 3;
/** Run time relative to the load duration, allowing for bootstrap and convergence. */
const OVERHEAD_FACTOR = 1.2;

/** Returns the flags that allow `runs` runs per setting. */
export function flagsFor(runs: number, neededMs: number, { rounds, budgetMs }: TuneBudget): string {
  const byTime = neededMs > budgetMs ? [`--for ${Math.ceil(neededMs / 60_000)}m`] : [];
  return [...(runs > rounds || byTime.length === 0 ? [`--max-runs ${runs}`] : []), ...byTime].join(' ');
}

/**
 * Estimates in advance whether the time budget suffices. Throws a UserError if it does not allow one run per setting
 * and condition (requested faults, or loss only).
 */
export function forecast(plan: Plan, configurations: number, concurrency: number, budget: TuneBudget): string {
  const { rounds, budgetMs } = budget;
  const roundMs = Math.ceil(configurations / concurrency) * plan.closing.healAtMs * OVERHEAD_FACTOR;
  const runs = Math.min(rounds, Math.floor(budgetMs / (CONDITIONS.length * roundMs)));
  const requiredRuns = minRuns((configurations - 1) * CONDITIONS.length * VARYING_METRICS);
  const hint = `detecting a difference takes about ${requiredRuns} runs: ${flagsFor(requiredRuns, requiredRuns * CONDITIONS.length * roundMs, budget)}`;
  if (runs === 0) throw new UserError('--for is too short for a run of each setting', formatMinutes(budgetMs), hint);
  return `about ${plural(runs, 'run')} of each setting in ${formatMinutes(budgetMs)}${runs < requiredRuns ? `; ${hint}` : ''}\n`;
}

export const formatMinutes = (ms: number): string =>
  ms < 60_000 ? `${Math.round(ms / 1000)} s` : `${Math.round(ms / 60_000)} min`;

/** Suggests the flags needed to resolve undecided results. */
export function moreRunsHint(rounds: TuneRounds, budget: TuneBudget, results: readonly TuneResult[]): string[] {
  const { tookMs, measured } = rounds;
  const needed = runsToDecide(results);
  if (needed === undefined || needed > MAX_RUNS) return [];
  const counted = countedRuns(measured.flatMap(({ faults, loss }) => [...faults, ...loss])).length;
  const perRunMs = (tookMs * CONDITIONS.length * measured.length) / counted;
  const fewer = results.length === 1 ? '' : ', or fewer settings with --try';
  const flags = flagsFor(needed, needed * perRunMs, budget);
  return [`undecided results need about ${needed} runs of each setting: ${flags}${fewer}`];
}
