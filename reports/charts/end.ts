/**
 * Picks the end of the time axis. Members that never converge are polled for a long time, which would squash the rest
 * of the chart.
 */
import type { Facts } from '../../domain/facts/facts.ts';

/** The fraction by which the axis extends past the last event. */
const MARGIN = 0.15;

/**
 * Returns the end of the time axis, in ns: shortly after the heal, or after the last view change, start or stop if
 * later.
 */
export function chartsEnd({ timeline, views, entries }: Pick<Facts, 'timeline' | 'views' | 'entries'>): number {
  let last = timeline.healedAt ?? timeline.lastTime;
  for (const { logs } of views.values()) for (const log of logs) last = Math.max(last, log.entries.at(-1)?.time ?? 0);
  for (const { source } of entries.values())
    for (const size of source?.sizes() ?? []) last = Math.max(last, size.lastChangeAt);
  for (const uptime of [...timeline.actualUptimes.values()].flat())
    last = Math.max(last, uptime.from, uptime.endedBy === 'crash' || uptime.endedBy === 'stop' ? uptime.until : 0);
  return Math.min(timeline.lastTime, last * (1 + MARGIN));
}
