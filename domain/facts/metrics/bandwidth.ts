/** Measures the traffic between members, and bootstrap. */

import { NS_PER_MS } from '../../../util/time-units.ts';
import { initialSize } from '../../model/plans/added-members.ts';
import { isMutation } from '../../model/workload.ts';
import { type BandwidthLog, BYTE_COUNTS, type ScopeTraffic } from '../bandwidth.ts';
import type { CheckContext } from '../checker.ts';
import { finalWindows } from '../idle/traffic-level.ts';
import { channelOf } from '../traffic.ts';
import { ADAPTATION_METRICS } from './declarations/adaptation.ts';
import { busiestKey, MIN_IDLE_SECONDS, meanKey, peakKey, RATE_KEYS, SETTLED_KEY } from './declarations/bandwidth.ts';
import { elapsed, type MetricSink } from './sink.ts';

export function measureBandwidth(sink: MetricSink, context: CheckContext): void {
  const { bandwidth, traffic } = context.facts;
  // A backend that cannot count a real system's packets writes empty traffic lines. They are no evidence of silence.
  const isCounted = traffic.kinds.size > 0 || (context.cluster === 'sim' && traffic.members.size > 0);
  const log = isCounted ? bandwidth : undefined;
  log?.flush();
  if (log !== undefined) measureRates(sink, context, log);
  if (isCounted) measureSettledRate(sink, context);
  measureBootstrap(sink, context, log);
  measureOverhead(sink, context, isCounted);
  for (const { name } of ADAPTATION_METRICS) sink.notDue(name, 'no member adapted its parameters');
}

function measureRates(sink: MetricSink, context: CheckContext, log: BandwidthLog): void {
  const seconds = log.scopes.get('')?.seconds;
  if (seconds === undefined) return;
  for (const kind of [...context.facts.traffic.kinds.keys()].sort()) {
    for (const count of ['messages', 'bytes'] as const)
      sink.set(`${kind}/${meanKey(count)}`, (log.kinds.get(kind)?.[count] ?? 0) / seconds);
  }
  const scopes = new Map(log.scopes);
  for (const [phase, reason] of phasesNotDue(context, log, scopes)) {
    scopes.delete(phase);
    for (const key of RATE_KEYS) sink.notDue(`${phase}/${key}`, reason);
  }
  for (const [scope, traffic] of scopes) setRates(sink, scope === '' ? '' : `${scope}/`, traffic);
}

/** Returns the phases that the run did not have, with the reason. `sampled` are the scopes that have lines. */
export function phasesNotDue(
  { facts, timeline }: CheckContext,
  { firstDataOperationAt }: BandwidthLog,
  sampled: ReadonlyMap<string, unknown>,
): Map<string, string> {
  const reasons = new Map<string, string>();
  if (timeline.faults.length > 0 && facts.bootstrapEnd() !== undefined) {
    for (const phase of ['idle', 'load']) if (!sampled.has(phase)) reasons.set(phase, 'faults were active throughout');
  }
  if (firstDataOperationAt === Number.POSITIVE_INFINITY) reasons.set('load', 'no client read or wrote data');
  else if (firstDataOperationAt < MIN_IDLE_SECONDS * 1000 * NS_PER_MS)
    reasons.set('idle', 'clients read or wrote data');
  return reasons;
}

function measureSettledRate(sink: MetricSink, context: CheckContext): void {
  const { traffic } = context.facts;
  // A part of a second may fall between two rounds of gossip.
  const rates = finalWindows(context, 1, 0.9).map((window) => {
    const counts = [...traffic.kinds.keys()].map((kind) => traffic.amongLive(kind, window).messages);
    return counts.reduce((total, count) => total + count, 0) / traffic.liveSeconds(window);
  });
  if (rates.length === 0) sink.notDue(SETTLED_KEY, 'the run ended within a second of its last fault');
  else sink.set(SETTLED_KEY, Math.min(...rates));
}

