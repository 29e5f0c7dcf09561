import type { MessageLimit } from '../protocol.ts';

/** Maximum UTF-8 size of a broadcast or written value. With the longest key, names and signature it fits a datagram. */
export const MAX_VALUE_BYTES = 1024;

export const datagramLimit = (): MessageLimit => ({
  maxBytes: MAX_VALUE_BYTES,
  reason: 'a value must fit into one datagram',
});

/**
 * Greedily packs items, in order, into groups of at most `maxBytes`. An oversized item gets its own group. Items that
 * do not fit in `maxGroups` groups are dropped.
 */
export function groupsThatFit<T>(
  items: Iterable<T>,
  bytesOf: (item: T) => number,
  maxBytes: number,
  maxGroups = Number.POSITIVE_INFINITY,
): T[][] {
  const groups: T[][] = [];
  let group: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const itemBytes = bytesOf(item);
    if (group.length === 0 || bytes + itemBytes > maxBytes) {
      if (groups.length === maxGroups) break;
      group = [];
      bytes = 0;
      groups.push(group);
    }
    group.push(item);
    bytes += itemBytes;
  }
  return groups;
}
