/** Measures which client operations a fault made fail or slowed down. */

import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import { OK, OPEN, type Operations } from '../operations.ts';
import type { Timeline } from '../timeline.ts';
import { Distribution } from './distribution.ts';
import type { MetricSink } from './sink.ts';
import { failedInStall } from './stalled-counts.ts';

/**
 * Some operations exceed any percentile of the baseline by chance. So a slow one must take this many times as long,
 * plus an allowance.
 */
const SLOW_FACTOR = 2;
const SIM_ALLOWANCE_MS = 1;
/** Covers the scheduling of the controller and of the member. */
const REAL_ALLOWANCE_MS = 100;

/**
 * Fewer operations before the first fault do not show what is normal. Faults of the network often last for the whole
 * load.
 */
const MIN_BASELINE_OPERATIONS = 5;

/** The normal latency of one kind of operation, as a range in ms. */
type Baseline = readonly [low: number, high: number];

/** `undecided`: slow only by the low end of its baseline, or only because the host stalled. */
type Condition = 'normal' | 'undecided' | 'degraded';

/** Counts operations of one condition or worse, and keeps the longest time from the start of a fault to one of them. */
interface Tally {
  count: number;
  periodMs: number;
  /** When the last of them was invoked, in ns. */
  lastAt: number;
}

export function measureDegradation(sink: MetricSink, context: CheckContext): void {
  const { operations } = context.facts;
  const { faults } = context.timeline;
  if (faults.length === 0) {
    for (const name of ['impaired_operations_share', 'impaired_ms']) sink.notDue(name, 'no fault was injected');
    return;
  }
  const conditionOf = classifier(sink, context);
  const byType = new Map<string, { all: number; atLeast: Tally; atMost: Tally }>();
  let lastServedAt = Number.NEGATIVE_INFINITY;
  for (let op = 0; op < operations.size; op++) {
    if (operations.outcome.get(op) === OPEN) continue;
    const invokedAt = operations.invokedAt.get(op);
    const condition = conditionOf(op);
    if (condition !== 'degraded') lastServedAt = Math.max(lastServedAt, invokedAt);
    for (const type of operations.faultsDuring(op)) {
      const tallies = byType.getOrInsertComputed(type, () => ({ all: 0, atLeast: newTally(), atMost: newTally() }));
      tallies.all++;
      if (condition === 'normal') continue;
      const fault = faults.find(({ kind, from, until }) => kind === type && from <= invokedAt && invokedAt <= until);
      const periodMs = (invokedAt - (fault?.from ?? invokedAt)) / NS_PER_MS;
      add(tallies.atMost, periodMs, invokedAt);
      if (condition === 'degraded') add(tallies.atLeast, periodMs, invokedAt);
    }
  }
  for (const [type, { all, atLeast, atMost }] of byType) {
    const share = atLeast.count / all;
    sink.set(`during:${type}/impaired_operations_share`, share, [share, atMost.count / all]);
    const isOngoing = atLeast.count > 0 && lastServedAt < atLeast.lastAt;
    sink.set(`during:${type}/impaired_ms`, atLeast.periodMs, [atLeast.periodMs, isOngoing ? null : atMost.periodMs]);
  }
}

const newTally = (): Tally => ({ count: 0, periodMs: 0, lastAt: 0 });

function add(tally: Tally, periodMs: number, invokedAt: number): void {
  tally.lastAt = Math.max(tally.lastAt, invokedAt);
  tally.count++;
  tally.periodMs = Math.max(tally.periodMs, periodMs);
}

function classifier(sink: MetricSink, context: CheckContext): (op: number) => Condition {
  const { facts, timeline, cluster } = context;
  const { operations } = facts;
  const allowanceMs = cluster === 'sim' ? SIM_ALLOWANCE_MS : REAL_ALLOWANCE_MS;
  const baselines = baselinesOf(operations, timeline);
  return (op) => {
    if (operations.outcome.get(op) !== OK) {
      if (operations.wasNoOp(op)) return 'normal';
      return sink.stalls !== undefined && failedInStall(context, op) ? 'undecided' : 'degraded';
    }
    const [low, high] = baselines[operations.kind.get(op)] ?? [0, 0];
    if (serviceMs(operations, op) <= SLOW_FACTOR * low + allowanceMs) return 'normal';
    const unstalledMs = timeline.stalls.shorten(operations.invokedAt.get(op), operations.endedAt.get(op)) / NS_PER_MS;
    return unstalledMs > SLOW_FACTOR * high + allowanceMs ? 'degraded' : 'undecided';
  };
}

/**
 * Returns the p99 before the first fault, by kind of operation: later operations may suffer from a fault that has
 * ended. If there were too few, normal may be as slow as the median of the whole run.
 */
function baselinesOf(operations: Operations, { faults }: Timeline): Baseline[] {
  const firstFaultAt = faults[0]?.from ?? 0;
  const latencies = operations.kinds.map(() => ({ before: new Distribution(), all: new Distribution() }));
  for (let op = 0; op < operations.size; op++) {
    if (operations.outcome.get(op) !== OK) continue;
    const ofKind = latencies[operations.kind.get(op)];
    ofKind?.all.record(serviceMs(operations, op));
    if (operations.endedAt.get(op) < firstFaultAt) ofKind?.before.record(serviceMs(operations, op));
  }
  return latencies.map(({ before, all }) => {
    const p99 = before.count === 0 ? 0 : before.read('p99').value;
    return [p99, before.count >= MIN_BASELINE_OPERATIONS ? p99 : Math.max(p99, all.read('p50').value)];
  });
}

function serviceMs({ endedAt, invokedAt }: Operations, op: number): number {
  return (endedAt.get(op) - invokedAt.get(op)) / NS_PER_MS;
}
