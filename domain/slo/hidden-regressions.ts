/** Keeps requests that were sent late from hiding latency from a comparison. */
import { LATENCY_METRICS } from '../facts/metrics/declarations/load.ts';
import { specOfName } from '../facts/metrics/format-metric.ts';
import { describeLag } from '../model/results/lag.ts';
import type { ComparedRow, SkippedMetric } from './compare.ts';
import type { RunValues } from './run-values.ts';

/** The lag of hearsay's timers differs by this much between runs of one build. */
const JITTER_MS = 10;

/** Returns the run with its latencies counted from the planned sending. */
export function asPlanned<Run extends RunValues>(run: Run): Run {
  const { fromPlan } = run;
  if (fromPlan === undefined) return run;
  const exceptLatencies = Object.entries(run.bounds ?? {}).filter(([name]) => !(name in fromPlan.figures));
  return {
    ...run,
    figures: { ...run.figures, ...fromPlan.figures },
    bounds: { ...Object.fromEntries(exceptLatencies), ...fromPlan.bounds },
    completed: { ...run.completed, ...fromPlan.completed },
  };
}

/**
 * Returns the latencies that are worse only from the planned sending, and whether more runs may show one. The delay may
 * be the client's own, so they are no regressions.
 */
export function hiddenRegressions(
  measured: readonly ComparedRow[],
  planned: readonly ComparedRow[],
  after: readonly RunValues[],
): { readonly skipped: SkippedMetric[]; readonly isSuspected: boolean } {
  const lags = after.flatMap(({ fromPlan }) => fromPlan?.lag ?? []);
  const lag = lags.find(({ by }) => by === 'adapter') ?? { by: 'hearsay' };
  const { cause, advice } = describeLag(lag);
  const hidden = planned.filter(({ figure: { name }, before, after }) => {
    const row = measured.find(({ figure }) => figure.name === name);
    if (row === undefined || row.change === 'worse') return false;
    return (
      LATENCY_METRICS.includes(specOfName(name)?.name ?? '') && after - row.after > before - row.before + JITTER_MS
    );
  });
  const reason = `${cause}, and from the planned sending the new side is slower; ${advice}`;
  return {
    skipped: hidden.flatMap(({ figure, change, isFarWorse }) =>
      change === 'worse' || isFarWorse ? { figure, reason, isDue: true } : [],
    ),
    isSuspected: hidden.some((row) => row.isSuspected || row.isFarWorse),
  };
}

/** Returns why a comparison must not pass if a blocked driver may have hidden a violation of the new side. */
export function blockedRunDoubts(after: readonly (RunValues & { readonly verdict: string })[]): string[] {
  const run = after.find(({ verdict, fromPlan }) => verdict === 'unknown' && fromPlan?.lag.by === 'adapter');
  if (run?.fromPlan === undefined) return [];
  const { cause, advice } = describeLag(run.fromPlan.lag);
  return [`${cause} in a run that is unknown; ${advice}`];
}
