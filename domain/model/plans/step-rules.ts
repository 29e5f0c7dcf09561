/** Rules that the planner applies to the members that it knows, and the runner to those of the moment. */
import type { Version } from '../../../nemesis/contract/nemesis.ts';

/** A new member runs the new version once all `size` others do. */
export const versionOfAdded = (upgraded: number, size: number): Version =>
  upgraded >= Math.max(1, size) ? 'new' : 'old';
