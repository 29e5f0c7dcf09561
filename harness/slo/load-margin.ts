/**
 * What a value that was measured on an overloaded host could have been on an idle one, given the CPU wait of its run.
 */

import type { CpuWait } from '../model/recorded/overload.ts';
import { readMetric } from '../model/results/measurements.ts';
import type { SloInput } from '../model/verdict.ts';
import type { Slo } from './slo-file.ts';

/** Maps the bounds of a measured value to wider ones. Both functions are monotonic. */
export interface Margin {
  low(value: number): number;
  high(value: number): number;
}

/**
 * A safety factor: the fraction is a mean over the run, but waits come in bursts, and add up along the processes that
 * an event passes.
 */
const WAIT_FACTOR = 5;
const MAX_FRACTION = 0.99;
const PEAK_WINDOW_MS = 1000;

/** Counts of what missed a timeout or the end of the run. Their fractions have the suffix `_share`. */
const FAILURES = [
  'failed',
  'impaired_operations',
  'operations_fail',
  'operations_info',
  'broadcasts_missing',
  'missed_deliveries',
  'stale_reads',
];
const SUCCESSES = ['operations_ok', 'running_ok', 'broadcasts_complete'];
/** One stall can cause any number of these. */
const MISSED_DEADLINES = [
  'false_suspicions_per_member_hour',
  'false_deaths_per_member_hour',
  'partitions_unmerged',
  'channels_unequal',
  'unreadable_keys',
  'diverged_keys',
  'unready_members',
  'failed_stops',
  'failed_leaves',
  'remaining_ghosts',
];

const UNMEASURED_WAIT: CpuWait = { fraction: 1, maxMs: Number.POSITIVE_INFINITY };

const same = (value: number): number => value;

/** Undefined if the host was not overloaded, or if load does not distort what the SLO limits. */
export function loadMargin({ spec, statistic, metric }: Slo, run: SloInput): Margin | undefined {
  if (run.isOverloaded !== true || statistic === 'count') return undefined;
  const { fraction: measured, maxMs } = run.cpuWait ?? UNMEASURED_WAIT;
  const fraction = Math.min(measured, MAX_FRACTION);
  if (spec.unit === 'ms') {
    // Load shortens a time only a little, as when a member was suspected before it crashed.
    return { low: (ms) => Math.max(0, ms - maxMs) / (1 + WAIT_FACTOR * fraction), high: (ms) => ms * (1 + fraction) };
  }
  if (spec.unit === 'bytes/s' || spec.unit === 'messages/s') {
    // A waiting process skips rounds and causes retries. After a stall it sends its backlog at once.
    const backlog = spec.name.startsWith('peak_') ? 1 + maxMs / PEAK_WINDOW_MS : 1;
    return { low: (rate) => (rate * (1 - fraction)) / backlog, high: (rate) => rate / (1 - fraction) };
  }
  if (MISSED_DEADLINES.includes(spec.name)) return { low: () => 0, high: same };
  // Whatever met a waiting process may have failed for that reason.
  const stem = spec.name.replace(/_share$/, '');
  const total = spec.unit === 'share' ? 1 : totalOf(metric, run);
  if (FAILURES.includes(stem)) return { low: (value) => Math.max(0, value - fraction * total), high: same };
  if (SUCCESSES.includes(stem))
    return { low: same, high: (value) => Math.max(value, Math.min(total, value + fraction * total)) };
  return undefined;
}

/** Returns the number of which a count is a part, or 0 if the run does not tell. */
function totalOf(key: string, run: SloInput): number {
  const [count = 0, share = 0] = [key, `${key}_share`].map((name) => readMetric(run, name)?.value);
  return run.amounts?.[key]?.[1] ?? (share === 0 ? 0 : Math.round(count / share));
}
