/** Finds leaks below the limits of `return-to-idle`, by comparing the final levels of two builds under one plan. */

import type { Excess } from '../../../domain/facts/idle/assessment.ts';
import { type FinalLevels, type Growth, RETURN_TO_IDLE, totalOf } from '../../../domain/model/plans/idle.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { idleViolation } from '../../../workloads/checkers/processes/return-to-idle.ts';

/** A smaller rise in goroutines or descriptors may be due to exchanges in progress. */
const [MIN_COUNT, COUNT_FACTOR] = [4, 1.25];
/** These are 8 samples of the heap profile. */
const MIN_BYTES = 16 * 1024;
/** A map or slice that has grown once more is twice as large. */
const HEAP_FACTOR = 2.5;

type Leak = Omit<Excess, 'isOverdue'>;

const levelsOf = (properties: readonly PropertyResult[]): FinalLevels | undefined =>
  properties.find(({ name }) => name === RETURN_TO_IDLE)?.details?.levels as FinalLevels | undefined;

/** A total must have grown as well, so that a renamed function is no leak. */
function leaksOf(member: string, own: Growth, other: Growth | undefined): Leak[] {
  if (other === undefined || own.clients > other.clients) return [];
  const compared = (part: 'goroutines' | 'descriptors' | 'allocations') =>
    Object.entries(own[part]).map(([cause, level]) => ({ cause, level, old: other[part][cause] ?? 0 }));
  const leaks: Leak[] = [];
  for (const resource of ['goroutines', 'descriptors'] as const) {
    if (totalOf(own[resource]) < totalOf(other[resource]) + MIN_COUNT) continue;
    for (const { cause, level, old } of compared(resource)) {
      const what = resource === 'goroutines' ? `goroutines that ${cause} created` : cause;
      const summary = `${member} kept ${level} more ${what} than when idle, and ${old} with the other build`;
      if (level >= COUNT_FACTOR * old + MIN_COUNT)
        leaks.push({ resource, cause, summary, evidence: { member, cause, level, old } });
    }
  }
  if (own.heapBytes < other.heapBytes + MIN_BYTES) return leaks;
  for (const { cause, level, old } of compared('allocations')) {
    // The runtime keeps the records of goroutines that have ended.
    if (cause.startsWith('runtime') || level < HEAP_FACTOR * old + MIN_BYTES) continue;
    const summary = `${member} kept about ${Math.round(level / 1024)} KiB that ${cause} allocated, and ${Math.round(old / 1024)} KiB with the other build`;
    leaks.push({ resource: 'heap', cause, summary, evidence: { member, cause, level, old } });
  }
  return leaks;
}

/**
 * Returns a violation for each level that ended clearly higher than with the other build, if both stored equally much
 * data.
 */
export function leaksAgainst(
  properties: readonly PropertyResult[],
  others: readonly PropertyResult[],
): PropertyResult[] {
  const [own, other] = [levelsOf(properties), levelsOf(others)];
  if (own === undefined || own.data !== other?.data) return [];
  return Object.entries(own.members)
    .flatMap(([member, growth]) => leaksOf(member, growth, other.members[member]))
    .map((leak) => idleViolation([leak], 1));
}
