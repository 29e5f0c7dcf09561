/** Only the new build is held to SLOs. If the old one misses them too, the change is probably not the cause. */
import { specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import { isRecoveryMetric } from '../../../domain/model/results/recoveries.ts';
import { sloKey } from '../../../domain/slo/run-totals.ts';
import { readValue } from '../../../domain/slo/run-values.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { meetsThreshold, parseSloThreshold } from '../../../domain/slo/threshold.ts';

/** Returns a remark for each missed SLO whose threshold the old build missed too, by its `sloKey`. */
export function missedByBaseline(
  { runs }: Pick<Summary, 'runs'>,
  { slos = [] }: Pick<Summary, 'slos'>,
): Record<string, string> {
  const remarks = slos.flatMap(({ metric, status, threshold: text }) => {
    const threshold = parseSloThreshold(text, specOfName(metric)?.unit ?? 'count');
    if (status !== 'missed' || 'what' in threshold) return [];
    const values = runs.flatMap((run) =>
      isRecoveryMetric(metric)
        ? (run.recoveries ?? []).flatMap(({ times }) => times[metric]?.[0] ?? [])
        : (readValue(run, metric)?.low ?? []),
    );
    const { length } = values.filter((value) => !meetsThreshold(threshold, value));
    const noun = isRecoveryMetric(metric) ? 'recoveries' : 'runs';
    return length === 0
      ? []
      : [
          [
            sloKey({ metric, threshold: text }),
            `the old build missed the threshold too, in ${length} of ${values.length} ${noun}`,
          ],
        ];
  });
  return Object.fromEntries(remarks);
}
