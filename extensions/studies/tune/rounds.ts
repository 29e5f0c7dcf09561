/**
 * Executes the runs of `hearsay tune`. In each round every configuration runs once, with the same seed. Rounds with the
 * requested faults alternate with rounds that have only packet loss.
 */
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { combineVerdicts } from '../../../domain/model/verdict.ts';
import { type SummarizedRun, summarize, uncountedLines } from '../../../domain/slo/summary.ts';
import type { OutputDirectory } from '../../../harness/app/execution/files.ts';
import type { BatchRunResult, RunTarget } from '../../../harness/app/execution/run-once.ts';
import { runExperiment } from '../../../harness/gates/runner/experiment.ts';
import type { StopReason } from '../../../harness/gates/runner/schedule.ts';

export const CONDITIONS = ['faults', 'loss'] as const;
export type Condition = (typeof CONDITIONS)[number];

/** The runs of one configuration, including discarded ones. */
export interface ConfigurationRuns {
  readonly faults: SummarizedRun[];
  readonly loss: SummarizedRun[];
  /**
   * The number of loss-only runs, excluding discarded ones, in which a running member was marked dead or needlessly
   * failed over.
   */
  falsePositiveRuns: number;
}

export interface TuneConfiguration {
  /** Used in directory names. */
  readonly name: string;
  planOf(condition: Condition, run: number): Plan;
}

/** Tuning stops at the round count or the time budget, whichever comes first. */
export interface TuneBudget {
  /** Rounds per condition (requested faults, or loss only). */
  readonly rounds: number;
  readonly budgetMs: number;
}

interface TuneRequest extends TuneBudget {
  /** The first entry is the current configuration. */
  readonly configurations: readonly TuneConfiguration[];
  readonly target: RunTarget;
  readonly parallel: number | undefined;
  /** Where to store all runs. If undefined, none are stored. */
  readonly directory: OutputDirectory | undefined;
  log(line: string): void;
}

export interface TuneRounds {
  /** In the order of the request's configurations. */
  readonly measured: readonly ConfigurationRuns[];
  readonly ended: StopReason;
  readonly tookMs: number;
}

const conditionOf = (round: number): Condition => (round % 2 === 1 ? 'faults' : 'loss');
const runOf = (round: number): number => Math.ceil(round / 2);

export async function runRounds(request: TuneRequest): Promise<TuneRounds> {
  const { configurations, rounds, budgetMs, target, parallel, directory, log } = request;
  const arms = configurations.map(({ name, planOf }) => ({
    target,
    planOf: (round: number) => planOf(conditionOf(round), runOf(round)),
    directoryOf: (round: number) =>
      directory && join(directory.path, `${name}-${conditionOf(round)}`, `run-${runOf(round)}`),
    labelOf: (round: number) => `${name}, ${conditionOf(round)}, run ${runOf(round)}`,
    measured: { faults: [], loss: [], falsePositiveRuns: 0 } as ConfigurationRuns,
  }));
  const startMs = performance.now();
  const ended = await runExperiment({
    arms,
    runs: rounds * CONDITIONS.length,
    parallel,
    budgetMs,
    output: directory,
    log,
    measure: ({ verdict }) => verdict,
    // Settings are compared by their times.
    isConclusive: () => false,
    onRound(results, round) {
      const condition = conditionOf(round);
      log(`run ${runOf(round)} of each setting, ${condition === 'faults' ? 'with the faults' : 'with 5% loss'}`);
      const summarized = results.map(({ arm: { measured }, result }) => {
        const run = summarize({ ...result, verdict: combineVerdicts(result.properties) });
        measured[condition].push(run);
        if (condition === 'loss' && run.isOverloaded !== true && hadFalsePositive(result)) measured.falsePositiveRuns++;
        return run;
      });
      for (const line of uncountedLines(summarized)) log(line);
    },
    onError: (error) => log(`discarded a run that failed: ${error instanceof Error ? error.message : error}`),
  });
  return { measured: arms.map(({ measured }) => measured), ended, tookMs: performance.now() - startMs };
}

function hadFalsePositive(run: BatchRunResult): boolean {
  const falsePositiveRate = readMetric(run, 'false_deaths_per_member_hour')?.value ?? 0;
  const failovers = run.properties.find(({ name }) => name === 'needless-failover')?.violations ?? 0;
  return falsePositiveRate > 0 || failovers > 0;
}
