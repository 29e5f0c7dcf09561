/**
 * The checks that serializability adds to read committed: reads within a transaction, anti-dependencies (G2, which
 * includes lost updates and write skew) and real-time order. As in Maelstrom, one version is known to follow another
 * only if it is the key's first, or if its transaction read the other.
 */
import type { Data } from '../../../impl/protocol.ts';
import type { ClientOperation } from './client-operation.ts';

export type MicroOp = readonly [kind: 'r' | 'w', key: Data, value: Data];
/** For each transaction, those that must come after it. */
export type Dependents = Map<ClientOperation, Set<ClientOperation>>;
/** Committed transactions. A read of an unwritten key has the value null. */
export type Committed = ReadonlyMap<ClientOperation, readonly MicroOp[]>;

export function addDependency(dependents: Dependents, before: ClientOperation, after: ClientOperation): void {
  if (before !== after) dependents.getOrInsertComputed(before, () => new Set()).add(after);
}

/** Returns a read that differs from what its transaction last read from the key or wrote to it. */
export function findInternalAnomaly(microOps: readonly MicroOp[]): MicroOp | undefined {
  const known = new Map<Data, Data>();
  for (const microOp of microOps) {
    const [kind, key, value] = microOp;
    if (kind === 'r' && known.has(key) && known.get(key) !== value) return microOp;
    known.set(key, value);
  }
  return undefined;
}

/** Orders each reader of a version before the transactions that overwrote it. */
export function addAntiDependencies(dependents: Dependents, committed: Committed): void {
  const readers = new Map<string, ClientOperation[]>();
  const overwriters = new Map<string, ClientOperation[]>();
  for (const [txn, microOps] of committed) {
    for (const key of new Set(microOps.map(([, key]) => key))) {
      const onKey = microOps.filter(([, other]) => other === key);
      const [firstKind, , firstValue] = onKey[0] as MicroOp;
      const read = firstKind === 'r' ? [JSON.stringify([key, firstValue])] : [];
      for (const version of read) readers.getOrInsertComputed(version, () => []).push(txn);
      if (!onKey.some(([kind]) => kind === 'w')) continue;
      for (const version of [...read, JSON.stringify([key, null])])
        overwriters.getOrInsertComputed(version, () => []).push(txn);
    }
  }
  for (const [version, all] of readers) {
    for (const reader of all) for (const txn of overwriters.get(version) ?? []) addDependency(dependents, reader, txn);
  }
}

/** Orders each transaction after those that ended before it began. Omits edges that others imply. */
export function addRealTimeOrder(dependents: Dependents, committed: Committed): void {
  const events = [...committed.keys()].flatMap((txn) => [
    { txn, time: txn.invoked.time, isEnd: false },
    { txn, time: txn.ended?.time ?? Number.POSITIVE_INFINITY, isEnd: true },
  ]);
  const latest = new Set<ClientOperation>();
  for (const { txn, isEnd } of events.sort((a, b) => a.time - b.time || Number(a.isEnd) - Number(b.isEnd))) {
    for (const before of latest) {
      if (!isEnd) addDependency(dependents, before, txn);
      else if ((before.ended?.time ?? 0) < txn.invoked.time) latest.delete(before);
    }
    if (isEnd) latest.add(txn);
  }
}
