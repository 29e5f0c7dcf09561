/**
 * The propagation of a real system's writes. Reads show it only within bounds: after one that missed a write, and
 * before one that found it.
 */
import type { ObserveLine } from '../model/history.ts';
import { OK, type Operations } from './operations.ts';
import { type Propagated, rankOf } from './propagation.ts';
import type { Receivers } from './receivers.ts';
import { WRITE_SHARES } from './write-propagation.ts';

type ReadBackLine = Extract<ObserveLine, { kind: 'read-back' }>;

/** A write that every read at a member missed for a while, until it or a newer one arrived. */
export interface MissedWrite {
  readonly op: number;
  readonly member: string;
  readonly firstMiss: ReadBackLine;
  /** When the last read that missed it began, in ns. */
  readonly lastMissAt: number;
  /** Undefined if it never arrived. */
  readonly arrival?: ReadBackLine;
}

export class ReadBacks {
  readonly missed: MissedWrite[] = [];
  readonly #roster: readonly string[];
  readonly #receivers: Receivers;
  readonly #operations: Operations;
  /** The last line of each member, by operation. A member without one never served the key, and is no receiver. */
  readonly #lines = new Map<number, Map<number, ReadBackLine>>();

  constructor(roster: readonly string[], receivers: Receivers, operations: Operations) {
    this.#roster = roster;
    this.#receivers = receivers;
    this.#operations = operations;
  }

  add(line: ReadBackLine): void {
    const { operation: op, member, found, after = 0 } = line;
    const [lines, index] = [this.#lines.getOrInsertComputed(op, () => new Map()), this.#roster.indexOf(member)];
    const previous = lines.get(index);
    if (found && previous?.found === false && after > previous.time)
      this.missed.push({ op, member, firstMiss: previous, lastMissAt: after, arrival: line });
    lines.set(index, line);
  }

  /** Returns the writes that a member never had. A read that looked for a later write of the key missed them too. */
  neverArrived(): MissedWrite[] {
    const lines = [...this.#lines.values()].flatMap((all) => [...all.values()]);
    const replicaOf = ({ member, operation }: ReadBackLine): string =>
      this.#operations.workload(operation) === 'g-set' ? member : `${member} ${this.#operations.key.get(operation)}`;
    const readAt = new Map<string, number>();
    for (const line of lines)
      readAt.set(
        replicaOf(line),
        Math.max(readAt.get(replicaOf(line)) ?? 0, this.#operations.invokedAt.get(line.operation)),
      );
    return lines.flatMap((firstMiss) => {
      const { operation: op, member, found, time } = firstMiss;
      const lastMissAt = readAt.get(replicaOf(firstMiss)) ?? 0;
      return found || lastMissAt <= time ? [] : { op, member, firstMiss, lastMissAt };
    });
  }

  /** Returns the read at each member that found the write. */
  arrivalsOf(op: number): ReadBackLine[] {
    return [...(this.#lines.get(op)?.values() ?? [])].filter(({ found }) => found);
  }

  /** Whether some write was found on two members. */
  get isAnyReplicated(): boolean {
    return [...this.#lines.values()].some((lines) => [...lines.values()].filter(({ found }) => found).length > 1);
  }

  /** Whether some member's last read lacked a write that another member had. */
  get isAnyPartial(): boolean {
    return [...this.#lines.values()].some((lines) => new Set([...lines.values()].map(({ found }) => found)).size > 1);
  }

  /**
   * Whether no member has returned some write yet that was acknowledged after `since` (ns). Equal data does not show
   * that.
   */
  isAnyInvisible(since: number): boolean {
    return [...this.#lines].some(
      ([op, lines]) =>
        this.#operations.outcome.get(op) === OK &&
        this.#operations.endedAt.get(op) > since &&
        ![...lines.values()].some(({ found }) => found),
    );
  }

  /**
   * Returns the outcome of each write that was read back, if every arrival was as early and as late as the reads allow.
   */
  outcomes(): (readonly [earliest: Propagated, latest: Propagated])[] {
    const remaining = new Set(this.#receivers.remaining());
    const writes = [...this.#lines].flatMap(([op, lines]) => {
      if (this.#operations.outcome.get(op) !== OK) return [];
      const [sentAt, acknowledgedAt] = [this.#operations.invokedAt.get(op), this.#operations.endedAt.get(op)];
      const plannedAt = this.#operations.plannedAt.get(op);
      const receivers = [...lines].filter(([member]) => this.#receivers.includes(member, plannedAt));
      const arrivals = receivers.filter(([, { found }]) => found);
      const lacking = receivers.flatMap(([member, { found }]) => (!found && remaining.has(member) ? member : []));
      return { op, sentAt, acknowledgedAt, arrivals, lacking };
    });
    const uninterrupted = writes.flatMap(({ sentAt, arrivals }) =>
      arrivals.flatMap(([member, { time }]) =>
        this.#receivers.startedBetween(member, sentAt, time) ? [] : time - sentAt,
      ),
    );
    const meanWait = uninterrupted.reduce((sum, wait) => sum + wait, 0) / Math.max(1, uninterrupted.length);
    return writes.map(({ op, sentAt, acknowledgedAt, arrivals, lacking }) => {
      const missed = this.#receivers.missedBy(lacking, sentAt, meanWait);
      const outcomeBy = (timeOf: (line: ReadBackLine) => number): Propagated => {
        const waits = arrivals
          .filter(([member, { time }]) => !this.#receivers.wasDown(member, sentAt, time, meanWait))
          .map(([member, line]) => this.#receivers.waited(member, sentAt, timeOf(line)))
          .sort((a, b) => a - b);
        return {
          op,
          acknowledgedAt,
          reachedAllAt: lacking.length > 0 ? undefined : Math.max(sentAt, ...arrivals.map(([, line]) => timeOf(line))),
          reached: waits.length,
          slowest: waits.at(-1) ?? 0,
          missed,
          untilShares: WRITE_SHARES.map(
            ({ share }) => waits[rankOf(share, waits.length + missed.length) - 1] ?? Number.NaN,
          ),
        };
      };
      return [outcomeBy(({ after = sentAt }) => after), outcomeBy(({ time }) => time)];
    });
  }
}
