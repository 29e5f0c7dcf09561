/** Finds the deliveries that came, but after `deliveryMs`. Times are in ns. */

import { type BroadcastLog, type Deliver, earliestTimeOf } from '../../../domain/facts/broadcasts.ts';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { BoundClock } from '../common/bound-clock.ts';
import type { ResolvedClaim } from '../common/claims.ts';
import { downtimes, type Intervals } from '../common/fault-free-intervals.ts';
import { observedImpairments, withoutWallClocks } from '../common/mild-faults.ts';
import { recoveryWidening } from '../common/recovery-widening.ts';

export interface LateDelivery {
  readonly line: Deliver;
  /** When its bound began: at the broadcast, or at the end of a later fault. */
  readonly start: number;
  readonly stall: string | undefined;
}

/** Returns a function that gives the late deliveries of a broadcast. */
export function lateDeliveries(
  context: CheckContext,
  channel: CheckedChannel,
  log: BroadcastLog,
  { property, exemptions }: Pick<ResolvedClaim, 'property' | 'exemptions'>,
): (instance: number) => LateDelivery[] {
  const { timeline } = context;
  const { deliveryMs } = channel.bounds;
  if (deliveryMs === undefined || log.slow.size === 0) return () => [];
  const clock = new BoundClock(
    withoutWallClocks(observedImpairments(context)),
    recoveryWidening(context, channel, property, 'deliveryMs'),
    [...absences(context, channel), ...exemptions.ofAny],
  );
  return (instance) =>
    (log.slow.get(instance) ?? []).flatMap((line) => {
      if (channel.hasAdapterDeliveries && line.member === line.origin) return [];
      const from = Math.max(log.dueFrom(instance), timeline.uptimes.get(line.member)?.[0]?.from ?? 0);
      const [{ start, deadline }, time] = [clock.windowFrom(from, deliveryMs), earliestTimeOf(line)];
      return time > deadline ? { line, start, stall: clock.explainMiss(timeline.delays, from, time, deliveryMs) } : [];
    });
}

/** Any member may be a relay or a leader. The others need the bound of convergence to do without one that stays down. */
function absences({ timeline }: CheckContext, { bounds: { convergenceMs = 0 } }: CheckedChannel): Intervals {
  return [...timeline.uptimes.keys()]
    .flatMap((member) => downtimes(timeline, new Set([member])))
    .map(([from, until]) => {
      if (from === -Infinity) return [until, until];
      return [from, until === Infinity ? from + convergenceMs * NS_PER_MS : until];
    })
    .filter(([from]) => Number.isFinite(from)) as [number, number][];
}
