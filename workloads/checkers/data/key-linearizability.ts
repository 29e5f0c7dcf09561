/**
 * Checks linearizability of a single key: each operation must appear to take effect at one instant between its start
 * and end. Values are unique, so a write and its reads are contiguous in any valid order, and no search over orders is
 * needed (Gibbons and Korach 1997).
 */

import type { Form } from '../../../domain/model/properties/catalogue.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Data } from '../../../impl/protocol.ts';
import { findNonAtomicCas } from './cas-chains.ts';
import type { KeyOperation } from './key-operation.ts';

/**
 * - `unwritten`: a read returned a value that was never written. `early`: a value was read before its write began.
 * - `double-cas`: two compare-and-sets replaced the same value. `reappeared`: a value reappeared after another update.
 * - `alternation`: two values alternated. `empty`: a read missed a value. `empty-again`: too few deletes explain the
 *   empty reads.
 * - `non-atomic-cas`: a compare-and-set took effect while the key did not have the expected value.
 */
export type OrderViolationKind =
  'unwritten' | 'early' | 'double-cas' | 'reappeared' | 'alternation' | 'empty' | 'empty-again' | 'non-atomic-cas';

export interface OrderViolation<Operation extends KeyOperation> {
  readonly kind: OrderViolationKind;
  /** A minimal set of operations that is not linearizable, whatever other deletes did. Sorted by start. */
  readonly witness: readonly Operation[];
}

/** What operations prove about an update: its result was present at or before `from`, and at or after `to`. */
interface ValueSpan<Operation> {
  readonly update: Operation;
  readonly from: number;
  readonly to: number;
  /** The operation that establishes `from`: the update itself, or a read. */
  readonly first: Operation;
  /** The operation that establishes `to`. */
  readonly last: Operation;
}

/**
 * Returns a witness that the operations are not linearizable, or undefined if they are. The key starts empty. The
 * caller must omit failed operations and indeterminate reads. Throws if a value was written twice.
 */
export function findOrderViolation<Operation extends KeyOperation>(
  operations: readonly Operation[],
): OrderViolation<Operation> | undefined {
  const writes = new Map<Data, Operation>();
  for (const current of operations) {
    if (current.f !== 'write') continue;
    if (writes.has(current.value)) throw new Error(`${current.value} was written twice`);
    writes.set(current.value, current);
  }
  const valueReads = operations.filter(({ f, value }) => f === 'read' && value !== null);
  const emptyReads = operations.filter(({ f, value }) => f === 'read' && value === null);
  const deletions = operations.filter(({ f }) => f === 'delete');

  const unwritten = valueReads.find(({ value }) => !writes.has(value));
  if (unwritten !== undefined) return { kind: 'unwritten', witness: [unwritten] };
  const early = valueReads.find(({ value, end }) => end < (writes.get(value) as Operation).start);
  if (early !== undefined) return { kind: 'early', witness: [early, writes.get(early.value) as Operation] };

  const { alone: writeSpans, seen: oneReadSpans, longest: fullSpans } = spansOf([...writes.values()], valueReads);
  const updates = [...writeSpans, ...deletions.map((current) => spanOf(current, current, current))].filter(
    ({ from }) => from !== Infinity,
  );
  // Ordered by witness size, smallest first.
  return (
    findUnexplainedEmptyRead(writeSpans, deletions, emptyReads) ??
    findDoubleCas(writes, valueReads) ??
    findConflict('reappeared', oneReadSpans, updates) ??
    findUnexplainedEmptyRead(oneReadSpans, deletions, emptyReads) ??
    findConflict('reappeared', fullSpans, updates) ??
    findConflict('alternation', oneReadSpans, oneReadSpans) ??
    findUnexplainedEmptyRead(fullSpans, deletions, emptyReads) ??
    findConflict('alternation', fullSpans, oneReadSpans) ??
    findConflict('alternation', fullSpans, fullSpans) ??
    findTooFewDeletions([...writes.values(), ...valueReads], deletions, emptyReads) ??
    casViolationOf(findNonAtomicCas(writes, valueReads))
  );
}

export function formOfViolation({ kind }: OrderViolation<KeyOperation>): Form {
  if (kind === 'unwritten' || kind === 'early') return 'unwritten';
  return kind === 'double-cas' || kind === 'non-atomic-cas' ? 'non-atomic-cas' : 'stale-read';
}

