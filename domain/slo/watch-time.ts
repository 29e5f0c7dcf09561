/**
 * A lost broadcast misses a limit only if it was watched for longer than that limit, so a run's SLOs decide how long it
 * waits for one.
 */
import type { Plan } from '../model/plan.ts';
import type { Slo } from './slo-file.ts';

const WATCHED_METRICS = ['delivery_ms', 'broadcast_all_ms'];
/** A run does not wait for a higher limit, which a lost broadcast therefore leaves unknown. */
const MAX_WATCH_MS = 120_000;

/**
 * Returns the plan with the `closing.watchMs` that these SLOs need. It is part of the plan so that a stored run replays
 * without them.
 */
export function withWatchFor(slos: readonly Slo[], plan: Plan): Plan {
  const limits = slos
    .filter(({ spec, statistic }) => WATCHED_METRICS.includes(spec.name) && statistic !== 'count')
    .map(({ threshold }) => threshold.value)
    .filter((limit) => limit <= MAX_WATCH_MS);
  const watchMs = Math.max(0, ...limits);
  return watchMs > (plan.closing.watchMs ?? 0) ? { ...plan, closing: { ...plan.closing, watchMs } } : plan;
}
