/**
 * Vector clocks (Fidge 1988; Mattern 1989), as immutable plain data that can be sent in a message unchanged: (node,
 * counter) pairs sorted by node, with counters of at least 1. An unlisted node has the counter 0.
 */

export type VectorClock = readonly (readonly [node: string, counter: number])[];
const NODE = 0;
const COUNTER = 1;

/** How the first clock relates to the second. */
export type Relation = 'before' | 'after' | 'same' | 'concurrent';

export const EMPTY_CLOCK: VectorClock = [];

/** Visits every node that either clock lists, with both counters. */
function walk(a: VectorClock, b: VectorClock, visit: (node: string, left: number, right: number) => void): void {
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    const left = a[i];
    const right = b[j];
    if (right === undefined || (left !== undefined && left[NODE] < right[NODE])) {
      if (left !== undefined) visit(left[NODE], left[COUNTER], 0);
      i++;
    } else if (left === undefined || right[NODE] < left[NODE]) {
      visit(right[NODE], 0, right[COUNTER]);
      j++;
    } else {
      visit(left[NODE], left[COUNTER], right[COUNTER]);
      i++;
      j++;
    }
  }
}

/** Compares two clocks in O(nodes). `before` means that `a` happened before `b`. */
export function compareClocks(a: VectorClock, b: VectorClock): Relation {
  let less = false;
  let more = false;
  walk(a, b, (_, left, right) => {
    if (left < right) less = true;
    else if (left > right) more = true;
  });
  if (less) return more ? 'concurrent' : 'before';
  return more ? 'after' : 'same';
}

/** Returns the least upper bound: the maximum counter for each node. */
export function mergeClocks(a: VectorClock, b: VectorClock): VectorClock {
  const out: VectorClock[number][] = [];
  walk(a, b, (node, left, right) => out.push([node, Math.max(left, right)]));
  return out;
}

/** Returns a copy of the clock with the counter of `node` incremented. */
export function incrementClock(clock: VectorClock, node: string): VectorClock {
  const out = clock.slice();
  let at = 0;
  while (at < out.length && (out[at]?.[NODE] ?? '') < node) at++;
  const existing = out[at];
  if (existing !== undefined && existing[NODE] === node) out[at] = [node, existing[COUNTER] + 1];
  else out.splice(at, 0, [node, 1]);
  return out;
}

/**
 * Removes a node that is permanently gone, so that the clock does not grow without bound. Pruning changes how clocks
 * compare, so both sides of a comparison must be pruned.
 */
export function pruneClock(clock: VectorClock, node: string): VectorClock {
  return clock.some(([name]) => name === node) ? clock.filter(([name]) => name !== node) : clock;
}

/** Returns whether plain data is a valid clock: sorted, unique nodes with positive integer counters. */
export function isVectorClock(value: unknown, maxNodes: number): value is VectorClock {
  if (!Array.isArray(value) || value.length > maxNodes) return false;
  return value.every((pair: unknown, index) => {
    if (!Array.isArray(pair) || pair.length !== 2) return false;
    const [node, counter] = pair as readonly unknown[];
    if (typeof node !== 'string' || !Number.isSafeInteger(counter) || (counter as number) < 1) return false;
    const before = index === 0 ? undefined : (value[index - 1] as readonly unknown[])[NODE];
    return before === undefined || (before as string) < node;
  });
}
