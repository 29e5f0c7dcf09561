/** The true membership and convergence: the changes of status that members logged. */
import { replicatedAt } from './data.testkit.ts';
import { distribution, type EventLog, MEMBERS, MS, type Truths } from './event-log.testkit.ts';

/** The member that the host failure hits, and that falls silent in the flawed service. */
export const VICTIM = 'n3';

/** Returns each time that an observer gave a member this status, until it listed it as alive again. */
function marks(log: EventLog, status: string) {
  const all = log.events('status');
  return all
    .filter((mark) => mark.status === status && mark.at > 0 && mark.at < log.healedAt)
    .map(({ member, subject, at }) => {
      const end = all.find(
        (each) => each.member === member && each.subject === subject && each.at > at && each.status === 'alive',
      );
      return { subject, at, until: end?.at ?? Infinity };
    });
}

function perMemberHour(log: EventLog, status: string, endedBy = Infinity): number {
  const [from, until] = log.fault;
  const wrong = marks(log, status).filter((mark) => !(mark.at >= from && mark.at <= until) && mark.until <= endedBy);
  const distinct = wrong.filter(
    ({ subject, at }) => !wrong.some((other) => other.subject === subject && other.at < at && at < other.until),
  );
  return (distinct.length * 3_600_000) / (MEMBERS.length * log.healedAt);
}

const detections = (log: EventLog): number[] => marks(log, 'dead').map(({ at }) => at - log.fault[0]);
const revivedAt = (log: EventLog): number => Math.max(...marks(log, 'suspect').map(({ until }) => until));
const convergenceFrom = (log: EventLog, moment: number): number =>
  Math.max(moment, revivedAt(log), replicatedAt(log, moment)) - moment;

export const MEMBERSHIP: Truths = {
  forming_ms: (log) => {
    const firsts = new Map(
      log
        .events('status')
        .toReversed()
        .map(({ member, subject, at }) => [member + subject, at]),
    );
    return Math.max(0, ...firsts.values());
  },
  false_suspicions_per_member_hour: (log) => perMemberHour(log, 'suspect'),
  false_deaths_per_member_hour: (log) => perMemberHour(log, 'dead'),
  flaps_per_member_hour: (log) => perMemberHour(log, 'dead', Number.MAX_VALUE),
  ...distribution('refutation_ms', (log) =>
    marks(log, 'suspect').map(({ at, until }) => until - Math.max(at, log.fault[1] || 0)),
  ),
  // Polls also see the writes that were still in flight when the load ended.
  'after:load/convergence_ms.max': (log) => {
    const least = convergenceFrom(log, log.healedAt);
    return [least, Math.max(least, replicatedAt(log, Infinity) - log.healedAt)];
  },
  channels_unequal: (log) => Number(convergenceFrom(log, log.healedAt) === Infinity),
};

export const PARTITION: Truths = {
  ...distribution('partition_detection_ms', detections),
  'merge_ms.max': (log) => revivedAt(log) - log.fault[1],
  'during:partition/wrong_views_ms.max': (log) => Math.max(...detections(log)) + revivedAt(log) - log.fault[1],
  'during:partition/bystander_wrong_views_ms.max': () => 0,
  partitions_unmerged: (log) => Number(revivedAt(log) === Infinity),
  'after:partition/convergence_ms.max': (log) => convergenceFrom(log, log.fault[1]),
};

/** A check waits for the views and the keys, but not for broadcasts. */
export const RECOVERY: Truths = {
  'recovery_ms.max': (log) => {
    const from = (log.lines('step').findLast(({ event }) => event === 'start')?.time ?? Number.NaN) / MS;
    return [Math.max(0, revivedAt(log) - from), convergenceFrom(log, from)];
  },
};

/** Returns the members that logged this event, and were not told to stop. */
const staying = (log: EventLog, type: 'start' | 'listening'): string[] =>
  [...new Set(log.events(type).map(({ member }) => member))].filter(
    (name) => !log.events('terminate').some(({ member }) => member === name),
  );

export const runningAtEnd = (log: EventLog): string[] => staying(log, 'listening');

export const PROCESSES: Truths = {
  failed_starts: (log) => log.events('start').length - log.events('listening').length,
  unready_members: (log) => staying(log, 'start').length - runningAtEnd(log).length,
};

export const LEAVES: Truths = {
  failed_stops: (log) => log.events('terminate').filter(({ exits }) => !exits).length,
  failed_leaves: (log) => {
    const { member, at: leftAt = Infinity } = log.events('terminate').find(({ exits }) => exits) ?? {};
    return log
      .events('status')
      .filter(({ subject, status, at }) => subject === member && status === 'dead' && at > leftAt).length;
  },
};

const restartedAt = (log: EventLog): number =>
  (log.lines('member').findLast(({ member, event }) => member === VICTIM && event === 'up')?.time ?? Number.NaN) / MS;

export const HOST_FAILURE: Truths = {
  ...distribution('detection_ms', detections),
  'first_detection_ms.max': (log) => Math.min(...detections(log)),
  unnoticed_death_ms: (log) => (detections(log).length < MEMBERS.length - 1 ? restartedAt(log) - log.fault[0] : 0),
  ...distribution('return_ms', (log) =>
    marks(log, 'dead').map(({ until }) => Math.max(until, restartedAt(log)) - log.fault[1]),
  ),
};
