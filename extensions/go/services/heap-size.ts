/**
 * Limits the garbage that a cluster of Go services keeps. Each member fills its minimum heap (build/overlay.ts), which
 * GOGC scales.
 */

/** So many members get the entire minimum heap; more share that much. */
const FULL_HEAPS = 8;
/** The minimum heap is then about as small as in a real process. */
const MIN_PERCENT = 10;

/** Returns the environment variables for a member of a cluster of this size. */
export function heapEnvironment(members: number): { readonly GOGC?: string } {
  if (members <= FULL_HEAPS) return {};
  return { GOGC: String(Math.max(MIN_PERCENT, Math.round((100 * FULL_HEAPS) / members))) };
}
