/** Test support: what the packet queue reports. */

import type { InjectorCounts } from '../../../nemesis/contract/injector.ts';
import type { InjectorLine } from '../../model/history.ts';
import type { InjectorLimit } from '../../model/verdict.ts';

export const LIMIT: InjectorLimit = {
  packets: 90_000,
  late: 80_000,
  dropped: 0,
  maxLateMs: 20,
  behindMs: 1000,
  packetsPerSecond: 90_000,
};

/** A light load on a host so busy that every packet waits for a CPU. */
export const STARVED = { packets: 500, late: 500, maxLateMs: 40, busyMs: 15 };

/** By default, the queue is at its limit throughout the interval. */
export function injectorLine(fromMs: number, untilMs: number, counts: Partial<InjectorCounts> = {}): InjectorLine {
  const { packetsPerSecond: _, ...usual } = LIMIT;
  const times = { since: fromMs * 1e6, time: untilMs * 1e6, behindMs: untilMs - fromMs, busyMs: untilMs - fromMs };
  return { type: 'injector', namespace: 'the hub', ...usual, ...times, ...counts };
}
