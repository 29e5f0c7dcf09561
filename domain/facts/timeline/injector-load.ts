/** When the injector of packet faults and network delays stalled, and whether the members' traffic was the cause. */

import { NS_PER_MS, NS_PER_SECOND } from '../../../util/time-units.ts';
import type { InjectorLine } from '../../model/history.ts';
import type { InjectorLimit } from '../../model/verdict.ts';
import { mergeIntervals } from './intervals.ts';
import { MIN_STALL_MS, type Stall } from './stalls.ts';

/** A queue that only waited for a CPU is behind too, but it catches up with almost no work. */
export const isAtLimit = ({ busyMs, dropped }: InjectorLine): boolean => busyMs >= MIN_STALL_MS || dropped > 0;

/**
 * At its limit the queue throttles TCP, so data waits in the members for as long as the queue is behind. Below it,
 * nothing waits longer than the latest packet.
 */
export function injectorStallsIn(line: InjectorLine): Stall[] {
  const { namespace, since, time: until, maxLateMs, behindMs, dropped } = line;
  const stall = { who: `the packet queue of ${namespace}`, from: Math.max(0, since - maxLateMs * NS_PER_MS), until };
  if (isAtLimit(line)) return [{ ...stall, lostMs: behindMs, injector: dropped > 0 ? 'dropped' : 'late' }];
  return maxLateMs < MIN_STALL_MS ? [] : [{ ...stall, lostMs: maxLateMs }];
}

/** Queues are mostly behind at the same moments, so the worst one counts. One that drops is behind throughout. */
export function behindNs(lines: readonly InjectorLine[], from: number, until: number): number {
  const sums = new Map<string, number>();
  for (const { namespace, since, time, behindMs, dropped } of lines) {
    const overlap = Math.max(0, Math.min(until, time) - Math.max(from, since));
    sums.set(namespace, (sums.get(namespace) ?? 0) + (dropped > 0 ? overlap : Math.min(overlap, behindMs * NS_PER_MS)));
  }
  return Math.max(0, ...sums.values());
}

/** Adds up the lines that are at the limit. */
export function injectorLimitOf(lines: readonly InjectorLine[]): InjectorLimit | undefined {
  if (lines.length === 0) return undefined;
  const total = { packets: 0, late: 0, dropped: 0, maxLateMs: 0 };
  for (const line of lines) {
    for (const count of ['packets', 'late', 'dropped'] as const) total[count] += line[count];
    total.maxLateMs = Math.max(total.maxLateMs, line.maxLateMs);
  }
  const intervals = mergeIntervals(lines.map(({ since, time }) => [since, time]));
  const lengthNs = intervals.reduce((sum, [from, until]) => sum + until - from, 0);
  const packetsPerSecond = lengthNs === 0 ? 0 : Math.round((total.packets * NS_PER_SECOND) / lengthNs);
  return { ...total, behindMs: Math.round(behindNs(lines, 0, Infinity) / NS_PER_MS), packetsPerSecond };
}
