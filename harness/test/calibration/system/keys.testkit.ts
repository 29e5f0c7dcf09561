/** What members truly stored under each key, including the write-once keys: the updates that they logged. */
import { type Event, type EventLog, MS, type Range, type Truths } from './event-log.testkit.ts';
import { runningAtEnd } from './membership.testkit.ts';

type Response = Event<'response'>;

const acknowledged = (log: EventLog): Response[] =>
  log.events('response').filter(({ f, outcome }) => (f === 'write' || f === 'delete') && outcome === 'ok');

const heldAt = (log: EventLog, member: string, key: string | undefined, time: number): Event<'apply'> | undefined =>
  log
    .events('apply')
    .filter((apply) => apply.member === member && apply.key === key && apply.at <= time)
    .sort((a, b) => a.stamp - b.stamp)
    .at(-1);

/**
 * Whether a member had neither this write nor a newer one. Clients cannot tell which of two concurrent writes is newer,
 * nor a key that is deleted from one that is still empty. With `acceptsAmbiguous`, such a member is not behind.
 */
function isBehind(log: EventLog, member: string, time: number, write: Response, acceptsAmbiguous: boolean): boolean {
  const held = heldAt(log, member, write.key, time);
  const writtenAt = log.events('apply').find(({ stamp }) => stamp === held?.stamp)?.at;
  const source = acknowledged(log).find(
    (each) => each.member === held?.origin && each.key === write.key && each.at >= (writtenAt ?? Infinity),
  );
  if (source !== undefined && source.at >= write.at) return false;
  const sentAt = (log.operations.find(({ response }) => response === write)?.invoke.time ?? Infinity) / MS;
  const isAmbiguous = log.operations.some(
    ({ invoke, response: { f, key, value = null } }) =>
      f !== 'read' && key === write.key && value === (held?.value ?? null) && log.acknowledgedAt(invoke) >= sentAt,
  );
  return !(acceptsAmbiguous && isAmbiguous);
}

/** Returns the last acknowledged write of each key, with the running members whose last read of it succeeded. */
function finalKeys(log: EventLog) {
  const reads = log.events('response').filter(({ f }) => f === 'read');
  return [...new Map(acknowledged(log).map((write) => [write.key, write])).values()].map((write) => ({
    write,
    readers: runningAtEnd(log).filter(
      (name) => reads.findLast(({ member, key }) => member === name && key === write.key)?.outcome === 'ok',
    ),
  }));
}

const between = (count: (acceptsAmbiguous: boolean) => number): Range => [count(true), count(false)];

export const KEYS: Truths = {
  lost_keys: (log) =>
    between(
      (acceptsAmbiguous) =>
        finalKeys(log).filter(
          ({ write, readers }) =>
            readers.length > 0 && readers.every((member) => isBehind(log, member, Infinity, write, acceptsAmbiguous)),
        ).length,
    ),
  unreadable_keys: (log) => finalKeys(log).filter(({ readers }) => readers.length === 0).length,
  diverged_keys: (log) =>
    finalKeys(log).filter(
      ({ write, readers }) =>
        new Set(readers.map((member) => heldAt(log, member, write.key, Infinity)?.value ?? null)).size > 1,
    ).length,
  // A read takes effect between its invocation and its acknowledgement.
  stale_reads: (log) =>
    between((isLeast) => {
      const done = log.operations.filter(({ response }) => response.outcome === 'ok');
      const writes = done.filter(({ response: { f } }) => f === 'write' || f === 'delete');
      return done.filter(({ invoke: read, response: { f, member, key } }) => {
        const time = isLeast ? log.acknowledgedAt(read) : read.time / MS - log.errorMs;
        const earlier = writes.filter(
          ({ invoke, response }) => response.key === key && log.acknowledgedAt(invoke) < read.time / MS,
        );
        return f === 'read' && earlier.some(({ response }) => isBehind(log, member, time, response, isLeast));
      }).length;
    }),
};
