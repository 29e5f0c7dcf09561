/** What the injector of packet faults and network delays measures of itself. */
import { formatDuration, formatNumber, plural } from '../../util/format.ts';

/** The counts of one network namespace in an interval. */
export interface InjectorCounts {
  /** The packets that the queue released. */
  readonly packets: number;
  /** Those that were overdue by more than 1 ms, and by more than 5% of their delay. */
  readonly late: number;
  /** The packets that no fault dropped, but a full queue or buffer. */
  readonly dropped: number;
  readonly maxLateMs: number;
  /** The time in which at least one of the late packets was overdue. */
  readonly behindMs: number;
  /** The part of `behindMs` in which the queue was working. For the rest, it could not run. */
  readonly busyMs: number;
}

export const NO_COUNTS: InjectorCounts = { packets: 0, late: 0, dropped: 0, maxLateMs: 0, behindMs: 0, busyMs: 0 };

/** The counts of an interval that has just ended. */
export interface InjectorReport extends InjectorCounts {
  readonly intervalMs: number;
}

export const INJECTOR_LIMIT = "hearsay's packet queue could not keep up";
export const INJECTOR_LIMIT_HINT =
  'use an idle or faster machine, or lower the rate, the message size or the number of members';

/** Has no full stop. */
export function describeInjectorLimit({
  late,
  dropped,
  maxLateMs,
  packetsPerSecond,
}: Pick<InjectorCounts, 'late' | 'dropped' | 'maxLateMs'> & { readonly packetsPerSecond: number }): string {
  const effects = [
    late > 0 && `released ${plural(late, 'packet')} up to ${formatDuration(maxLateMs)} late`,
    dropped > 0 && `dropped ${plural(dropped, 'packet')}`,
  ];
  const rate = packetsPerSecond > 0 ? ` at ${formatNumber(packetsPerSecond)} packets/s` : '';
  return `${INJECTOR_LIMIT}${rate}: it ${effects.filter(Boolean).join(', and ')}`;
}
