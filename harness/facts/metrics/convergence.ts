/** Convergence after the end of each fault and of the load. declarations/convergence.ts has the definition. */

import { entryOf } from '../../../impl/primitives/entries.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { isPermanent } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import { convergenceTimeOf } from '../convergence-times.ts';
import { endedFaults } from '../recoveries.ts';
import { mergeIntervals } from '../timeline/intervals.ts';
import { elapsed, type MetricSink } from './sink.ts';

const METRIC = 'convergence_ms';
const AFTER_LOAD = 'after:load';

/** The clock of the samples that follow one end of a fault or of the load, in ns. */
interface Clock {
  readonly scope: string;
  readonly start: number;
  /** When the next blocking fault began; Infinity if none did. */
  readonly blockedAt: number;
}

export function measureConvergence(sink: MetricSink, context: CheckContext): void {
  const { channels, facts, plan, timeline } = context;
  const converging = plan.members.length < 2 ? [] : channels.filter(({ converges }) => converges);
  for (const { name } of channels) {
    if (!converging.some((channel) => channel.name === name))
      sink.notDue(`${name}/${METRIC}`, whyNoneConverges(context));
  }
  if (converging.length === 0) {
    for (const metric of [METRIC, 'channels_unequal']) sink.notDue(metric, whyNoneConverges(context));
    return;
  }
  const clocks = clocksOf(context);
  const since = clocks.reduce((min, { start }) => Math.min(min, start), Infinity);
  const watchedUntil = watchedUntilOf(context);
  /** The scopes in which something had to converge. The others are not due. */
  const due = new Set<string>();
  let unconverged = 0;
  let isObserved = timeline.healedAt !== undefined;
  for (const channel of converging) {
    const timeAfter = convergenceTimeOf(context, channel, since);
    const scopeLists = new Map<string, readonly string[]>();
    for (const { scope, start, blockedAt } of clocks) {
      const between = timeAfter(start);
      if (between === 'nothing') continue;
      due.add(scope).add(channel.name);
      if (between === 'unobserved') {
        isObserved = false;
        continue;
      }
      const [earliest, latest] = between;
      // Time after the next blocking fault began may be the plan's, and not the protocol's.
      const low = Math.min(earliest, latest === Infinity ? watchedUntil : blockedAt);
      const scopes = entryOf(scopeLists, scope, () => [channel.name, scope]);
      const lowNs = Math.max(0, elapsed(sink, start, low));
      sink.recordBetween(METRIC, scopes, lowNs / NS_PER_MS, (latest - start) / NS_PER_MS);
      if (scope !== AFTER_LOAD) {
        sink.recoveries?.add(METRIC, start, lowNs, latest - start);
        continue;
      }
      const { equalAt, unequal } = facts.convergenceOf(channel.name);
      if (latest === Infinity || (equalAt === undefined && unequal !== undefined)) unconverged++;
    }
  }
  // A run that ended before the heal shows nothing about what was still to come.
  if (timeline.healedAt === undefined) return;
  const reason = 'no data was acknowledged that had to converge';
  const scopes = [...converging.map(({ name }) => name), ...clocks.map(({ scope }) => scope)];
  for (const scope of scopes) if (!due.has(scope)) sink.notDue(`${scope}/${METRIC}`, reason);
  for (const { type } of plan.faults.filter(isPermanent)) {
    if (!scopes.includes(`after:${type}`)) sink.notDue(`after:${type}/${METRIC}`, 'the fault is permanent');
  }
  if (due.size === 0) for (const metric of [METRIC, 'channels_unequal']) sink.notDue(metric, reason);
  else if (isObserved) sink.set('channels_unequal', unconverged);
}

export function measureRecoveries(sink: MetricSink, { facts: { steps } }: CheckContext): void {
  if (!steps.hasChecks) sink.notDue('recovery_ms', 'the scenario has no check step');
  for (const { from, end } of steps.checks) {
    if (end === undefined) continue;
    const until = end.recoveryMs === undefined ? end.time : from + end.recoveryMs * NS_PER_MS;
    sink.recordBetween('recovery_ms', [], elapsed(sink, from, until) / NS_PER_MS, end.recoveryMs ?? Infinity);
    sink.recoveries?.add('recovery_ms', from, elapsed(sink, from, until), (end.recoveryMs ?? Infinity) * NS_PER_MS);
  }
}

function whyNoneConverges({ plan }: CheckContext): string {
  return plan.members.length < 2 ? 'the plan has one member' : 'convergence is not claimed';
}

/**
 * Returns a clock for each end of a fault and for the end of the load. No clock starts while a blocking fault is
 * active.
 */
function clocksOf(context: CheckContext): Clock[] {
  const [ended, { timeline }] = [endedFaults(context), context];
  const blocked = mergeIntervals(ended.filter(({ isBlocking }) => isBlocking).map(({ from, until }) => [from, until]));
  const clockAt = (scope: string, end: number): Clock => {
    const next = countBefore(blocked.length, (index) => (blocked[index]?.[0] ?? 0) <= end);
    return { scope, start: Math.max(end, blocked[next - 1]?.[1] ?? 0), blockedAt: blocked[next]?.[0] ?? Infinity };
  };
  const clocks = ended.map(({ kind, until }) => clockAt(`after:${kind}`, until));
  return timeline.healedAt === undefined ? clocks : [...clocks, clockAt(AFTER_LOAD, timeline.healedAt)];
}

/** Returns when the final probes began, or else when the first member was stopped at the end of the run. */
function watchedUntilOf({ timeline }: CheckContext): number {
  let until = timeline.finalProbesAt ?? timeline.lastTime;
  for (const uptimes of timeline.actualUptimes.values()) {
    const last = uptimes.at(-1);
    if (last?.endedBy === 'end') until = Math.min(until, last.until);
  }
  return until;
}
