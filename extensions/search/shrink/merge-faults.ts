/** Shrinking step that merges two faults of the same kind into one. */

import { type LinkBlock, linksOf, targetsOf, withLinks } from '../../../harness/model/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';

/**
 * Returns candidates that span both faults' windows, on the targets of the first, of the second, or of both. Empty if the faults differ in
 * kind or intensity.
 */
export function mergedFaults(a: PlannedFault, b: PlannedFault): readonly PlannedFault[] {
  if (JSON.stringify(intensityOf(a)) !== JSON.stringify(intensityOf(b))) return [];
  const window = { atMs: Math.min(a.atMs, b.atMs), untilMs: Math.max(a.untilMs, b.untilMs) };
  const one = { ...a, ...window };
  const other = { ...b, id: a.id, ...window };
  return [one, other, ...onUnionOfTargets(one, other)];
}

/** Returns one fault on the union of both faults' targets or links; none if either already covers all links. */
function onUnionOfTargets(one: PlannedFault, other: PlannedFault): readonly PlannedFault[] {
  const [links, otherLinks] = [linksOf(one), linksOf(other)];
  if (links === undefined || otherLinks === undefined) {
    return [{ ...one, targets: [...new Set([...targetsOf(one), ...targetsOf(other)])] }];
  }
  return links === 'all' || otherLinks === 'all' ? [] : [withLinks(one, distinct([...links, ...otherLinks]))];
}

/** Returns the fault's kind and intensity: all fields except its id, window and targets. */
function intensityOf(fault: PlannedFault): unknown {
  const ignored = new Set(['id', 'atMs', 'untilMs', 'targets', 'links', 'cuts', 'shape']);
  return Object.entries(fault)
    .filter(([key]) => !ignored.has(key))
    .sort(([x], [y]) => (x < y ? -1 : 1));
}

function distinct(blocks: readonly LinkBlock[]): readonly LinkBlock[] {
  return [...new Map(blocks.map((block) => [JSON.stringify([block.from, block.to]), block])).values()];
}
