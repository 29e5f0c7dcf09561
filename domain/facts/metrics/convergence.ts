/** Reads the metrics of convergence from a run's recoveries. declarations/convergence.ts has the definitions. */

import { isPermanent } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { partMetric, RECOVERY_PARTS, type RecoveryMetric } from '../../model/results/recoveries.ts';
import type { CheckContext } from '../checker.ts';
import { isAfterFault } from '../named-steps.ts';
import { promisesDelivery } from '../recovery/guarantees.ts';
import { type Between, isPending, isTimed, type Window } from '../recovery/parts.ts';
import { type Clock, Recoveries, recoveriesOf } from '../recovery/recoveries.ts';
import { elapsed, type MetricSink } from './sink.ts';

const METRIC = 'convergence_ms';
const METRICS = [METRIC, ...RECOVERY_PARTS.map(partMetric)] as const;

const WHY_NOT_DUE: Readonly<Record<(typeof METRICS)[number], string>> = {
  convergence_ms: 'no data was acknowledged that had to converge',
  views_convergence_ms: 'no membership protocol claims convergence',
  data_convergence_ms: 'no data was acknowledged that had to converge',
  broadcasts_convergence_ms: 'no reliable broadcast was accepted',
  service_convergence_ms: 'no real system got requests',
};

const scopeOf = ({ fault }: Clock): string => `after:${fault?.kind ?? 'load'}`;

export function measureRecoveries(sink: MetricSink, context: CheckContext): void {
  const recoveries =
    sink.stalls === undefined ? recoveriesOf(context.facts) : new Recoveries(context.facts, sink.stalls);
  measureConvergence(sink, context, recoveries);
  measureChecks(sink, context, recoveries);
  measureMerges(sink, context, recoveries);
  countMissingBroadcasts(sink, context, recoveries);
}

/** Adds a sample, and returns its bounds in ns. */
function record(sink: MetricSink, metric: string, scopes: readonly string[], time: Between, window: Window): Between {
  const [[earliest, latest], { start, blockedAt }] = [time, window];
  // Time after the next blocking fault began may be the plan's, and not the protocol's.
  const low = Math.max(0, elapsed(sink, start, latest === Infinity ? earliest : Math.min(earliest, blockedAt)));
  sink.recordBetween(metric, scopes, low / NS_PER_MS, (latest - start) / NS_PER_MS);
  return [low, latest - start];
}

function measureConvergence(sink: MetricSink, context: CheckContext, recoveries: Recoveries): void {
  const { facts, plan, timeline } = context;
  const { channels, clocks } = recoveries;
  const whyNone = plan.members.length < 2 ? 'the plan has one member' : 'convergence is not claimed';
  for (const { name } of context.channels.filter((channel) => !channels.includes(channel)))
    for (const metric of METRICS) sink.notDue(`${name}/${metric}`, whyNone);
  if (channels.length === 0) {
    for (const metric of [...METRICS, 'channels_unequal']) sink.notDue(metric, whyNone);
    return;
  }
  /** The keys of the metrics for which something had to converge. The others are not due. */
  const due = new Set<string>();
  let [unconverged, isObserved] = [0, true];
  for (const channel of channels) {
    const scopeLists = new Map<string, readonly [readonly string[], (time: number) => readonly string[]]>();
    for (const clock of clocks) {
      const [scope, { fault, window }] = [scopeOf(clock), clock];
      const [scopes, scopesAt] = scopeLists.getOrInsertComputed(scope, () => {
        const own = [channel.name, scope];
        return [own, facts.steps.named.scopesWith(own, (part) => !isAfterFault(part))];
      });
      const { time: whole, parts } = recoveries.convergenceOf(channel, clock);
      const times: { [Metric in RecoveryMetric]?: Between } = {};
      for (const [metric, time] of [
        [METRIC, whole],
        ...RECOVERY_PARTS.map((part) => [partMetric(part), parts[part]] as const),
      ] as const) {
        if (time !== undefined) for (const prefix of ['', `${scope}/`, `${channel.name}/`]) due.add(prefix + metric);
        const all = metric === 'views_convergence_ms' ? scopesAt(window.start) : scopes;
        if (isTimed(time)) times[metric] = record(sink, metric, all, time, window);
      }
      isObserved &&= whole !== 'unobserved';
      const unobserved = RECOVERY_PARTS.filter((part) => parts[part] === 'unobserved');
      const isRepairedByReads = (facts.recovery.isRepairedByReads && isTimed(parts.data)) || undefined;
      if (fault !== undefined) sink.recoveries?.addConvergence(window.start, times, { unobserved, isRepairedByReads });
      else if (isTimed(whole)) {
        const { equalAt, unequal } = facts.convergenceOf(channel.name);
        const differs = channel.converges && equalAt === undefined && unequal !== undefined;
        if (differs || (isPending(whole) && !isRepairedByReads)) unconverged++;
      }
    }
  }
  // A run that ended before the heal shows nothing about what was still to come.
  if (timeline.healedAt === undefined) return;
  const scopes = new Set([...channels.map(({ name }) => name), ...clocks.map(scopeOf)]);
  for (const metric of METRICS) {
    if (metric !== METRIC && !due.has(metric)) sink.notDue(metric, WHY_NOT_DUE[metric]);
    else {
      for (const key of [metric, ...[...scopes].map((scope) => `${scope}/${metric}`)])
        if (!due.has(key)) sink.notDue(key, WHY_NOT_DUE[metric]);
      for (const { type } of plan.faults.filter(isPermanent))
        if (!scopes.has(`after:${type}`)) sink.notDue(`after:${type}/${metric}`, 'the fault is permanent');
    }
  }
  if (!due.has(METRIC)) sink.notDue('channels_unequal', WHY_NOT_DUE[METRIC]);
  else if (isObserved) sink.set('channels_unequal', unconverged);
}

function measureChecks(sink: MetricSink, { facts: { steps } }: CheckContext, recoveries: Recoveries): void {
  if (!steps.hasChecks) sink.notDue('recovery_ms', 'the scenario has no check step');
  for (const run of steps.checks.filter(({ end }) => end !== undefined)) {
    const [earliest, latest] = recoveries.ofCheck(run).time;
    const [low, high] = [elapsed(sink, run.from, earliest), latest - run.from];
    sink.recordBetween('recovery_ms', [], low / NS_PER_MS, high / NS_PER_MS);
    sink.recoveries?.add('recovery_ms', run.from, low, high);
  }
}

function measureMerges(sink: MetricSink, { facts }: CheckContext, recoveries: Recoveries): void {
  const bounds = [...facts.views.keys()].flatMap((channel) => {
    const scopesAt = facts.steps.named.scopesWith([channel]);
    return recoveries
      .mergesOf(channel)
      .map(({ time: [earliest, latest], window, partitionedNs }) =>
        record(sink, 'merge_ms', scopesAt(window.start), [earliest, latest - partitionedNs], window),
      );
  });
  if (bounds.length > 0) sink.set('partitions_unmerged', bounds.filter(isPending).length);
}

function countMissingBroadcasts(sink: MetricSink, context: CheckContext, { clocks }: Recoveries): void {
  for (const { name } of context.channels.filter((channel) => !promisesDelivery(channel, context.conditions))) {
    for (const [index, { fault, window }] of clocks.entries()) {
      const after = clocks[index - 1]?.window.start ?? -Infinity;
      const missing = fault && context.facts.recovery.deliveriesOf(name, window, after)?.missing;
      if (missing) sink.recoveries?.addMissingBroadcasts(window.start, missing);
    }
  }
}