/** Returns a violation of each form other than that of `first`. Leaving out reads cannot introduce one. */
export function findOtherForms<Operation extends KeyOperation>(
  operations: readonly Operation[],
  first: OrderViolation<Operation>,
): OrderViolation<Operation>[] {
  const writes = new Map(operations.filter(({ f }) => f === 'write').map((write) => [write.value, write]));
  const isUnwritten = ({ f, value, end }: Operation): boolean =>
    f === 'read' && value !== null && end < (writes.get(value)?.start ?? Infinity);
  const rest = operations.filter((each) => !isUnwritten(each));
  const casReads = rest.filter(({ f, value, isCas }) => f === 'read' && value !== null && isCas);
  const found = [
    findOrderViolation(rest.filter(({ f, isCas }) => f !== 'read' || !isCas)),
    findDoubleCas(writes, casReads) ?? casViolationOf(findNonAtomicCas(writes, casReads)),
    findOrderViolation(rest),
  ];
  const byForm = new Map(found.flatMap((each) => (each === undefined ? [] : [[formOfViolation(each), each] as const])));
  byForm.delete(formOfViolation(first));
  return [...byForm.values()];
}

function casViolationOf<Operation extends KeyOperation>(
  witness: readonly Operation[] | undefined,
): OrderViolation<Operation> | undefined {
  return witness && { kind: 'non-atomic-cas', witness: sortedByStart(witness) };
}

const sortedByStart = <Operation extends KeyOperation>(operations: readonly Operation[]): readonly Operation[] =>
  [...new Set(operations)].sort((a, b) => a.start - b.start || a.end - b.end);

const witnessOf = <Operation>({ update, first, last }: ValueSpan<Operation>): Operation[] => [update, first, last];

function findDoubleCas<Operation extends KeyOperation>(
  writes: ReadonlyMap<Data, Operation>,
  reads: readonly Operation[],
): OrderViolation<Operation> | undefined {
  const casByValue = new Map<Data, Operation>();
  for (const read of reads.filter(({ isCas }) => isCas)) {
    const first = casByValue.get(read.value);
    if (first !== undefined)
      return { kind: 'double-cas', witness: sortedByStart([writes.get(read.value) as Operation, first, read]) };
    casByValue.set(read.value, read);
  }
  return undefined;
}

/**
 * Builds an update's span from the operations that observed it: `first` is the earliest to end, `last` the latest to
 * start.
 */
function spanOf<Op extends KeyOperation>(update: Op, first: Op, last: Op): ValueSpan<Op> {
  return { update, from: first.end, to: last.start, first, last };
}

/**
 * Returns the spans in which each value was present, as proved by its write (`alone`), by the write and one read
 * (`seen`), and by all its reads (`longest`).
 */
function spansOf<Operation extends KeyOperation>(
  writes: readonly Operation[],
  reads: readonly Operation[],
): { readonly [evidence in 'alone' | 'seen' | 'longest']: readonly ValueSpan<Operation>[] } {
  const groups = new Map(writes.map((write) => [write.value, { write, first: write, last: write }]));
  const oneReadSpans: ValueSpan<Operation>[] = [];
  for (const read of reads) {
    const group = groups.get(read.value);
    if (group === undefined) continue;
    const { write } = group;
    oneReadSpans.push(spanOf(write, read.end < write.end ? read : write, read.start > write.start ? read : write));
    if (read.end < group.first.end) group.first = read;
    if (read.start > group.last.start) group.last = read;
  }
  const all = [...groups.values()];
  return {
    alone: all.map(({ write }) => spanOf(write, write, write)),
    seen: oneReadSpans,
    longest: all.map(({ write, first, last }) => spanOf(write, first, last)),
  };
}

/**
 * Finds two updates that must each precede the other. Of several pairs, returns the one whose span in `spans` ends
 * first.
 */
function findConflict<Operation extends KeyOperation>(
  kind: OrderViolationKind,
  spans: readonly ValueSpan<Operation>[],
  others: readonly ValueSpan<Operation>[],
): OrderViolation<Operation> | undefined {
  const pending = [...others].sort((a, b) => a.from - b.from);
  let next = 0;
  // Among the spans that must precede the current one: the latest to end, and the latest to end that belongs to another
  // update.
  let longest: ValueSpan<Operation> | undefined;
  let second: ValueSpan<Operation> | undefined;
  for (const current of [...spans].sort((a, b) => a.to - b.to)) {
    for (let other = pending[next]; other !== undefined && other.from < current.to; other = pending[++next]) {
      if (longest === undefined || other.to > longest.to) {
        if (longest?.update !== other.update) second = longest;
        longest = other;
      } else if (other.update !== longest.update && !(second !== undefined && second.to >= other.to)) second = other;
    }
    if (((longest?.update === current.update ? second : longest)?.to ?? -Infinity) <= current.from) continue;
    // The earliest conflicting span best shows how long the value had been stale.
    const other = pending.find(({ update, to }) => update !== current.update && to > current.from) as typeof current;
    return { kind, witness: sortedByStart([...witnessOf(current), ...witnessOf(other)]) };
  }
  return undefined;
}

