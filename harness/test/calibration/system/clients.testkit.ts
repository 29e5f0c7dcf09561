/** What clients truly got: the responses that members logged, and the times in which they had no quorum. */
import { distribution, type EventLog, MEMBERS, MS, type Range, type Truths } from './event-log.testkit.ts';

/** No faster operation counts as degraded on a real cluster. */
const SLOW_MS = 100;
const PATIENCE_MS = 250;

const countOf = (log: EventLog, outcome: string): number =>
  log.operations.filter(({ response }) => response.outcome === outcome).length;

const outcomes = (outcome: string): Truths => ({
  [`operations_${outcome}`]: (log) => countOf(log, outcome),
  [`operations_${outcome}_share`]: (log) => countOf(log, outcome) / log.operations.length,
});

export const CLIENTS: Truths = {
  ...distribution('send_delay_ms', (log) => log.lines('invoke').map(({ time, planned }) => (time - planned) / MS)),
  ...outcomes('ok'),
  ...outcomes('fail'),
  ...outcomes('info'),
  running_ok_share: (log) => countOf(log, 'ok') / log.operations.length,
  failed_share: (log) => 1 - countOf(log, 'ok') / log.operations.length,
  ...distribution('operation_ms', (log) =>
    log.operations.flatMap(
      ({ invoke, response: { outcome, at } }) => ({ ok: at - invoke.time / MS, info: Infinity })[outcome] ?? [],
    ),
  ),
};

/** Returns the longest time in which some member gave all its peers one of these statuses. */
function longestIsolation(log: EventLog, statuses: readonly string[]): number {
  const durations = MEMBERS.flatMap((name) => {
    const lost = new Set<string>();
    let since = Infinity;
    return log
      .events('status')
      .filter(({ member }) => member === name)
      .map(({ subject, status, at }) => {
        const duration = at - since;
        if (statuses.includes(status)) lost.add(subject);
        else lost.delete(subject);
        since = lost.size === MEMBERS.length - 1 ? Math.min(since, at) : Infinity;
        return duration;
      });
  });
  return Math.max(0, ...durations);
}

/**
 * Applies `measure` to when the degraded operations began, in ms of the fault: the refused ones, and also those that a
 * busy host delayed.
 */
function degraded(log: EventLog, measure: (times: number[], all: number) => number): Range {
  const [from, until] = log.fault;
  const during = log.operations.filter(({ invoke }) => invoke.time / MS >= from && invoke.time / MS < until);
  const beyond = (slowMs: number): number => {
    const found = during.filter(
      ({ invoke, response }) => response.outcome !== 'ok' || log.acknowledgedAt(invoke) - invoke.time / MS > slowMs,
    );
    return measure(
      found.map(({ invoke }) => invoke.time / MS - from),
      during.length,
    );
  };
  return [beyond(Infinity), beyond(SLOW_MS)];
}

/** Returns the most members that refused writes at the same time, because they listed no peer as alive. */
function mostIsolated(log: EventLog): number {
  const statuses = new Map<string, string>();
  const isIsolated = (member: string): boolean =>
    MEMBERS.every((peer) => peer === member || (statuses.get(member + peer) ?? 'alive') !== 'alive');
  const counts = log.events('status').map(({ member, subject, status }) => {
    statuses.set(member + subject, status);
    return MEMBERS.filter(isIsolated).length;
  });
  return Math.max(...counts);
}

/**
 * Returns how many members ever stopped for long enough to fail a probe, as when a write to their log blocks. They log
 * ten times a second.
 */
function stoppedMembers(log: EventLog): number {
  return MEMBERS.filter((name) =>
    log
      .events('sent')
      .filter(({ member, at }) => member === name && at > 0)
      .some(({ at }, index, all) => at - (all[index - 1]?.at ?? at) > PATIENCE_MS),
  ).length;
}

export const OUTAGES: Truths = {
  outage_share: (log) => [
    mostIsolated(log) / MEMBERS.length,
    (mostIsolated(log) + stoppedMembers(log)) / MEMBERS.length,
  ],
  write_outage_ms: (log) => longestIsolation(log, ['suspect', 'dead']),
  read_outage_ms: (log) => longestIsolation(log, ['dead']),
  'register/outage_ms': (log) => longestIsolation(log, ['suspect', 'dead']),
  'during:partition/impaired_operations_share': (log) => degraded(log, (times, all) => times.length / all),
  'during:partition/impaired_ms': (log) => degraded(log, (times) => Math.max(0, ...times)),
};
