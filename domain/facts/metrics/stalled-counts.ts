/** What counts and rates could have been without the stalls of the host. Times are measured again, in recorder.ts. */

import { byzantineOn } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Measurements } from '../../model/results/measurements.ts';
import type { CheckContext } from '../checker.ts';
import { type ClientImpact, impactOf } from '../clients.ts';
import { FAIL, INFO } from '../operations.ts';
import { metricSpec } from './catalogue.ts';

/** What was still wrong when the run had to end. */
const UNFINISHED = [
  'partitions_unmerged',
  'channels_unequal',
  'unreadable_keys',
  'diverged_keys',
  'missed_while_down',
  'unready_members',
  'remaining_ghosts',
  'ghost_entries',
];
const FAILED_DEPARTURES = ['failed_stops', 'failed_leaves'];

interface Failure {
  readonly scopes: readonly string[];
  readonly isExplained: boolean;
  /** How much it counts. */
  readonly weight: number;
}

interface FailedOperation extends Failure {
  readonly outcome: number;
  readonly impact: ClientImpact;
}

export function withStalledCounts(measured: Measurements, context: CheckContext): Measurements {
  const { stalls, lastTime } = context.timeline;
  if (stalls.isEmpty) return measured;
  const failures = failuresByMetric(context);
  const [isEndStalled, isDepartureStalled] = [hasStalledEnd(context), hasStalledDeparture(context)];
  const ofHost = stalls.withoutInjector();
  const [stalledShare = 0, hostShare = 0] = [stalls, ofHost].map((some) =>
    Math.min(0.99, some.lost(0, lastTime) / lastTime),
  );
  const { longestMs } = ofHost;
  const estimate = (key: string, value: number): number => {
    const [name = '', scope] = key.split('/').reverse();
    const stem = name.replace(/_share$/, '');
    const inScope = failures.get(stem)?.filter(({ scopes }) => scope === undefined || scopes.includes(scope));
    if (inScope !== undefined) {
      const explained = weightOf(inScope.filter(({ isExplained }) => isExplained));
      if (name === 'operations_ok') return value + explained;
      // A value moves towards its ideal by the fraction of the failures that stalls explain.
      const ideal = /_(ok|complete)$/.test(stem) ? 1 : 0;
      return value + (ideal - value) * (explained / Math.max(1, weightOf(inScope)));
    }
    if (UNFINISHED.includes(name)) return isEndStalled ? 0 : value;
    if (FAILED_DEPARTURES.includes(name)) return isDepartureStalled ? 0 : value;
    if (name === 'stale_reads') return Math.max(0, value - stalledShare * (measured.amounts?.[key]?.[1] ?? 1));
    if (name === 'offered_per_second') return value;
    // What a stall made fail was not carried.
    if (name.startsWith('carried_')) return value / (1 - stalledShare);
    // A stalled process skips rounds, and then sends its backlog at once.
    if (name.startsWith('peak_')) return value / (1 + longestMs / 1000);
    const { unit, resource } = metricSpec(name) ?? {};
    return resource === undefined && (unit === 'bytes/s' || unit === 'messages/s') ? value * (1 - hostShare) : value;
  };
  const changed = Object.entries(measured.metrics).flatMap(([key, value]) => {
    const without = typeof value === 'number' ? estimate(key, value) : Number.NaN;
    return Number.isNaN(without) || without === value ? [] : [[key, without] as const];
  });
  return { ...measured, withoutStalls: { ...Object.fromEntries(changed), ...measured.withoutStalls } };
}

/** Whether a stall can explain why the operation failed. None can if its member was down. */
export function failedInStall({ facts: { operations }, timeline }: CheckContext, op: number): boolean {
  const [from, until] = [operations.invokedAt.get(op), operations.endedAt.get(op)];
  const isAnswerable = !operations.wasNoOp(op) && timeline.ranThroughout(operations.memberOf(op), from, until);
  return isAnswerable && timeline.stalls.explainEvent(from, until) !== undefined;
}

const weightOf = (failures: readonly Failure[]): number => failures.reduce((sum, { weight }) => sum + weight, 0);

/** Returns the failures that each metric counts. A name also stands for its fraction, which has the suffix `_share`. */
function failuresByMetric(context: CheckContext): ReadonlyMap<string, readonly Failure[]> {
  const [operations, deliveries] = [failedOperations(context), missedDeliveries(context)];
  const broadcasts = deliveries.map((failure) => ({ ...failure, weight: 1 }));
  return new Map<string, readonly Failure[]>([
    ['failed', operations.filter(({ impact }) => impact === 'failed')],
    ['running_ok', operations.filter(({ impact }) => impact === 'failed' || impact === 'no-op')],
    ['operations_ok', operations],
    ['operations_fail', operations.filter(({ outcome }) => outcome === FAIL)],
    ['operations_info', operations.filter(({ outcome }) => outcome === INFO)],
    ['broadcasts_missing', broadcasts],
    ['broadcasts_complete', broadcasts],
    ['missed_deliveries', deliveries],
  ]);
}

function failedOperations(context: CheckContext): FailedOperation[] {
  const { facts, timeline, plan, channels } = context;
  const { operations } = facts;
  const byzantine = new Set(channels.flatMap(({ name }) => [...byzantineOn(plan.faults, name)]));
  const failures: FailedOperation[] = [];
  for (let op = 0; op < operations.size; op++) {
    const outcome = operations.outcome.get(op);
    if (outcome !== FAIL && outcome !== INFO) continue;
    const impact = impactOf(operations, timeline, byzantine, op);
    const isExplained = impact === 'failed' && failedInStall(context, op);
    failures.push({ scopes: operations.scopes(op, -1), isExplained, weight: 1, outcome, impact });
  }
  return failures;
}

function missedDeliveries({ plan, facts, channels, timeline }: CheckContext): Failure[] {
  return channels.flatMap(({ name, bounds: { deliveryMs = plan.closing.deadlineMs } }) =>
    [...(facts.broadcasts.get(name)?.propagation?.outcomes() ?? [])].flatMap(({ op, missed }) => {
      if (missed.length === 0) return [];
      const from = facts.operations.invokedAt.get(op);
      const isExplained = timeline.stalls.explainEvent(from, from + deliveryMs * NS_PER_MS) !== undefined;
      return { scopes: [name], isExplained, weight: missed.length };
    }),
  );
}

function hasStalledEnd({ plan, timeline: { stalls, healedAt = 0, lastTime } }: CheckContext): boolean {
  const { deadlineMs } = plan.closing;
  // A run that ended before its deadline did not lack the time that short stalls took.
  if (lastTime - healedAt < deadlineMs * NS_PER_MS) return stalls.explainEvent(healedAt, lastTime) !== undefined;
  return stalls.explainState(healedAt, lastTime, deadlineMs) !== undefined;
}

/** A departure lasts from the request until the process has exited and the others have had the time to notice. */
function hasStalledDeparture({ channels, timeline: { actualUptimes, stalls } }: CheckContext): boolean {
  const noticeNs = Math.max(0, ...channels.map(({ bounds }) => bounds.detectionMs ?? 0)) * NS_PER_MS;
  return [...actualUptimes.values()]
    .flat()
    .some(({ leftAt, until }) => leftAt !== undefined && stalls.explainEvent(leftAt, until + noticeNs) !== undefined);
}
