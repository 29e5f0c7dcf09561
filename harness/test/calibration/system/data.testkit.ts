/** The true propagation of writes and broadcasts: when members logged that they applied them. */
import { distribution, type EventLog, MEMBERS, MS, percentile, type Truths } from './event-log.testkit.ts';

/**
 * Returns each acknowledged update, with when each receiver had it or a newer version of its key. Reads cannot tell which of two concurrent
 * writes is newer, so with `acceptsConcurrent` either one counts.
 */
function arrivalsOf(log: EventLog, acceptsConcurrent = false) {
  const applies = log.events('apply');
  const updates = log.operations.flatMap(({ invoke, response: { f, outcome, member, key, at } }) => {
    const stamp = applies.findLast((each) => each.member === member && each.at <= at)?.stamp ?? Number.NaN;
    return f === 'read' || outcome !== 'ok' ? [] : [{ invoke, key, stamp, acknowledgedAt: log.acknowledgedAt(invoke) }];
  });
  return updates.map(({ invoke, key, stamp, acknowledgedAt }) => {
    const isBroadcast = key === undefined;
    const newer = updates.filter(
      (other) =>
        other.key === key && (acceptsConcurrent ? other.acknowledgedAt >= invoke.time / MS : other.stamp >= stamp),
    );
    const stamps = isBroadcast ? [stamp] : newer.map((other) => other.stamp);
    const times = MEMBERS.filter((name) => !isBroadcast || name !== invoke.member).map(
      (name) => applies.find((each) => each.member === name && stamps.includes(each.stamp))?.at ?? Infinity,
    );
    return { isBroadcast, acknowledgedAt, times, waits: times.map((time) => time - invoke.planned / MS) };
  });
}

/** Returns when all members had the updates that were acknowledged by `moment`, except lost broadcasts. */
export function replicatedAt(log: EventLog, moment: number): number {
  const due = arrivalsOf(log).filter(
    ({ acknowledgedAt, isBroadcast, times }) => acknowledgedAt <= moment && !(isBroadcast && times.includes(Infinity)),
  );
  return Math.max(0, ...due.flatMap(({ times }) => times));
}

function writesTo(key: string, share: number): Truths {
  const samples = (acceptsConcurrent: boolean) => (log: EventLog) =>
    arrivalsOf(log, acceptsConcurrent).flatMap(({ isBroadcast, waits }) =>
      isBroadcast ? [] : percentile(waits, share),
    );
  return distribution(key, samples(true), samples(false));
}

const broadcasts = (log: EventLog): number[][] =>
  arrivalsOf(log).flatMap(({ isBroadcast, waits }) => (isBroadcast ? [waits] : []));
const missing = (log: EventLog): number => broadcasts(log).filter((waits) => waits.includes(Infinity)).length;

export const PROPAGATION: Truths = {
  ...writesTo('write_p50_ms', 0.5),
  ...writesTo('write_p95_ms', 0.95),
  ...writesTo('write_all_ms', 1),
  ...distribution('delivery_ms', (log) => broadcasts(log).flat()),
  ...distribution('broadcast_all_ms', (log) => broadcasts(log).map((waits) => Math.max(...waits))),
  broadcasts_missing: missing,
  broadcasts_missing_share: (log) => missing(log) / broadcasts(log).length,
  broadcasts_complete_share: (log) => 1 - missing(log) / broadcasts(log).length,
};
