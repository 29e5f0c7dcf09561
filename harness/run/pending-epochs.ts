/** Tracks the epochs of aggregation that a run waits for after the heal. */
import { entryOf } from '../../impl/primitives/entries.ts';
import type { Observation } from '../../impl/protocol.ts';
import { claimsFinalEstimate, findCompleteEpochs } from '../../workloads/checkers/aggregate-epochs.ts';
import { AggregateLog } from '../../workloads/checkers/aggregate-log.ts';
import { faultFreeSince } from '../../workloads/checkers/claims.ts';
import type { CheckContext } from '../facts/checker.ts';
import type { CheckedChannel } from '../model/channel-claims.ts';
import type { ObserveLine } from '../model/history.ts';

/** Tracks whether every member has taken part in a full epoch since the heal. */
export class EpochTracker {
  readonly #members: ReadonlySet<string>;
  readonly #begun = new Map<string, number>();
  readonly #ended = new Set<string>();

  constructor(members: ReadonlySet<string>) {
    this.#members = members;
  }

  observe(member: string, observation: Observation): void {
    if (observation.kind === 'epoch') this.#begun.set(member, observation.epoch);
    if (observation.kind === 'estimate' && this.#begun.get(member) === observation.epoch) this.#ended.add(member);
  }

  get isComplete(): boolean {
    return [...this.#members].every((name) => this.#ended.has(name));
  }
}

/**
 * Tracks whether an epoch since the last fault can be checked. The first one often cannot: delayed messages are still in flight, or
 * membership has yet to list every member again. It has its own log, because on real clusters the facts lag behind the run.
 */
export class CompleteEpochWatch {
  readonly #logs = new Map<string, AggregateLog>();
  /** Cleared when a member ends an epoch. */
  #isPending: boolean | undefined;

  observe(line: ObserveLine): void {
    if (line.kind !== 'epoch' && line.kind !== 'estimate') return;
    this.#logOf(line.channel).observe(line);
    if (line.kind === 'estimate') this.#isPending = undefined;
  }

  /** Call only after the heal. */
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
    return entryOf(this.#logs, channel, () => new AggregateLog());
  }
}
