/** Measures the outcomes and latency of client operations. */

import { byzantineOn } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import { impactOf } from '../clients.ts';
import { INFO, OPEN, type OperationKind } from '../operations.ts';
import { measureDegradation } from './degradation.ts';
import { elapsed, type MetricSink } from './sink.ts';

const COMPLETIONS = ['ok', 'fail', 'info'] as const;

export function measureOperations(sink: MetricSink, context: CheckContext): void {
  addOutcomeMetrics(sink, context.facts.operations.kinds);
  measureRunning(sink, context);
  measureDegradation(sink, context);
  if (context.facts.operations.size > 0) return;
  const outcomes = COMPLETIONS.flatMap((type) => [`operations_${type}`, `operations_${type}_share`]);
  for (const name of ['operation_ms', 'send_delay_ms', 'carried_share', ...outcomes])
    sink.notDue(name, 'no operation was sent');
}

/**
 * Measures the operations on running members. Leaving out the latency of indeterminate ones would hide the slowest
 * (coordinated omission).
 */
export function measureRunning(
  sink: MetricSink,
  { facts: { operations }, timeline, plan, channels }: CheckContext,
): void {
  const byzantine = new Set(channels.flatMap(({ name }) => [...byzantineOn(plan.faults, name)]));
  const counts = { ok: 0, failed: 0, 'no-op': 0, down: 0, byzantine: 0 };
  for (let op = 0; op < operations.size; op++) {
    const outcome = operations.outcome.get(op);
    if (outcome === OPEN) continue;
    const impact = impactOf(operations, timeline, byzantine, op);
    counts[impact]++;
    const from = operations.invokedAt.get(op) - (sink.sending?.delayOf(op) ?? 0);
    const scopes = (sink.sending ?? operations).scopes(op, -1);
    const ms = elapsed(sink, from, operations.endedAt.get(op)) / NS_PER_MS;
    if (impact === 'ok') sink.record('operation_ms', scopes, ms);
    else if (impact === 'failed' && outcome === INFO)
      sink.recordBetween('operation_ms', scopes, ms, Number.POSITIVE_INFINITY);
  }
  const running = counts.ok + counts.failed + counts['no-op'];
  if (running > 0) sink.set('running_ok_share', counts.ok / running);
  else sink.notDue('running_ok_share', 'no operation ended on a running member');
}

function addOutcomeMetrics(sink: MetricSink, kinds: readonly OperationKind[]): void {
  const scopes = new Map<string, Record<(typeof COMPLETIONS)[number], number>>();
  for (const kind of kinds) {
    for (const scope of ['', `${kind.workload}/`]) {
      const counts = scopes.getOrInsertComputed(scope, () => ({ ok: 0, fail: 0, info: 0 }));
      for (const type of COMPLETIONS) counts[type] += kind[type];
    }
  }
  for (const [scope, counts] of scopes) {
    const all = counts.ok + counts.fail + counts.info;
    if (all === 0) continue;
    for (const type of COMPLETIONS) {
      sink.set(`${scope}operations_${type}`, counts[type]);
      sink.set(`${scope}operations_${type}_share`, counts[type] / all);
    }
  }
}
