/** One crash, partition recovery, write or broadcast of a run, with the latency that it contributes to the metrics. */
import type { CheckContext } from './checker.ts';
import { maxOf } from './membership/durations.ts';
import { recoveriesOf } from './recovery/recoveries.ts';

export interface RunEvent {
  readonly kind: 'death' | 'merge' | 'write' | 'delete' | 'broadcast';
  readonly channel: string;
  /** The member that crashed or received the request. Undefined for a partition recovery. */
  readonly member: string | undefined;
  /** When the member crashed, the partition ended, or the operation was sent, in ns. */
  readonly at: number;
  /**
   * Time until all members had detected the crash, recovered from the partition or received the data, in ns. Undefined
   * if never.
   */
  readonly after: number | undefined;
}

export function* eventsOf({ facts }: CheckContext): Generator<RunEvent> {
  for (const [channel, { detections }] of facts.detectors) {
    for (const { crash, detected, missedBy } of detections) {
      if (detected.length + missedBy.length === 0) continue;
      const after = missedBy.length > 0 ? undefined : maxOf(detected);
      yield { kind: 'death', channel, member: crash.member, at: crash.at, after };
    }
    for (const { window, after } of recoveriesOf(facts).mergesOf(channel)) {
      yield { kind: 'merge', channel, member: undefined, at: window.start, after };
    }
  }
  const { operations } = facts;
  for (const channel of facts.broadcasts.keys()) {
    for (const { op, missed, slowest } of facts.propagationOf(channel)) {
      const f = operations.kinds[operations.kind.get(op)]?.f;
      const kind = f === 'write' || f === 'delete' ? f : 'broadcast';
      const after = missed.length > 0 ? undefined : slowest;
      yield { kind, channel, member: operations.memberOf(op), at: operations.invokedAt.get(op), after };
    }
  }
}
