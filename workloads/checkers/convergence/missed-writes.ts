/** Finds divergence in the driver's read-back of writes. Times are in ns. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { FAIL, OK } from '../../../domain/facts/operations.ts';
import type { MissedWrite, ReadBacks } from '../../../domain/facts/read-backs.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { RecoveryGroup } from '../common/recovery-intervals.ts';
import { type Lag, partsWithin } from './lag.ts';

/** Twice the longest interval at which the driver looks for a missing write. */
const READ_GAP_NS = 2e9;

export function missedWrites(
  context: CheckContext,
  { name }: CheckedChannel,
  { intervals, boundMs, exempt }: RecoveryGroup,
): Lag[] {
  const boundNs = boundMs * NS_PER_MS;
  const { facts, timeline, plan } = context;
  const readBacks = facts.readBacks.get(name);
  if (readBacks === undefined) return [];
  const ignored = new Set([...byzantineOn(plan.faults, name), ...exempt]);
  const spread = new WriteSpread(context, readBacks, ignored, boundNs);
  return [...readBacks.missed, ...readBacks.neverArrived()].flatMap((missed) => {
    const { member, op, firstMiss, lastMissAt, arrival } = missed;
    if (facts.operations.outcome.get(op) !== OK || ignored.has(member)) return [];
    const acknowledgedAt = facts.operations.endedAt.get(op);
    const describe: Lag['describe'] = () => [
      `${member} lacked a write that was acknowledged at ${seconds(acknowledgedAt)}, and that another member had`,
      [firstMiss, arrival ?? []].flat() as Data[],
    ];
    return partsWithin(intervals, Math.max(acknowledgedAt, firstMiss.time), lastMissAt).flatMap(([start, end]) => {
      if (end - start <= boundNs || !timeline.upThroughout(member, start, end - 1)) return [];
      // A miss after a restart does not show that the write was missing until the very end of the previous process.
      const until = timeline.upThroughout(member, start, lastMissAt) ? end : end - READ_GAP_NS;
      return { from: spread.dueFrom(missed, start, until), until, isData: true, describe };
    });
  });
}

/**
 * A write of a key may lose a conflict with an older one, such as by Lamport clocks. It is then missing everywhere,
 * which is no divergence, and the read-back does not look again at a member that once had it.
 */
class WriteSpread {
  readonly #context: CheckContext;
  readonly #readBacks: ReadBacks;
  readonly #ignored: ReadonlySet<string>;
  readonly #boundNs: number;
  /** The writes that may have taken effect, by key, in the order of their invocation. */
  readonly #writes = new Map<number, number[]>();

  constructor(context: CheckContext, readBacks: ReadBacks, ignored: ReadonlySet<string>, boundNs: number) {
    this.#context = context;
    this.#readBacks = readBacks;
    this.#ignored = ignored;
    this.#boundNs = boundNs;
    const { operations } = context.facts;
    for (let op = 0; op < operations.size; op++)
      if (!operations.isRead(op) && operations.outcome.get(op) !== FAIL)
        this.#writes.getOrInsertComputed(operations.key.get(op), () => []).push(op);
    for (const ops of this.#writes.values())
      ops.sort((a, b) => operations.invokedAt.get(a) - operations.invokedAt.get(b));
  }

  /** Returns since when in the interval another member had data that this one needed, or else Infinity. */
  dueFrom({ op, arrival }: MissedWrite, from: number, until: number): number {
    const { operations } = this.#context.facts;
    const writes = this.#writes.get(operations.key.get(op)) ?? [];
    const countUntil = (time: number): number =>
      countBefore(writes.length, (index) => operations.invokedAt.get(writes[index] ?? 0) <= time);
    const wasOverwritten = countUntil(arrival?.time ?? Infinity) > countUntil(operations.invokedAt.get(op));
    const isDelete = operations.kinds[operations.kind.get(op)]?.f === 'delete';
    // If the write itself arrived in the end, it had not lost. A member that restarts empty only seems to get a delete.
    if (operations.workload(op) !== 'register' || !(wasOverwritten || isDelete))
      return Math.max(from, this.#heldSince(op, until));
    // After one bound, every member must have the older value too. A write that one of them returns then has won.
    for (let index = countUntil(from + this.#boundNs), end = countUntil(until); index < end; index++) {
      const since = this.#heldSince(writes[index] ?? 0, until);
      if (since < until) return since;
    }
    return Infinity;
  }

  #heldSince(op: number, until: number): number {
    const { timeline } = this.#context;
    const keptIt = ({ member, life, time }: MissedWrite['firstMiss']): boolean =>
      time < until && !this.#ignored.has(member) && (timeline.lifeEndedAt(member, life) ?? Infinity) >= until;
    return Math.min(
      ...this.#readBacks
        .arrivalsOf(op)
        .filter(keptIt)
        .map(({ time }) => time),
    );
  }
}
