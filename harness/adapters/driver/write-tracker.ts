/**
 * Decides from reads when each member has a write. A real system has no versions, so real time orders the writes of a
 * key: a write is newer than those that were acknowledged before it began. Times are in ns.
 */
import type { Data, Observation } from '../../../impl/protocol.ts';

/** Stands for the set of numbers where a key is expected. No workload has this key. */
export const SET = '';

/** A write, a delete (of null), or an addition to the set. */
export interface Write {
  readonly operation: number;
  readonly member: string;
  readonly key: string;
  readonly value: Data;
  readonly invokedAt: number;
  /** Infinity while it may still take effect, and -Infinity if it failed. */
  endedAt: number;
}

type ReadBack = Extract<Observation, { kind: 'read-back' }>;

interface Awaited {
  readonly write: Write;
  /** What was last reported. */
  found?: boolean;
  missedAt?: number;
}

/** One key at one member. */
export interface Replica {
  readonly member: string;
  readonly key: string;
  /** The writes that the member is not yet certain to have, oldest first. */
  awaited: Awaited[];
  /** The latest successful read, and when it began. */
  last?: { readonly value: Data; readonly startedAt: number };
}

export class WriteTracker {
  /** The replicas that await a write. */
  readonly pending = new Set<Replica>();
  readonly #replicas = new Map<string, Replica>();
  readonly #byValue = new Map<string, Write[]>();

  begin(write: Write): void {
    if (write.key !== SET)
      this.#byValue.getOrInsertComputed(JSON.stringify([write.key, write.value]), () => []).push(write);
  }

  /** Starts to look for a write at these members. */
  track(write: Write, members: Iterable<string>): void {
    for (const member of members) {
      const replica = this.#replicas.getOrInsertComputed(`${member} ${write.key}`, () => ({
        member,
        key: write.key,
        awaited: [],
      }));
      replica.awaited.push({ write });
      this.pending.add(replica);
    }
  }

  /** Stops looking for a write that was not acknowledged. */
  forget(write: Write): void {
    for (const replica of this.pending) {
      replica.awaited = replica.awaited.filter((awaited) => awaited.write !== write);
      if (replica.awaited.length === 0) this.pending.delete(replica);
    }
  }

  /** Takes the result of a read, and returns what it changes. */
  read(member: string, key: string, value: Data, startedAt: number): ReadBack[] {
    const replica = this.#replicas.get(`${member} ${key}`);
    if (replica === undefined || startedAt < (replica.last?.startedAt ?? 0)) return [];
    const changes: ReadBack[] = [];
    replica.awaited = replica.awaited.filter((awaited) => {
      const { write, missedAt } = awaited;
      if (startedAt < write.invokedAt) return true;
      const relation = this.#relate(value, write, replica);
      const found = relation !== 'older';
      // If a write replaces a concurrent one, that one was not newer after all.
      const isCorrected = relation === 'same' && awaited.found === true;
      const after = isCorrected ? replica.last?.startedAt : missedAt;
      if (found !== awaited.found || isCorrected)
        changes.push({
          kind: 'read-back',
          operation: write.operation,
          found,
          ...(found && after !== undefined && { after }),
        });
      awaited.found = found;
      if (!found) awaited.missedAt = startedAt;
      return relation === 'older' || relation === 'maybe-newer';
    });
    replica.last = { value, startedAt };
    if (replica.awaited.length === 0) this.pending.delete(replica);
    return changes;
  }

  /** Relates a value that a member returned to a write. One that nobody wrote counts as older. */
  #relate(value: Data, write: Write, { last }: Replica): 'older' | 'same' | 'newer' | 'maybe-newer' {
    if (write.key === SET) return Array.isArray(value) && value.includes(write.value) ? 'same' : 'older';
    const sources = (this.#byValue.get(JSON.stringify([write.key, value])) ?? []).filter(
      ({ endedAt }) => endedAt >= write.invokedAt,
    );
    if (sources.length === 0) return 'older';
    // A key is also empty at a member that has neither the delete nor the write before it.
    if (value === null && (last?.value ?? null) === null) return 'maybe-newer';
    // All deletes have the same value, so a later one must not be taken for this one.
    if (sources.some(({ invokedAt }) => invokedAt > write.endedAt)) return 'newer';
    return sources.includes(write) ? 'same' : 'maybe-newer';
  }
}
