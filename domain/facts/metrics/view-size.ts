/** Measures how many entries views have, and how many of them belong to no running member. */
import { byzantineOn } from '../../../nemesis/registry.ts';
import type { CheckContext } from '../checker.ts';
import type { EntrySource } from '../membership/entries.ts';
import { upAtEnd } from '../timeline/uptimes.ts';
import { VIEW_SIZE_METRICS } from './declarations/view-size.ts';
import type { MetricSink } from './sink.ts';

export function measureViewSize(sink: MetricSink, context: CheckContext): void {
  const { entries } = context.facts;
  if (entries.size === 0) for (const { name } of VIEW_SIZE_METRICS) sink.notDue(name, 'no membership protocol runs');
  const overall = new Map<string, number>();
  for (const [channel, { source }] of entries) {
    if (source === undefined) continue;
    const values = {
      view_entries: maxSize(source, channel, context),
      ghost_entries: maxGhosts(source, channel, context),
    };
    for (const [metric, value] of Object.entries(values)) {
      if (value === undefined) continue;
      sink.set(`${channel}/${metric}`, value);
      overall.set(metric, Math.max(value, overall.get(metric) ?? 0));
    }
  }
  for (const [metric, value] of overall) sink.set(metric, value);
}

function maxSize(source: EntrySource, channel: string, { plan }: CheckContext): number {
  const byzantine = byzantineOn(plan.faults, channel);
  return source.sizes().reduce((max, size) => (byzantine.has(size.observer) ? max : Math.max(max, size.max)), 0);
}

/** Returns undefined if the run has no final views. */
function maxGhosts(source: EntrySource, channel: string, { facts, timeline }: CheckContext): number | undefined {
  const observers = facts.correctAtEnd(channel);
  if (timeline.finalAt === undefined || observers.size === 0) return undefined;
  const counts = new Map<string, number>();
  for (const { observer } of source.ghostsAt(timeline.finalAt, observers.keys(), upAtEnd(timeline)))
    counts.set(observer, (counts.get(observer) ?? 0) + 1);
  return [...counts.values()].reduce((max, count) => Math.max(max, count), 0);
}
