import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { ProbesLine } from '../../model/history.ts';
import type { ClientSummary, Failures, Outage } from '../../model/verdict.ts';
import type { CheckContext } from '../checker.ts';
import { VIEW_OPERATION } from '../clients.ts';
import { isExplained, runningIntervals } from '../outages.ts';
import { RESPONSE_TIMEOUT_NS } from '../streaks.ts';
import type { Intervals } from '../timeline/intervals.ts';
import { OUTAGES_METRICS } from './declarations/outages.ts';
import type { MetricSink } from './sink.ts';

/** Takes the values from the summary that the terminal and the report show. */
export function measureOutages(sink: MetricSink, context: CheckContext, clients: ClientSummary | undefined): void {
  const { facts } = context;
  measureShare(sink, context);
  if (facts.operations.kinds.every(({ f }) => f === VIEW_OPERATION)) {
    for (const { name } of OUTAGES_METRICS) sink.notDue(name, 'no client read or changed data');
  }
  if (clients === undefined) return;
  const shares = new Map<string, number[]>();
  const outages = new Map<string, Outage[]>();
  const collect = (scope: string, { operations, failed, reads, writes, asked: byType }: Failures): void => {
    if (operations > 0) shares.getOrInsertComputed(`${scope}failed_share`, () => []).push(failed / operations);
    if (reads !== undefined) outages.getOrInsertComputed(`${scope}read_outage_ms`, () => []).push(reads);
    if (writes !== undefined) outages.getOrInsertComputed(`${scope}write_outage_ms`, () => []).push(writes);
    for (const outage of byType) outages.getOrInsertComputed(`${scope}outage_ms`, () => []).push(outage);
  };
  collect('', clients);
  for (const outage of clients.asked)
    outages.getOrInsertComputed(`${outage.workload}/outage_ms`, () => []).push(outage);
  for (const impact of clients.faults) {
    for (const kind of new Set([impact.kind, ...(impact.together ?? [])])) collect(`during:${kind}/`, impact);
  }
  for (const [key, values] of shares) sink.set(key, Math.max(...values));
  for (const [key, values] of outages) {
    const low = Math.max(...values.map(({ boundsMs }) => boundsMs[0]));
    const high = Math.max(...values.map(({ boundsMs }) => boundsMs[1] ?? Number.POSITIVE_INFINITY));
    if (Number.isFinite(high)) sink.set(key, Math.max(...values.map(({ outageMs }) => outageMs)), [low, high]);
    else sink.set(key, low, [low, null]);
  }
}

function measureShare(sink: MetricSink, context: CheckContext): void {
  const {
    timeline,
    facts: { probes },
  } = context;
  const isConclusive = (line: ProbesLine): boolean => !isExplained(line, timeline.stalls);
  if (probes.length === 0) sink.notDue('outage_share', 'no key was probed');
  const byType = Map.groupBy(probes, (line) => `${line.channel} ${line.f}`);
  const running = new Map(
    [...timeline.actualUptimes.keys()].map((name) => [name, runningIntervals(timeline, name, Infinity)]),
  );
  const shareOf = (lines: readonly ProbesLine[], counts: (line: ProbesLine) => boolean): number => {
    const paths = new Map(lines.map(({ member, key }) => [`${member} ${key}`, member]));
    const watchedAt = coverageOf([...paths.values()].flatMap((member) => running.get(member) ?? []));
    const failures = lines
      .filter(({ served, from, until }) => !served && until - from > RESPONSE_TIMEOUT_NS)
      .filter(counts)
      .flatMap(({ member, from, until }) =>
        (running.get(member) ?? []).map(([start, stop]) => [Math.max(from, start), Math.min(until, stop)] as const),
      )
      .filter(([from, until]) => from < until);
    const failingAt = coverageOf(failures);
    return failures.reduce((max, [from]) => Math.max(max, failingAt(from) / watchedAt(from)), 0);
  };
  const [low = 0, high = 0] = [isConclusive, () => true].map((counts) =>
    Math.min(1, Math.max(...[...byType.values()].map((lines) => shareOf(lines, counts)))),
  );
  if (byType.size > 0) sink.set('outage_share', low, low < high ? [low, high] : undefined);
}

/** Returns a function that counts the intervals which contain a time. */
function coverageOf(intervals: Intervals): (time: number) => number {
  const upTo = (end: 0 | 1) => {
    const times = Float64Array.from(intervals, (interval) => interval[end]).sort();
    return (time: number): number => countBefore(times.length, (index) => (times[index] as number) <= time);
  };
  const [begun, ended] = [upTo(0), upTo(1)];
  return (time) => begun(time) - ended(time);
}
