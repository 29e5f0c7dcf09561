/**
 * What a run that ended before its plan did is evidence of: failures, and never a pass. Runs that wait out a bound are
 * the long ones, so leaving out all that a time limit ends would hide failures.
 */
import { Distribution } from '../facts/metrics/distribution.ts';
import { exitCode } from '../model/results/exit-code.ts';
import { splitStatistic } from '../model/results/measurements.ts';
import { isRecoveryMetric, RECOVERY_METRICS, type Recovery } from '../model/results/recoveries.ts';
import type { RunVerdict, SloResult } from '../model/verdict.ts';
import { MIN_USUAL_MS, SLOW_FACTOR } from './decision/levels.ts';

/**
 * The rest of the run could have lowered any other statistic. Outside recoveries, a sample may be censored only because
 * the final reads are missing, so the miss must be that of a completed one.
 */
function isMissedForGood({ metrics }: RunVerdict, slo: SloResult): boolean {
  const { metric, threshold, status, recoveries, never, measured, bounds } = slo;
  if (recoveries !== undefined) return recoveries.missed > 0;
  const { key, statistic } = splitStatistic(metric);
  if (status !== 'missed' || statistic !== 'max' || !threshold.startsWith('<')) return false;
  if (never === undefined || isRecoveryMetric(key.slice(key.lastIndexOf('/') + 1))) return true;
  const samples = metrics[key];
  const slowest = typeof samples === 'object' ? Distribution.of(samples)?.readCompleted('max') : undefined;
  return slowest !== undefined && slowest >= (bounds?.[0] ?? measured ?? Infinity);
}

/** Returns the run as a series counts it: its properties, its recoveries and its missed SLOs, but no other metric. */
export function evidenceIn(run: RunVerdict): RunVerdict {
  const { format, version, hearsay, seed, cluster, runDir, historyHash, properties, recoveries, steps } = run;
  const verdict = run.verdict === 'invalid' ? 'invalid' : 'unknown';
  const slos = run.slos.filter((slo) => isMissedForGood(run, slo));
  return {
    ...{ format, version, hearsay, seed, cluster, runDir, historyHash, properties, recoveries, steps, verdict, slos },
    exitCode: exitCode(verdict, { slos, slosLeftOut: [] }),
    metrics: {},
    isInterrupted: true,
  };
}

interface Run {
  readonly isInterrupted?: true | undefined;
  readonly recoveries?: readonly Recovery[] | undefined;
}

export const completedRuns = <Each extends Run>(runs: readonly Each[]): Each[] =>
  runs.filter(({ isInterrupted }) => !isInterrupted);

/**
 * Whether the run ended in a recovery that had already taken far longer than any of the completed runs. Any recovery
 * can be open at the end, so a shorter one says nothing.
 */
export function hasOverdueRecovery({ isInterrupted, recoveries = [] }: Run, others: readonly Run[]): boolean {
  const usual = completedRuns(others).flatMap((run) => run.recoveries ?? []);
  return RECOVERY_METRICS.some((metric) => {
    const [low = 0, high] = recoveries.at(-1)?.times[metric] ?? [];
    const lows = usual.flatMap(({ times }) => times[metric]?.[0] ?? []);
    const limit = SLOW_FACTOR * lows.reduce((a, b) => Math.max(a, b), MIN_USUAL_MS);
    return isInterrupted && high === null && lows.length > 0 && low > limit;
  });
}