/**
 * Finds an empty read that no delete can explain, because a value was present during the read or after the last
 * possible delete.
 */
function findUnexplainedEmptyRead<Operation extends KeyOperation>(
  spans: readonly ValueSpan<Operation>[],
  deletions: readonly Operation[],
  emptyReads: readonly Operation[],
): OrderViolation<Operation> | undefined {
  const latestSpan = latestRangeQuery(spans);
  const deleted = latestRangeQuery(deletions.map(({ start, end }) => ({ from: start, to: end })));
  for (const read of emptyReads) {
    const span = latestSpan((from) => from < read.start);
    const deletedUntil = deleted((from) => from <= read.end)?.to ?? -Infinity;
    if (span !== undefined && span.to > Math.min(deletedUntil, read.end))
      return { kind: 'empty', witness: sortedByStart([...witnessOf(span), read]) };
  }
  return undefined;
}

/**
 * Returns a query for the range with the greatest `to` among those whose `from` fits. `fits` must hold for a prefix in
 * `from` order.
 */
function latestRangeQuery<Range extends { readonly from: number; readonly to: number }>(
  ranges: readonly Range[],
): (fits: (from: number) => boolean) => Range | undefined {
  const sorted = [...ranges].sort((a, b) => a.from - b.from);
  const best: Range[] = [];
  for (const range of sorted) {
    const before = best.at(-1);
    best.push(before !== undefined && before.to > range.to ? before : range);
  }
  return (fits) => best[countBefore(sorted.length, (index) => fits((sorted[index] as Range).from)) - 1];
}

/** Finds more empty reads than the deletes can explain, and shrinks the witness to the operations needed to show it. */
function findTooFewDeletions<Operation extends KeyOperation>(
  written: readonly Operation[],
  deletions: readonly Operation[],
  emptyReads: readonly Operation[],
): OrderViolation<Operation> | undefined {
  if (emptyReads.length === 0) return undefined;
  let needed: readonly Operation[] = sortedByStart([...written, ...emptyReads]);
  if (haveEnoughDeletions(needed, deletions)) return undefined;
  for (let size = needed.length; size > 0; size >>= 1) {
    for (let at = 0; at < needed.length;) {
      const fewer = needed.filter((_, index) => index < at || index >= at + size);
      if (haveEnoughDeletions(fewer, deletions)) at += size;
      else needed = fewer;
    }
  }
  return { kind: 'empty-again', witness: needed };
}

/**
 * Returns whether every empty read can be matched with a delete; one delete may serve many reads. Greedy: reads are
 * taken in order of the latest time their delete can happen, and each gets the delete with the earliest deadline,
 * placed as late as possible.
 */
function haveEnoughDeletions(operations: readonly KeyOperation[], deletions: readonly KeyOperation[]): boolean {
  const writes = operations.filter(({ f }) => f === 'write');
  const writtenValues = new Set(writes.map(({ value }) => value));
  const reads = operations.filter(({ f, value }) => f === 'read' && writtenValues.has(value));
  const { longest: spans } = spansOf(writes, reads);
  const latestSpan = latestRangeQuery(spans);
  // No delete can take effect while a value is known to be present.
  const certainSpan = latestRangeQuery(spans.filter(({ from, to }) => from < to));
  const certainSpanAt = (time: number) => {
    const span = certainSpan((from) => from < time);
    return span !== undefined && span.to > time ? span : { from: time, to: time };
  };
  const deleteWindow = (start: number, end: number) => ({ from: certainSpanAt(start).to, to: certainSpanAt(end).from });
  const pending = deletions.map(({ start, end }) => deleteWindow(start, end)).sort((a, b) => a.from - b.from);
  const readWindows = operations
    .filter(({ f, value }) => f === 'read' && value === null)
    .map(({ start, end }) => deleteWindow(latestSpan((from) => from < start)?.to ?? -Infinity, end))
    .sort((a, b) => a.to - b.to);
  /** Deletes that may have started, with the earliest deadline last. */
  const ready: { readonly to: number }[] = [];
  let next = 0;
  let last = -Infinity;
  for (const { from, to } of readWindows) {
    if (from <= last) continue;
    for (let current = pending[next]; current !== undefined && current.from <= to; current = pending[++next]) {
      const { to: until } = current;
      if (until >= from) ready.splice(ready.findLastIndex((other) => other.to >= until) + 1, 0, current);
    }
    while ((ready.at(-1)?.to ?? Infinity) < from) ready.pop();
    const chosen = ready.pop();
    if (from > to || chosen === undefined) return false;
    last = Math.min(chosen.to, to);
  }
  return true;
}