function setRates(sink: MetricSink, prefix: string, traffic: ScopeTraffic): void {
  sink.set(prefix + meanKey('messages'), traffic.messages / traffic.seconds);
  for (const count of BYTE_COUNTS) {
    const { mean, busiest, peak } = traffic.rates(count);
    sink.set(prefix + meanKey(count), mean);
    sink.set(prefix + busiestKey(count), busiest);
    sink.set(prefix + peakKey(count), peak[0], peak);
  }
}

function measureBootstrap(sink: MetricSink, context: CheckContext, log: BandwidthLog | undefined): void {
  const { facts, plan, timeline } = context;
  const reason = whyNoBootstrap(context);
  if (reason !== undefined) {
    for (const key of ['forming_ms', 'forming_bytes_per_member']) sink.notDue(key, reason);
    return;
  }
  if (facts.peers?.isKnown !== true) return;
  const { formedAt } = facts.peers;
  const ms = elapsed(sink, 0, formedAt ?? timeline.lastTime) / NS_PER_MS;
  sink.set('forming_ms', ms, [ms, formedAt === undefined ? null : ms]);
  if (plan.channels.some(({ system }) => system === true)) {
    sink.notDue('forming_bytes_per_member', 'a real system starts before its traffic is counted');
    return;
  }
  if (log === undefined) return;
  const { bytes, low, high } = log.bootstrap;
  const size = plan.members.length;
  sink.set('forming_bytes_per_member', bytes / size, [low / size, formedAt === undefined ? null : high / size]);
}

function whyNoBootstrap({ facts, plan }: CheckContext): string | undefined {
  if (facts.views.size === 0) return 'no membership protocol runs';
  if (plan.hasFormed !== undefined) return 'the cluster starts already formed';
  // The time would then be that of the schedule.
  if (initialSize(plan) < plan.members.length) return 'members are added during the run';
  return plan.members.length < 2 ? 'the cluster has one member' : undefined;
}

/** Relates the messages of the protocols that carry client data to the operations and updates that needed them. */
function measureOverhead(sink: MetricSink, { channels, facts }: CheckContext, isCounted: boolean): void {
  const { traffic } = facts;
  const all = { kinds: [] as string[], operations: 0, received: 0, updates: 0 };
  const setPerOperation = (prefix: string, kinds: readonly string[], operations: number): void => {
    const sent = kinds.reduce((sum, kind) => sum + (traffic.kinds.get(kind)?.messages ?? 0), 0);
    sink.set(`${prefix}messages_per_operation`, sent / operations);
  };
  for (const { name, role, isSystem } of channels) {
    const operations = role === 'membership' && isSystem !== true ? 0 : (facts.operations.changes.get(name) ?? 0);
    if (operations === 0) setOverheadNotDue(sink, `${name}/`);
    all.operations += operations;
    if (!isCounted) continue;
    if (operations > 0) {
      const kinds = [...traffic.kinds.keys()].filter((kind) => channelOf(kind) === name);
      setPerOperation(`${name}/`, kinds, operations);
      all.kinds.push(...kinds);
    }
    if (isSystem === true && facts.operations.kinds.some(({ f }) => isMutation(f) && f !== 'broadcast')) {
      sink.notDue('redundancy', 'a real system does not report the writes that it applies');
      continue;
    }
    const updates = (facts.writes.get(name)?.remoteApplies ?? 0) + (facts.broadcasts.get(name)?.remoteDeliveries ?? 0);
    if (updates === 0) continue;
    const received = traffic.receivedOn.get(name)?.messages ?? 0;
    sink.set(`${name}/redundancy`, received / updates);
    all.received += received;
    all.updates += updates;
  }
  if (all.updates > 0) sink.set('redundancy', all.received / all.updates);
  if (all.operations === 0) setOverheadNotDue(sink, '');
  else if (isCounted) setPerOperation('', all.kinds, all.operations);
}

function setOverheadNotDue(sink: MetricSink, prefix: string): void {
  for (const key of ['messages_per_operation', 'redundancy']) sink.notDue(prefix + key, 'no client wrote data');
}
