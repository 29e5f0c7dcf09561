/** Measures how long writes and broadcasts took to reach their receivers, and how many never did. */
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import { type Propagated, rankOf } from '../propagation.ts';
import { WRITE_SHARES } from '../write-propagation.ts';
import type { MetricSink } from './sink.ts';

const NEVER = Number.POSITIVE_INFINITY;

export const WRITE_METRICS = [...WRITE_SHARES.map(({ metric }) => metric), 'write_all_ms'];
const BROADCAST_TIMES = ['delivery_ms', 'broadcast_all_ms'];
const BROADCAST_COUNTS = ['broadcasts_complete_share', 'broadcasts_missing', 'broadcasts_missing_share'];

export function measureDissemination(sink: MetricSink, context: CheckContext): void {
  measureWrites(sink, context);
  measureBroadcasts(sink, context);
  // Operations that were sent and not acknowledged were due: a gate on their propagation must not pass.
  const wasSent = (...names: string[]): boolean => context.facts.operations.kinds.some(({ f }) => names.includes(f));
  if (!wasSent('write', 'delete') && !(context.plan.systemData !== undefined && wasSent('add')))
    for (const name of WRITE_METRICS) sink.notDue(name, 'no write was sent');
  if (!wasSent('broadcast')) {
    for (const name of [...BROADCAST_TIMES, ...BROADCAST_COUNTS]) sink.notDue(name, 'no broadcast was sent');
  } else if (context.plan.members.length === 1) {
    for (const name of BROADCAST_TIMES) sink.notDue(name, 'the cluster has only one member');
  }
}

const toMs = (ns: number): number => ns / NS_PER_MS;

/** Returns a function that converts a time after the operation to ms, as it counts for this sink. */
function msAfter(
  { stalls, sending }: MetricSink,
  { operations }: CheckContext['facts'],
  op: number,
): (ns: number) => number {
  if (sending !== undefined) return (ns) => toMs(ns + sending.delayOf(op));
  if (stalls === undefined) return toMs;
  const from = operations.invokedAt.get(op);
  return (ns) => toMs(stalls.shorten(from, from + ns, true));
}

function measureWrites(sink: MetricSink, { facts, channels }: CheckContext): void {
  channels.forEach(({ name }, channel) => {
    const record = (earliest: Propagated, latest: Propagated): void => {
      const { op, reached, missed } = latest;
      if (reached + missed.length === 0) return;
      const scopes = (sink.sending ?? facts.operations).scopes(op, channel);
      const ms = msAfter(sink, facts, op);
      const recordShare = (metric: string, share: number, low = Number.NaN, high = Number.NaN): void => {
        const watched = missed[rankOf(share, reached + missed.length) - reached - 1];
        if (watched !== undefined) sink.recordBetween(metric, scopes, ms(watched), NEVER);
        else if (earliest === latest) sink.record(metric, scopes, ms(high));
        else sink.recordBetween(metric, scopes, ms(low), ms(high));
      };
      recordShare('write_all_ms', 1, earliest.slowest, latest.slowest);
      for (const [index, { metric, share }] of WRITE_SHARES.entries())
        recordShare(metric, share, earliest.untilShares[index], latest.untilShares[index]);
    };
    for (const write of facts.writes.get(name)?.outcomes() ?? []) record(write, write);
    for (const bounds of facts.readBacks.get(name)?.outcomes() ?? []) record(...bounds);
  });
}

/** The deliveries that happened were recorded as the history was read, when its stalls were not yet known. */
function measureBroadcasts(sink: MetricSink, { facts, channels }: CheckContext): void {
  const total = { accepted: 0, missing: 0 };
  if (sink.stalls !== undefined || sink.sending !== undefined)
    facts.forEachDelivery((op, channel, low, high) => {
      const [scopes, ms] = [(sink.sending ?? facts.operations).scopes(op, channel), msAfter(sink, facts, op)];
      sink.recordBetween('delivery_ms', scopes, ms(low), ms(sink.sending ? high : low));
    });
  channels.forEach(({ name }, channel) => {
    const counts = { accepted: 0, missing: 0 };
    for (const broadcast of facts.broadcasts.get(name)?.propagation?.outcomes() ?? []) {
      const { op, reached, missed } = broadcast;
      const scopes = (sink.sending ?? facts.operations).scopes(op, channel);
      const ms = msAfter(sink, facts, op);
      counts.accepted++;
      if (missed.length > 0) counts.missing++;
      if (reached + missed.length > 0) recordAll(sink, 'broadcast_all_ms', scopes, broadcast, ms);
      for (const watched of missed) sink.recordBetween('delivery_ms', scopes, ms(watched), NEVER);
    }
    setCoverage(sink, `${name}/`, counts);
    total.accepted += counts.accepted;
    total.missing += counts.missing;
  });
  setCoverage(sink, '', total);
}

function recordAll(
  sink: MetricSink,
  metric: string,
  scopes: readonly string[],
  { slowest, slowestAtLeast, missed }: Propagated,
  ms: (ns: number) => number,
): void {
  const watched = missed.at(-1);
  if (watched !== undefined) sink.recordBetween(metric, scopes, ms(watched), NEVER);
  else if (slowestAtLeast === undefined) sink.record(metric, scopes, ms(slowest));
  else sink.recordBetween(metric, scopes, ms(slowestAtLeast), ms(slowest));
}

function setCoverage(
  sink: MetricSink,
  scope: string,
  { accepted, missing }: { accepted: number; missing: number },
): void {
  if (accepted === 0) return;
  sink.set(`${scope}broadcasts_complete_share`, (accepted - missing) / accepted);
  sink.set(`${scope}broadcasts_missing_share`, missing / accepted);
  sink.set(`${scope}broadcasts_missing`, missing);
}
