/** A plan's overlay: the directed graph of which members each member may choose as peers. */
import type { Overlay } from '../../../impl/protocol.ts';
import type { Plan } from '../plan.ts';

/** Returns the members that `member` may choose as peers (`knows`), or undefined if it may choose any. */
export function neighboursOf(plan: Pick<Plan, 'overlay'>, member: string): readonly string[] | undefined {
  return plan.overlay?.find((view) => view.member === member)?.knows;
}

/** Returns every member's neighbours, or undefined if the plan has no overlay. */
export function overlayOf(plan: Pick<Plan, 'overlay' | 'members'>): Overlay | undefined {
  if (plan.overlay === undefined) return undefined;
  const views = new Map(plan.overlay.map((view) => [view.member, view.knows]));
  const all = plan.members.map((member) => member.name);
  return new Map(all.map((name) => [name, views.get(name) ?? all.filter((other) => other !== name)]));
}

/**
 * Returns a pair of members with no path from the first to the second, or undefined if the overlay is strongly
 * connected.
 */
export function findUnreachablePair(overlay: Overlay): readonly [from: string, to: string] | undefined {
  const [first] = overlay.keys();
  if (first === undefined) return undefined;
  const reversed = new Map<string, string[]>([...overlay.keys()].map((name) => [name, []]));
  for (const [name, neighbours] of overlay) for (const other of neighbours) reversed.get(other)?.push(name);
  // If one member reaches all and all reach it, then every member reaches every other.
  const unreached = firstUnreachableFrom(first, overlay);
  if (unreached !== undefined) return [first, unreached];
  const cannotReachFirst = firstUnreachableFrom(first, reversed);
  return cannotReachFirst === undefined ? undefined : [cannotReachFirst, first];
}

function firstUnreachableFrom(start: string, graph: Overlay): string | undefined {
  const seen = new Set([start]);
  for (const name of seen) for (const other of graph.get(name) ?? []) seen.add(other);
  return [...graph.keys()].find((name) => !seen.has(name));
}
