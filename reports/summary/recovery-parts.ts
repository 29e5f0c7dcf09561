/** Says which parts of a recovery took how long, since each has a timer of its own to tune. */
import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import { partMetric, RECOVERY_PARTS, type Recovery, type RecoveryPart } from '../../domain/model/results/recoveries.ts';
import { plural } from '../../util/format.ts';
import { readValue } from './values.ts';

const PAUSE = 'Each check pauses the load, so a service that is kept busy may take longer.';

const textOf = ([low, high]: readonly [number, number | null]): string =>
  formatReading('convergence_ms', { low, high: high ?? Infinity });

/** Returns a text such as `views 0.9 s, data 7.2 s, service not observed`. */
function listParts(timeOf: (part: RecoveryPart) => string | undefined, recoveries: readonly Recovery[]): string {
  return RECOVERY_PARTS.flatMap((part) => {
    const unobserved = recoveries.filter((each) => each.unobserved?.includes(part)).length;
    if (unobserved > 0 && unobserved === recoveries.length) return `${part} not observed`;
    const time = timeOf(part);
    if (time === undefined) return [];
    return unobserved === 0
      ? `${part} ${time}`
      : `${part} ${time} (not observed in ${unobserved} of ${recoveries.length})`;
  }).join(', ');
}

/** Lists the longest time of each part in a run. `scope` is a protocol with a slash, or empty. */
export const longestParts = (run: Measurements, scope: string): string =>
  listParts((part) => readValue(run, `${scope}${partMetric(part)}.max`)?.text, run.recoveries ?? []);

/** Returns sentences about the recoveries of one run or several. */
export function describeRecoveries(recoveries: readonly Recovery[]): string[] {
  const timed = recoveries.flatMap((recovery) => {
    const time = recovery.times.convergence_ms;
    return time === undefined ? [] : { recovery, time };
  });
  const rank = ({ time: [low, high] }: (typeof timed)[number]): number => high ?? Number.MAX_SAFE_INTEGER / 2 + low;
  const [slowest] = timed.sort((a, b) => rank(b) - rank(a));
  const missing = recoveries.reduce((sum, { missingBroadcasts = 0 }) => sum + missingBroadcasts, 0);
  const sentences: string[] = [];
  if (slowest !== undefined) {
    const { recovery, time } = slowest;
    const which =
      timed.length === 1 ? 'The cluster' : `The slowest of ${plural(timed.length, 'recovery', 'recoveries')}`;
    const what = time[1] === null ? 'was not seen to converge by itself' : `converged in ${textOf(time)}`;
    const parts = listParts(
      (part) => [recovery.times[partMetric(part)]].map((each) => each && textOf(each))[0],
      [recovery],
    );
    sentences.push(`${which} ${what}: ${parts}.`);
  }
  if (missing > 0)
    sentences.push(
      `${plural(missing, 'best-effort broadcast')} had not reached all members by the end of a recovery, which is not timed.`,
    );
  return recoveries.some(({ checkedAtMs }) => checkedAtMs !== undefined) ? [...sentences, PAUSE] : sentences;
}
