/**
 * Checks the state that API calls wrote: once the cluster has been healthy for long enough, all members hold the last
 * value, and keep it.
 */
import type { ApiLine, ApiLog } from '../../../domain/facts/api-log.ts';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { ApiFindings } from './findings.ts';
import { type Health, processEndOf } from './health.ts';

type Write = ApiLine<'write'>;

const quoted = (value: string): string => (value === '' ? 'no value' : `"${value}"`);

export function checkReplicas(context: CheckContext, health: Health, findings: ApiFindings): void {
  const { api } = context.facts;
  for (const writes of api.writes.values()) {
    /** The calls that have written the key, and when they ended. */
    const ends = new Map<number, number>();
    writes.forEach((write, index) => {
      // Either of two concurrent writes may win.
      const isConcurrent = [...ends].some(([call, time]) => call !== write.call && time >= write.time);
      const { end } = api.calls.get(write.call) ?? {};
      const exit = processEndOf(context.timeline, write);
      ends.set(write.call, end === undefined || end.outcome === 'timeout' ? exit : end.time);
      if (isConcurrent || end?.outcome !== 'ok' || write.withinMs === 0) return;
      for (const period of health.periodsFor(write.call)) {
        const from = Math.max(period.from, end.time);
        const until = Math.min(period.until, exit, writes[index + 1]?.time ?? Infinity);
        if (from < until)
          for (const member of period.members) checkReplica(context, { write, member, from, until }, findings);
      }
    });
  }
}

/** During [from, until), the cluster is healthy and `write` is the last of its key. */
interface Obligation {
  readonly write: Write;
  readonly member: string;
  readonly from: number;
  readonly until: number;
}

function checkReplica(
  { facts: { api }, timeline }: CheckContext,
  { write, member, from, until }: Obligation,
  findings: ApiFindings,
): void {
  const deadline = from + write.withinMs * 1e6;
  const startedAt = uptimeAt(timeline, member, from)?.from ?? 0;
  const holds = (api.holds.get(write.key) ?? []).filter(
    (hold) => hold.member === member && hold.time >= startedAt && hold.time < until,
  );
  const atDeadline = holds.findLast(({ time }) => time <= deadline);
  const later = holds.find(({ time, value }) => time > deadline && value !== write.value);
  const wrote = `${write.member} wrote ${quoted(write.value)} to ${write.key}, but on a healthy cluster ${member}`;
  if ((atDeadline?.value ?? '') !== write.value) {
    if (deadline >= until) return;
    const what = `${wrote} still had ${quoted(atDeadline?.value ?? '')} at ${formatTimestamp(deadline)}`;
    if (deadline > timeline.lastTime) findings.isPending = true;
    else findings.violate('unreplicated', actionOf(api, write), what, write, atDeadline);
  } else if (later === undefined) findings.passed++;
  else
    findings.violate(
      'reverted',
      actionOf(api, write),
      `${wrote} went back to ${quoted(later.value)} at ${formatTimestamp(later.time)}`,
      write,
      later,
    );
}

const actionOf = (api: ApiLog, { call, key }: Write): string => api.calls.get(call)?.start.action ?? key;
