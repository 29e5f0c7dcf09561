/** The true propagation of writes and broadcasts: when members logged that they applied them. */
import { distribution, type EventLog, MEMBERS, MS, percentile, type Range, type Truths } from './event-log.testkit.ts';

/**
 * Returns each acknowledged update, with when each receiver had it or a newer version of its key. Reads cannot tell
 * which of two concurrent writes is newer, nor a deleted key from one that was empty before. With `acceptsAmbiguous`,
 * these count too.
 */
function arrivalsOf(log: EventLog, acceptsAmbiguous = false) {
  const applies = log.events('apply');
  const updates = log.operations.flatMap(({ invoke, response: { f, outcome, member, key, at } }) => {
    const stamp = applies.findLast((each) => each.member === member && each.at <= at)?.stamp ?? Number.NaN;
    return f === 'read' || outcome !== 'ok' ? [] : [{ invoke, key, stamp, acknowledgedAt: log.acknowledgedAt(invoke) }];
  });
  return updates.map(({ invoke, key, stamp, acknowledgedAt }) => {
    const isBroadcast = key === undefined;
    const newer = updates.filter(
      (other) =>
        other.key === key && (acceptsAmbiguous ? other.acknowledgedAt >= invoke.time / MS : other.stamp >= stamp),
    );
    const stamps = isBroadcast ? [stamp] : newer.map((other) => other.stamp);
    const deletedAt = newer.flatMap((other) =>
      acceptsAmbiguous && other.invoke.f === 'delete' ? other.invoke.time / MS : [],
    );
    const times = MEMBERS.filter((name) => !isBroadcast || name !== invoke.member).map((name) => {
      const applied = applies
        .filter((each) => each.member === name && each.key === key)
        .sort((a, b) => a.stamp - b.stamp);
      const isEmptyAt = (time: number): boolean => (applied.findLast(({ at }) => at <= time)?.value ?? null) === null;
      return Math.min(
        ...applied.flatMap((each) => (stamps.includes(each.stamp) ? each.at : [])),
        ...deletedAt.filter(isEmptyAt),
      );
    });
    const sentAt = invoke.time / MS;
    return { isBroadcast, sentAt, acknowledgedAt, times, waits: times.map((time) => time - sentAt) };
  });
}

/** Returns when all members had the writes that were acknowledged by `moment`. Best-effort broadcasts are not timed. */
export function replicatedAt(log: EventLog, moment: number): number {
  const due = arrivalsOf(log).filter(({ acknowledgedAt, isBroadcast }) => acknowledgedAt <= moment && !isBroadcast);
  return Math.max(0, ...due.flatMap(({ times }) => times));
}

function writesTo(key: string, share: number): Truths {
  const samples = (acceptsAmbiguous: boolean) => (log: EventLog) =>
    arrivalsOf(log, acceptsAmbiguous).flatMap(({ isBroadcast, waits }) =>
      isBroadcast ? [] : percentile(waits, share),
    );
  return distribution(key, samples(true), samples(false));
}

/** Returns the intervals in which a member refused reads, because it had marked all its peers dead. */
function refusalsOf(log: EventLog, member: string | undefined): Range[] {
  const changes = log.events('status').filter((each) => each.member === member);
  const dead = new Set<string>();
  return changes.flatMap(({ subject, status, at }, index) => {
    if (status === 'dead') dead.add(subject);
    else dead.delete(subject);
    return dead.size === MEMBERS.length - 1 ? [[at, changes[index + 1]?.at ?? Infinity] as const] : [];
  });
}

/** The declared time between two reads of a write of this age. */
const readIntervalMs = (ageMs: number): number => Math.max(100, ageMs / 20);
const DECLARED_BACKOFF = 8;

function visibleWritesTo(key: string, share: number): Truths {
  const samples = (end: 0 | 1) => (log: EventLog) =>
    arrivalsOf(log, end === 0).flatMap(({ isBroadcast, sentAt, waits }) => {
      const visible = waits.map((wait, index): Range => {
        const hiding = refusalsOf(log, MEMBERS[index])
          .map(([from, until]) => [Math.max(0, from - sentAt), until - sentAt] as const)
          .filter(([, until]) => until > 0)
          .map(
            ([from, until]): Range => [from - readIntervalMs(from), until + DECLARED_BACKOFF * readIntervalMs(until)],
          );
        return hiding.find(([from, until]) => from <= wait && wait <= until) ?? [wait, wait];
      });
      return isBroadcast
        ? []
        : percentile(
            visible.map((range) => range[end]),
            share,
          );
    });
  return distribution(key, samples(0), samples(1));
}

const ofWriteMetrics = (truthsOf: (key: string, share: number) => Truths): Truths => ({
  ...truthsOf('write_p50_ms', 0.5),
  ...truthsOf('write_p95_ms', 0.95),
  ...truthsOf('write_all_ms', 1),
});

/**
 * How far reads can narrow each statistic down. A member that refuses reads hides when a write arrives, and that write
 * may have any rank.
 */
export const VISIBLE_PROPAGATION = ofWriteMetrics(visibleWritesTo);

const broadcasts = (log: EventLog): number[][] =>
  arrivalsOf(log).flatMap(({ isBroadcast, waits }) => (isBroadcast ? [waits] : []));
const missing = (log: EventLog): number => broadcasts(log).filter((waits) => waits.includes(Infinity)).length;

/** Returns how many broadcasts were planned per second, and the share of them that reached all members. */
function broadcastLoad(log: EventLog): { rate: number; share: number } {
  const times = log.lines('invoke').flatMap(({ f, planned }) => (f === 'broadcast' ? planned / MS : []));
  const rate = (1000 * (times.length - 1)) / (Math.max(...times) - Math.min(...times));
  return { rate, share: (broadcasts(log).length - missing(log)) / times.length };
}

/** The service resends until a peer acknowledges, so what it lacks after a crash is what it did not catch up on. */
export const CATCH_UP: Truths = { missed_while_down: missing };

export const PROPAGATION: Truths = {
  'broadcast/offered_per_second': (log) => broadcastLoad(log).rate,
  'broadcast/carried_per_second': (log) => broadcastLoad(log).rate * broadcastLoad(log).share,
  'broadcast/carried_share': (log) => broadcastLoad(log).share,
  ...ofWriteMetrics(writesTo),
  ...distribution('delivery_ms', (log) => broadcasts(log).flat()),
  ...distribution('broadcast_all_ms', (log) => broadcasts(log).map((waits) => Math.max(...waits))),
  missed_deliveries: (log) =>
    broadcasts(log)
      .flat()
      .filter((wait) => wait === Infinity).length,
  duplicate_deliveries: (log) => {
    const deliveries = log.events('deliver').map(({ member, value }) => JSON.stringify([member, value]));
    return deliveries.length - new Set(deliveries).size;
  },
  broadcasts_missing: missing,
  broadcasts_missing_share: (log) => missing(log) / broadcasts(log).length,
  broadcasts_complete_share: (log) => 1 - missing(log) / broadcasts(log).length,
};
