/**
 * Schedules when a fault is active: from `--fault-every` and `--fault-for`, or else in the default window of its family
 * (link, partition, process, ...).
 */

import type { Nemesis } from '../../nemesis/contract/nemesis.ts';
import { checkFaultCount } from '../../nemesis/contract/plan-size.ts';
import { compile, lasting, repeat, sleep, together } from '../../nemesis/schedule.ts';
import { UserError } from '../../util/errors.ts';

export interface PlannedWindow {
  readonly atMs: number;
  readonly untilMs: number;
}

/**
 * Start and end as fractions of the load phase. In 30 s, a partition lasts from 6 to 21 s, so both sides can mark each
 * other dead.
 */
export const DEFAULT_WINDOWS: Readonly<Record<Nemesis['family'], readonly [number, number]>> = {
  link: [0.05, 0.95],
  partition: [0.2, 0.7],
  process: [0.3, 0.6],
  clock: [0.2, 0.8],
  behaviour: [0, 1],
};

export const defaultWindowOf = ({ family, defaultWindow }: Pick<Nemesis, 'family' | 'defaultWindow'>) =>
  defaultWindow ?? DEFAULT_WINDOWS[family];

/**
 * Returns the windows of one nemesis, in order, within [0, timeMs]. The first starts where the default window does.
 * Throws a UserError if none fits, or if there are more than a plan may have.
 */
export function faultWindows(
  nemesis: Pick<Nemesis, 'family' | 'defaultWindow'>,
  timeMs: number,
  everyMs: number | undefined,
  forMs: number | undefined,
): PlannedWindow[] {
  const [from, until] = defaultWindowOf(nemesis);
  const start = Math.round(from * timeMs);
  const usualMs = everyMs === undefined ? Math.round(until * timeMs) - start : Math.max(1, Math.round(everyMs / 2));
  const durationMs = forMs ?? usualMs;
  if (everyMs !== undefined && durationMs > everyMs) {
    throw new UserError('--fault-for is longer than --fault-every', `${durationMs} ms`, `use at most ${everyMs} ms`);
  }
  if ((everyMs ?? forMs) !== undefined && start + durationMs > timeMs) {
    const hint = `use at most ${timeMs - start} ms, or a longer --time`;
    throw new UserError('a fault would outlast the load phase', `${durationMs} ms`, hint);
  }
  const count = everyMs === undefined ? 1 : Math.floor((timeMs - start - durationMs) / everyMs) + 1;
  checkFaultCount(count);
  const one = lasting<PlannedWindow>(durationMs, (window) => window);
  return compile(
    repeat(count, () => together([one, sleep(everyMs ?? 0)])),
    start,
  );
}
