/** What counts and rates could have been without the stalls of the host. Times are measured again, in recorder.ts. */
import type { Measurements } from '../../model/results/measurements.ts';
import type { CheckContext } from '../checker.ts';
import { OK, OPEN } from '../operations.ts';
import { metricSpec } from './catalogue.ts';

const MS = 1e6;

/** Each of these also stands for its fraction, which has the suffix `_share`. */
const FAILED_OPERATIONS = ['failed', 'impaired_operations', 'impaired_ms', 'operations_fail', 'operations_info'];
const SERVED_OPERATIONS = ['operations_ok', 'running_ok'];
const MISSED_BROADCASTS = ['broadcasts_missing', 'missed_deliveries'];
/** What was still wrong when the run had to end. */
const UNFINISHED = [
  'partitions_unmerged',
  'channels_unequal',
  'unreadable_keys',
  'diverged_keys',
  'unready_members',
  'remaining_ghosts',
];
const TIMED_OUT = ['failed_stops', 'failed_leaves'];

interface Failure {
  readonly scopes: readonly string[];
  readonly isExplained: boolean;
}

export function withStalledCounts(measured: Measurements, context: CheckContext): Measurements {
  const { timeline, plan } = context;
  const { stalls, healedAt = 0, lastTime } = timeline;
  if (stalls.isEmpty) return measured;
  const [operations, broadcasts] = [failedOperations(context), missedBroadcasts(context)];
  const stalledShare = Math.min(0.99, stalls.lost(0, lastTime) / lastTime);
  const estimate = (key: string, value: number): number => {
    const [name = '', scope] = key.split('/').reverse();
    const stem = name.replace(/_share$/, '');
    // A value moves towards its ideal by the fraction of the failures that stalls explain.
    const towards = (ideal: number, failures: readonly Failure[]): number =>
      value + (ideal - value) * explainedShare(failures, scope);
    if (FAILED_OPERATIONS.includes(stem)) return towards(0, operations);
    if (SERVED_OPERATIONS.includes(stem))
      return towards(stem === name ? value / Number(measured.metrics[`${key}_share`]) : 1, operations);
    if (MISSED_BROADCASTS.includes(stem)) return towards(0, broadcasts);
    if (stem === 'broadcasts_complete') return towards(1, broadcasts);
    if (UNFINISHED.includes(stem)) return stalls.explainState(healedAt, lastTime, plan.closing.deadlineMs) ? 0 : value;
    if (TIMED_OUT.includes(stem)) return stalls.long.length > 0 ? 0 : value;
    if (stem === 'stale_reads') return Math.max(0, value - stalledShare * (measured.amounts?.[key]?.[1] ?? 1));
    // A stalled process skips rounds, and then sends its backlog at once.
    if (name.startsWith('peak_')) return value / (1 + stalls.longestMs / 1000);
    const unit = metricSpec(name)?.unit;
    return unit === 'bytes/s' || unit === 'messages/s' ? value * (1 - stalledShare) : value;
  };
  const changed = Object.entries(measured.metrics).flatMap(([key, value]) => {
    const without = typeof value === 'number' ? estimate(key, value) : Number.NaN;
    return Number.isNaN(without) || without === value ? [] : [[key, without] as const];
  });
  return { ...measured, withoutStalls: { ...Object.fromEntries(changed), ...measured.withoutStalls } };
}

function explainedShare(all: readonly Failure[], scope: string | undefined): number {
  const inScope = all.filter(({ scopes }) => scope !== undefined && scopes.includes(scope));
  const failures = inScope.length > 0 ? inScope : all;
  return failures.filter(({ isExplained }) => isExplained).length / Math.max(1, failures.length);
}

function failedOperations({ facts: { operations }, timeline }: CheckContext): Failure[] {
  const failures: Failure[] = [];
  for (let op = 0; op < operations.size; op++) {
    const [from, until] = [operations.plannedAt.get(op), operations.endedAt.get(op)];
    if (operations.outcome.get(op) === OK || operations.outcome.get(op) === OPEN || operations.wasNoOp(op)) continue;
    // No stall explains the failure of a request to a member that was down.
    if (timeline.ranThroughout(operations.memberOf(op), from, until))
      failures.push({ scopes: operations.scopes(op, -1), isExplained: !!timeline.stalls.explainEvent(from, until) });
  }
  return failures;
}

function missedBroadcasts({ facts, channels, timeline }: CheckContext): Failure[] {
  return channels.flatMap(({ name, bounds: { deliveryMs = Infinity } }) =>
    [...(facts.broadcasts.get(name)?.propagation?.outcomes() ?? [])].flatMap(({ op, missed }) => {
      const from = facts.operations.plannedAt.get(op);
      if (missed.length === 0) return [];
      return { scopes: [name], isExplained: !!timeline.stalls.explainEvent(from, from + deliveryMs * MS) };
    }),
  );
}
