/**
 * How long the members of a crowded host waited for its cores in the steady state, and which latencies that explains.
 *
 * A message wakes all members at once, so they queue for the cores even if the host is idle most of the time. In a
 * deployment they would not, since each has its own host.
 */
import { LATENCY_METRICS } from '../../domain/facts/metrics/declarations/load.ts';
import { CROWDED_MEMBERS_PER_CORE } from '../../domain/facts/timeline/cpu-accounts.ts';
import { MIN_STALL_MS } from '../../domain/facts/timeline/stalls.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import { carriedValue } from '../../domain/model/plans/message-size.ts';
import { type Measurements, readMetric, splitStatistic } from '../../domain/model/results/measurements.ts';
import { formatDuration, plural } from '../../util/format.ts';
import { meanOf, median } from '../../util/statistics.ts';
import { NS_PER_MS, NS_PER_SECOND } from '../../util/time-units.ts';

/** All are for the mean member. The times include the driver's waits, since it observes each delivery. */
export interface SharedCores {
  readonly cores: number;
  /** The fraction of the time for which its program waited. */
  readonly waitFraction: number;
  /** Its wait in a second, divided by the broadcasts and writes of that second, if there are several. */
  readonly perMessageMs: number;
  /** How much longer it waited in the worst second than in the median one. */
  readonly burstMs: number;
}

export interface WithSharedCores extends Measurements {
  /** Undefined unless the host was crowded, and the waits were measured. */
  readonly sharedCores?: SharedCores | undefined;
}

/** The last member in a queue waits about twice as long as the mean one, so this much explains half of a median. */
const MEDIAN_FRACTION = 0.25;
/** A single burst must explain this much of a p99. */
const TAIL_FRACTION = 0.5;
/** Below this wait for each message, a latency is still reported: it is too high by a few times this at most. */
const MIN_WAIT_MS = 10;

export function watchSharedCores(members: number, [fromMs, untilMs]: readonly [number, number]) {
  const bySecond = new Map<number, { programMs: number; driverMs: number; spanMs: number }>();
  let cores: number | undefined;
  let messages = 0;
  return {
    line(line: HistoryLine): void {
      if (!('time' in line) || line.time <= fromMs * NS_PER_MS || line.time > untilMs * NS_PER_MS) return;
      if (line.type === 'lateness') cores = line.cpu?.cores ?? cores;
      if (line.type === 'invoke' && carriedValue(line) !== undefined) messages++;
      if (line.type !== 'traffic' || line.programLateMs === undefined) return;
      const sum = bySecond.getOrInsertComputed(Math.floor(line.time / NS_PER_SECOND), () => ({
        programMs: 0,
        driverMs: 0,
        spanMs: 0,
      }));
      sum.programMs += line.programLateMs;
      sum.driverMs += line.lateMs ?? 0;
      sum.spanMs += (line.time - line.since) / NS_PER_MS;
    },
    result(): SharedCores | undefined {
      const seconds = [...bySecond.values()].filter(({ spanMs }) => spanMs > 0);
      if (cores === undefined || seconds.length === 0 || members < CROWDED_MEMBERS_PER_CORE * cores) return undefined;
      const waitsMs = seconds.map(({ programMs, driverMs, spanMs }) => (1000 * (programMs + driverMs)) / spanMs);
      return {
        cores,
        waitFraction: meanOf(seconds.map(({ programMs, spanMs }) => programMs / spanMs)),
        perMessageMs: meanOf(waitsMs) / Math.max(1, (1000 * messages) / (untilMs - fromMs)),
        burstMs: Math.max(...waitsMs) - median(waitsMs),
      };
    },
  };
}

/**
 * Says how the waits explain a latency of this run, if they do. `name` may have a scope and a statistic, but the answer
 * is for the whole distribution.
 */
export function sharedCoresReason(run: WithSharedCores, name: string, minWaitMs = MIN_WAIT_MS): string | undefined {
  const { key } = splitStatistic(name);
  if (run.sharedCores === undefined || !LATENCY_METRICS.includes(key.slice(key.lastIndexOf('/') + 1))) return undefined;
  const { cores, perMessageMs, burstMs } = run.sharedCores;
  const [p50 = 0, p99 = 0] = ['p50', 'p99'].map((statistic) => readMetric(run, `${key}.${statistic}`)?.value);
  const waited = `members waited for this machine's ${plural(cores, 'core')}`;
  if (Math.min(perMessageMs, p50) >= minWaitMs && perMessageMs >= MEDIAN_FRACTION * p50)
    return `${waited} for ${formatDuration(perMessageMs)} a message, and the p50 was only ${formatDuration(p50)}`;
  if (Math.min(burstMs, p99) >= MIN_STALL_MS && burstMs >= TAIL_FRACTION * p99)
    return `${waited} for up to ${formatDuration(burstMs)} at once, and the p99 was only ${formatDuration(p99)}`;
  return undefined;
}
