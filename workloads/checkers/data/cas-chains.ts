/**
 * Checks that compare-and-sets are atomic. Values are unique, so a write and the compare-and-sets that replace its
 * value one after the other form a chain. In any valid order, a chain's updates and reads are contiguous, and follow
 * the order of the chain.
 */
import type { Data } from '../../../impl/protocol.ts';
import type { KeyOperation } from './key-operation.ts';

interface Chain<Operation> {
  /** The chain's first operation to end, and its last to start. */
  readonly first: Operation;
  readonly last: Operation;
}

/**
 * Returns operations, including a compare-and-set, that no order explains. Every value that is read must have a write.
 */
export function findNonAtomicCas<Operation extends KeyOperation>(
  writes: ReadonlyMap<Data, Operation>,
  reads: readonly Operation[],
): readonly Operation[] | undefined {
  const successors = new Map<Data, Operation>();
  const readsByValue = Map.groupBy(reads, (read) => read.value);
  for (const write of writes.values()) {
    // An indeterminate compare-and-set took effect if its value was read, or replaced by one that took effect.
    if (write.end === Infinity && !readsByValue.has(write.value)) continue;
    for (let cas = write; cas.replaces !== undefined && successors.get(cas.replaces) !== cas;) {
      const [replaced, rival] = [writes.get(cas.replaces), successors.get(cas.replaces)];
      if (replaced === undefined) return [cas];
      if (rival !== undefined) return [rival, cas];
      successors.set(cas.replaces, cas);
      cas = replaced;
    }
  }
  if (successors.size === 0) return undefined;

  const chains: (Chain<Operation> & { readonly cas: Operation | undefined })[] = [];
  for (const head of writes.values()) {
    if (head.replaces !== undefined) continue;
    let [first, last] = [head, head];
    for (let write: Operation | undefined = head; write !== undefined; write = successors.get(write.value)) {
      for (const group of [[write], readsByValue.get(write.value) ?? []]) {
        const early = group.find(({ end }) => end < last.start);
        if (early !== undefined) return [write, early, last];
        for (const operation of group) {
          if (operation.end < first.end) first = operation;
          if (operation.start > last.start) last = operation;
        }
      }
    }
    chains.push({ first, last, cas: successors.get(head.value) });
  }
  for (const chain of chains) {
    if (chain.cas === undefined) continue;
    const other = chains.find((one) => one !== chain && mustPrecede(one, chain) && mustPrecede(chain, one));
    if (other !== undefined) return [chain.cas, chain.first, chain.last, other.first, other.last];
  }
  return undefined;
}

const mustPrecede = (a: Chain<KeyOperation>, b: Chain<KeyOperation>): boolean => a.first.end < b.last.start;
