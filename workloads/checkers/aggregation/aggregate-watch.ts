import type { CheckContext, EvidenceWatch } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ObserveLine } from '../../../domain/model/history.ts';
import { faultFreeSince } from '../common/claims.ts';
import { claimsFinalEstimate, findCompleteEpochs } from './aggregate-epochs.ts';
import { AggregateLog } from './aggregate-log.ts';

export const watchEpochs = ({ channels }: CheckContext): EvidenceWatch | undefined =>
  channels.some(({ role }) => role === 'aggregation') ? new CompleteEpochWatch() : undefined;

/**
 * Tracks whether an epoch since the last fault can be checked. The first one often cannot: delayed messages are still
 * in flight, or membership has yet to list every member again.
 */
class CompleteEpochWatch implements EvidenceWatch {
  readonly #logs = new Map<string, AggregateLog>();
  readonly reason = 'epoch';
  /** Cleared when a member ends an epoch. */
  #isPending: boolean | undefined;

  observe(line: ObserveLine): void {
    if (line.kind !== 'epoch' && line.kind !== 'estimate') return;
    this.#logOf(line.channel).observe(line);
    if (line.kind === 'estimate') this.#isPending = undefined;
  }

  isPending(context: CheckContext): boolean {
    const lacksEpoch = (channel: CheckedChannel): boolean => {
      if (channel.role !== 'aggregation' || !claimsFinalEstimate(context, channel)) return false;
      const since = faultFreeSince(context);
      return findCompleteEpochs(context, channel, this.#logOf(channel.name)).every(
        ({ enteredAt }) => enteredAt < since,
      );
    };
    this.#isPending ??= context.channels.some(lacksEpoch);
    return this.#isPending;
  }

  #logOf(channel: string): AggregateLog {
    return this.#logs.getOrInsertComputed(channel, () => new AggregateLog());
  }
}
