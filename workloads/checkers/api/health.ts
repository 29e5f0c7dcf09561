/**
 * When the cluster was healthy: no fault was active, no process started or ended, and every view listed exactly the
 * running members.
 */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type Intervals, mergeIntervals } from '../../../domain/facts/timeline/intervals.ts';
import { endOf, uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import type { ViewHistory } from '../../../domain/facts/views.ts';
import { type Impairment, impairments, timingMarginMs } from '../common/fault-free-intervals.ts';

/** What is in flight after a change has arrived by then. */
const SETTLE_NS = 2e9;

type Interval = Intervals[number];

export interface HealthyPeriod {
  readonly from: number;
  /** Infinity if it lasts until the end of the history. */
  readonly until: number;
  readonly members: readonly string[];
}

export class Health {
  readonly #context: CheckContext;
  /** Includes the time to settle. Merged once, because each disruptive call has periods of its own. */
  readonly #disturbed: Intervals;
  readonly #locallyDisturbed: Intervals;
  /** By disruptive call. */
  readonly #disruptions = new Map<number, Interval>();
  readonly #periods = new Map<number | undefined, HealthyPeriod[]>();

  constructor(context: CheckContext) {
    const { plan, timeline, facts } = context;
    this.#context = context;
    const impaired = impairments(plan, timeline, timingMarginMs(context));
    this.#locallyDisturbed = impaired.filter(affectsLocalCalls).map(({ from, until }) => [from, until + SETTLE_NS]);
    // With exponential back-off, the next retransmission may come as long after a fault as that lasted.
    const faults = impaired.map(
      ({ from, until, effect }): Interval => [from, effect.lossRate === undefined ? until : 2 * until - from],
    );
    const wrongViews = [...facts.views.values()].flatMap((views) => inaccurateViews(views, timeline));
    this.#disturbed = mergeIntervals([...faults, ...processChanges(timeline), ...wrongViews].map(untilSettled));
    for (const [id, { start, end }] of facts.api.calls) {
      if (start.isDisruptive) this.#disruptions.set(id, [start.time, end?.time ?? processEndOf(timeline, start)]);
    }
  }

  /** Returns the healthy periods from the point of view of a call, which is not excused by its own disruption. */
  periodsFor(call: number): readonly HealthyPeriod[] {
    const own = this.#disruptions.has(call) ? call : undefined;
    const known = this.#periods.get(own);
    if (known !== undefined) return known;
    const { timeline } = this.#context;
    const others = [...this.#disruptions].filter(([id]) => id !== own).map(([, interval]) => interval);
    const unhealthy = mergeIntervals([...this.#disturbed, ...others.map(untilSettled)]);
    const periods = unhealthy
      .map(([, from], index) => ({
        from,
        until: unhealthy[index + 1]?.[0] ?? Infinity,
        members: runningAt(timeline, from),
      }))
      .filter(({ from }) => from < Infinity);
    this.#periods.set(own, periods);
    return periods;
  }

  /** Whether a call that involves no other member was undisturbed. */
  isLocallyHealthy(from: number, until: number): boolean {
    return this.#locallyDisturbed.every(([start, end]) => until < start || end < from);
  }

  /** Returns the period that contains all of [from, until], if there is one. */
  during(call: number, from: number, until: number): HealthyPeriod | undefined {
    return this.periodsFor(call).find((period) => period.from <= from && until < period.until);
  }
}

const untilSettled = ([from, until]: Interval): Interval => [from, until + SETTLE_NS];

const affectsLocalCalls = ({ effect }: Impairment): boolean =>
  (effect.stallMs ?? effect.timerDrift ?? effect.failsCalls) !== undefined;

/** Returns when the process that reported a line ended, or Infinity. */
export function processEndOf(timeline: Timeline, { member, time }: { member: string; time: number }): number {
  const uptime = uptimeAt(timeline, member, time);
  return uptime === undefined ? time : endOf(uptime);
}

const runningAt = (timeline: Timeline, time: number): string[] =>
  [...timeline.uptimes.keys()].filter((member) => uptimeAt(timeline, member, time) !== undefined);

function processChanges({ uptimes }: Timeline): Interval[] {
  return [...uptimes.values()].flat().flatMap((uptime): Interval[] => {
    const endsFrom = uptime.leftAt ?? endOf(uptime);
    const start = [uptime.from, uptime.from] as const;
    return endsFrom === Infinity ? [start] : [start, [endsFrom, endOf(uptime)]];
  });
}

/** Returns when a process had a wrong status for another member. */
function inaccurateViews({ logs, reportsLives }: ViewHistory, timeline: Timeline): Interval[] {
  const byPair = new Map(logs.map((log) => [`${log.observer} ${log.uptimeIndex} ${log.subject}`, log.entries]));
  const found: Interval[] = [];
  for (const [observer, own] of timeline.uptimes) {
    for (const [subject, others] of timeline.uptimes) {
      if (subject === observer) continue;
      own.forEach((uptime, index) => {
        const entries = byPair.get(`${observer} ${index} ${subject}`) ?? [];
        const changes = [
          ...entries.map(({ time }) => time),
          ...others.flatMap((other) => [other.from, endOf(other) + 1]),
        ];
        const times = [uptime.from, ...changes.filter((time) => time > uptime.from && time < endOf(uptime))].sort(
          (a, b) => a - b,
        );
        times.forEach((time, at) => {
          const { status, life } = entries.findLast((entry) => entry.time <= time) ?? {};
          const running = uptimeAt(timeline, subject, time);
          const isAccurate =
            running === undefined
              ? status !== 'alive' && status !== 'suspect'
              : status === 'alive' && (!reportsLives || life === running.life);
          if (!isAccurate) found.push([time, times[at + 1] ?? endOf(uptime)]);
        });
      });
    }
  }
  return found;
}
