/**
 * Finds divergence in the reads of clients, without assuming how a store resolves conflicts. One bound after a write,
 * every member must have it. If one then returns another value, that value has won, or the member lacks the write.
 * Either way, no member may return the first value a bound later. Times are in ns.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Data } from '../../../impl/protocol.ts';
import { truncate } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { RecoveryGroup } from '../common/recovery-intervals.ts';
import type { KeyHistory, KeyRead } from '../data/key-history.ts';
import { updatesByKey } from '../data/key-updates.ts';
import type { Lag } from './lag.ts';

export function keptValues(
  { timeline }: CheckContext,
  channel: CheckedChannel,
  { reads, updates }: KeyHistory,
  { intervals, boundMs, exempt }: RecoveryGroup,
): Lag[] {
  // An exempt member may pass on its writes at any time.
  if (exempt.length > 0) return [];
  const boundNs = boundMs * NS_PER_MS;
  const effective = [...updates.values()].filter(({ ended }) => ended?.type !== 'fail');
  const byKey = updatesByKey(effective);
  const sorted = reads.toSorted((a, b) => a.invoked.time - b.invoked.time);
  return intervals.flatMap(([from, until]) => {
    const runs = (member: string): boolean => timeline.ranThroughout(member, from, from);
    const within = sorted
      .slice(countUntil(sorted, from), countUntil(sorted, until))
      .filter(
        ({ key, source }) => source.time < until && runs(source.member) && (!channel.hasKeyPerMember || runs(key)),
      );
    return [...Map.groupBy(within, ({ key }) => key).values()].flatMap((ofKey) =>
      equalReads(ofKey).flatMap(([first, last]) => {
        if (first === last) return [];
        const endedAt = byKey.get(first.key)?.writtenUntil(first.value, last.source.time) ?? -Infinity;
        // Only the empty value is written more than once.
        const writtenAt = first.value === null ? endedAt : Math.min(endedAt, first.source.time);
        const dueAt = writtenAt === -Infinity ? from : Math.max(from, writtenAt) + boundNs;
        const others = ofKey
          .slice(countUntil(ofKey, dueAt), countUntil(ofKey, last.invoked.time))
          .filter((read) => idOf(read) !== idOf(first) && read.source.member !== first.source.member);
        const [other] = others;
        // If all members went back to the value, a write was lost, but they agree.
        const differed = others.some(({ invoked }) => invoked.time > first.source.time);
        return other && differed ? lagOf(other, last) : [];
      }),
    );
  });
}

const idOf = ({ value }: KeyRead): string => JSON.stringify(value);
const countUntil = (reads: readonly KeyRead[], time: number): number =>
  countBefore(reads.length, (index) => (reads[index]?.invoked.time ?? 0) < time);

/** Returns the first and the last read of each series in which one member returned one value. */
function equalReads(reads: readonly KeyRead[]): [first: KeyRead, last: KeyRead][] {
  const series: [KeyRead, KeyRead][] = [];
  for (const read of [...Map.groupBy(reads, ({ source }) => source.member).values()].flat()) {
    const current = series.at(-1);
    if (current?.[0].source.member === read.source.member && idOf(current[0]) === idOf(read)) current[1] = read;
    else series.push([read, read]);
  }
  return series;
}

function lagOf(other: KeyRead, kept: KeyRead): Lag {
  const textOf = ({ value }: KeyRead): string => (value === null ? 'nothing' : truncate(String(value)));
  return {
    from: other.source.time,
    until: kept.invoked.time,
    isData: true,
    describe: () => [
      `${kept.source.member} still returned ${textOf(kept)} for the key ${kept.key}, after ${other.source.member} had returned ${textOf(other)}`,
      [other.source, kept.source] as unknown as Data[],
    ],
  };
}
