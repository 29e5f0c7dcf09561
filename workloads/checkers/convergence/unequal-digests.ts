/**
 * Finds divergence in the polls before the heal. Digests cover all of a protocol's view, but can be compared only while
 * no client changes it. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine, ViewLine } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { RecoveryGroup } from '../common/recovery-intervals.ts';
import { type Lag, type LagFinder, partsWithin } from './lag.ts';

interface UnequalPoll {
  /** Since when all polls have differed, without a change by a client. */
  readonly since: number;
  readonly pair: readonly [ViewLine, ViewLine];
}

export class UnequalDigests implements LagFinder {
  readonly lineKinds = ['view'] as const;
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #minNs: number;
  /** The first response of the latest round. */
  #first: ViewLine | undefined;
  #last: UnequalPoll | undefined;
  readonly #overdue: UnequalPoll[] = [];

  /** Lags up to `minNs` are not kept. */
  constructor(context: CheckContext, channel: CheckedChannel, minNs: number) {
    this.#context = context;
    this.#channel = channel;
    this.#minNs = minNs;
  }

  line(line: HistoryLine): void {
    const { timeline, conditions, facts } = this.#context;
    if (line.type !== 'view' || line.channel !== this.#channel.name || timeline.healedAt !== undefined) return;
    if (conditions.byzantine.includes(line.member)) return;
    if (this.#first === undefined || line.round > this.#first.round) this.#first = line;
    const [first, last] = [this.#first, this.#last];
    if (line.round !== first.round || line.digest === first.digest || last?.pair[0] === first) return;
    const differsSince = last?.pair[0].round === line.round - 1 ? last.since : line.time;
    const since = Math.max(differsSince, facts.operations.lastChangeAt.get(line.channel) ?? 0);
    this.#last = { since, pair: [first, line] };
    if (first.time - since > this.#minNs) this.#overdue.push(this.#last);
  }

  within({ intervals, isFaultFree, exempt }: RecoveryGroup): Lag[] {
    // Digests do not show whose view differs and why. Under loss, each poll may find another brief suspicion.
    if (exempt.length > 0 || (!isFaultFree && this.#channel.role === 'membership')) return [];
    const { timeline } = this.#context;
    return this.#overdue.flatMap(({ since, pair }) => {
      const [a, b] = pair;
      const [from, until] = partsWithin(intervals, since, b.time).at(-1) ?? [0, 0];
      if (until < b.time || !pair.every(({ member }) => timeline.ranThroughout(member, from, until))) return [];
      const describe: Lag['describe'] = () => [
        `${a.member} and ${b.member} had different digests`,
        pair as unknown as Data[],
      ];
      return { from, until: a.time, isData: this.#channel.role !== 'membership', describe };
    });
  }
}
