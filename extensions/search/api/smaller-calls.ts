import type { PlannedOperation } from '../../../domain/model/plan.ts';
import { argumentsOf } from '../../../domain/model/systems/api.ts';

/**
 * Returns shrink candidates of an API call, best first. Taking the first that fails, again and again, finds a threshold
 * exactly.
 */
export function smallerCalls(operation: PlannedOperation): PlannedOperation[] {
  const call = argumentsOf(operation);
  if (call === undefined) return [];
  const values = [
    ...towards(1, call.count).map((count) => ({ ...call, count })),
    ...towards(0, call.size).map((size) => ({ ...call, size })),
  ];
  return values.map((value) => ({ ...operation, value }));
}

function towards(min: number, value: number): number[] {
  const smaller: number[] = [];
  for (let step = value - min; step > 0; step = Math.floor(step / 2)) smaller.push(value - step);
  return smaller;
}
