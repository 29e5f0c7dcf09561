/**
 * Finds the times in which no member received the broadcasts that a member accepted. The definition is in
 * metrics/declarations/outages.ts. Times are in ns.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { median } from '../../util/statistics.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type { CheckContext } from './checker.ts';
import { Separations } from './membership/separations.ts';
import { failureJoiner, type Gap, runningIntervals } from './outages.ts';
import type { FirstArrival } from './propagation.ts';
import type { Streak } from './streaks.ts';
import { type Intervals, mergeIntervals } from './timeline/intervals.ts';

/** Stands for the type of request in the summary of clients. */
export const DELIVERIES = 'deliveries';

/** Gossip waits for its next round, so a broadcast is overdue only after this many usual waits. */
const OVERDUE_FACTOR = 10;
const MIN_OVERDUE_NS = 1e9;
/** Fewer broadcasts may have been lost by chance, and then say nothing about the time after them. */
const MIN_LOST = 3;

interface Broadcast extends FirstArrival {
  readonly sentAt: number;
}

/** A time in which no broadcast of one origin reached its first receiver. */
interface Silence {
  readonly from: number;
  /** The broadcast that ended it. */
  readonly next: Broadcast | undefined;
  /** No broadcast that was sent after that one had arrived before it. */
  readonly isInOrder: boolean;
}

/** Yields only the gaps with a failure, each with its origin and workload. */
export function* deliveryGaps(
  context: CheckContext,
  { name, bounds }: CheckedChannel,
): Generator<readonly [gap: Gap, origin: string, workload: string]> {
  const { facts, timeline } = context;
  const { operations } = facts;
  const propagation = facts.broadcasts.get(name)?.propagation;
  if (propagation === undefined) return;
  const all = Array.from(propagation.firstArrivals(), (one) => ({ ...one, sentAt: operations.invokedAt.get(one.op) }));
  all.sort((a, b) => a.sentAt - b.sentAt);
  const paths = [...Map.groupBy(all, ({ op }) => operations.memberOf(op))].map(([origin, sent]) => ({
    origin,
    sent,
    silences: silencesOf(sent),
  }));
  const boundNs = (bounds.deliveryMs ?? bounds.convergenceMs ?? Infinity) * NS_PER_MS;
  const usualNs = usualWait(paths.flatMap(({ silences }) => silences));
  const overdueNs = Math.max(MIN_OVERDUE_NS, Math.min(boundNs, OVERDUE_FACTOR * usualNs));
  const end = Math.min(timeline.finalAt ?? timeline.lastTime, timeline.finalBroadcastsAt ?? Infinity);
  const receivers = context.plan.members.filter((_, index) => propagation.isCorrect(index)).map(({ name }) => name);
  const [connected, join] = [connectivity(context, receivers), failureJoiner(context)];
  for (const { origin, sent, silences } of paths) {
    const { workload = '?' } = operations.kinds[operations.kind.get(sent[0]?.op ?? 0)] ?? {};
    for (const silence of silences) {
      const last = Math.min(silence.next?.at ?? end, end);
      const gapIn = (from: number, until: number): Gap => {
        const endedBy = until < last ? 'down' : last === silence.next?.at ? 'success' : 'end';
        return { from, until, endedBy, failures: failuresIn({ from, until, endedBy }, silence, sent, overdueNs) };
      };
      if (last - silence.from <= overdueNs || gapIn(silence.from, last).failures.length === 0) continue;
      for (const gap of connected(origin, silence.from, last).map((part) => gapIn(...part)))
        if (gap.failures.length > 0) yield [join(gap), origin, workload];
    }
  }
}

function silencesOf(sent: readonly Broadcast[]): Silence[] {
  const silences: Silence[] = [];
  let [from, newest] = [0, 0];
  for (const next of sent.filter(({ at }) => at < Infinity).sort((a, b) => a.at - b.at)) {
    silences.push({ from, next, isInOrder: next.sentAt >= newest });
    [from, newest] = [next.at, Math.max(newest, next.sentAt)];
  }
  return [...silences, { from, next: undefined, isInOrder: false }];
}

/** A backlog counts once, however many broadcasts it holds, so an outage does not become the usual. */
function usualWait(silences: readonly Silence[]): number {
  const waits = silences.flatMap(({ from, next }) => (next && next.sentAt >= from ? next.at - next.sentAt : []));
  return waits.length === 0 ? 0 : median(waits);
}

/** A broadcast that arrives shows for how long it waited. One that is lost shows only the moment of its sending. */
function failuresIn(
  { from, until, endedBy }: Omit<Gap, 'failures'>,
  { next, isInOrder }: Silence,
  sent: readonly Broadcast[],
  overdueNs: number,
): Streak[] {
  const failure = (from: number, until = from): Streak => ({ served: false, from, until, gap: 0 });
  const indexAt = (time: number): number => countBefore(sent.length, (index) => (sent[index]?.sentAt ?? 0) < time);
  const silentUntil = Math.min(until, next?.after ?? until);
  const failures = sent.slice(indexAt(from), indexAt(silentUntil - overdueNs)).map(({ sentAt }) => failure(sentAt));
  if (endedBy === 'end' && failures.length >= MIN_LOST) failures.push(failure(failures.at(-1)?.from ?? 0, silentUntil));
  const heldFrom = Math.max(from, isInOrder && next ? next.sentAt : Infinity);
  if (silentUntil - heldFrom > overdueNs) failures.push(failure(heldFrom, silentUntil));
  return failures.sort((a, b) => a.from - b.from);
}

/** Returns a function that tells when an origin ran, and had a link to a receiver that ran. */
function connectivity({ plan, timeline }: CheckContext, receivers: readonly string[]) {
  let separations: Separations | undefined;
  return (origin: string, from: number, until: number): Intervals => {
    const running = (member: string): Intervals => runningIntervals(timeline, member, until);
    const own = intersect(running(origin), [[from, until]]);
    let found: Intervals = [];
    for (const peer of receivers) {
      if (peer === origin) continue;
      separations ??= new Separations(plan, timeline);
      const cuts = mergeIntervals(separations.onLink(origin, peer, from, until).map((cut) => [cut.from, cut.until]));
      const linked = [...cuts, [until]].map(([stop], index) => [cuts[index - 1]?.[1] ?? from, stop] as const);
      found = mergeIntervals([...found, ...intersect(intersect(own, running(peer)), linked)]);
      if (found.join() === own.join()) break;
    }
    return found;
  };
}

const intersect = (a: Intervals, b: Intervals): Intervals =>
  a
    .flatMap(([from, until]) => b.map(([start, stop]) => [Math.max(from, start), Math.min(until, stop)] as const))
    .filter(([from, until]) => from < until);
