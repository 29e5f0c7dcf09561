/** Rules that the planner applies to the members that it knows, and the runner to those of the moment. */
import { linksBetween } from '../../../nemesis/targets.ts';
import type { LinkBlock } from '../fault.ts';
import type { Version } from '../nemesis.ts';

export const linksOfSelection = (
  members: readonly string[],
  peers: readonly string[],
  direction: 'in' | 'out' | undefined,
): LinkBlock[] => linksBetween(members, peers).filter((_, index) => direction !== ['in', 'out'][index]);

/** A new member runs the new version once all `size` others do. */
export const versionOfAdded = (upgraded: number, size: number): Version =>
  upgraded >= Math.max(1, size) ? 'new' : 'old';
