/** The properties that the first screen of a run shows for every subject. */
import { BROADCAST_WORKLOADS } from '../../domain/model/claims/broadcast-claims.ts';
import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import { definitionOf, propertiesWhere } from '../../domain/model/properties/catalogue.ts';
import type { PropertyRow } from './model.ts';

export const MAIN_PROPERTIES = propertiesWhere(({ isMain }) => isMain);

export const isMainProperty = (name: string): boolean => MAIN_PROPERTIES.some((main) => main === name);

/** Adds a row for each main property of which the verdict has no result. */
export function withMainProperties(
  rows: readonly PropertyRow[],
  plan: Pick<PlanWithoutOps, 'workloads'>,
): PropertyRow[] {
  const hasBroadcasts = plan.workloads.some(({ name }) => BROADCAST_WORKLOADS.includes(name));
  const absent = MAIN_PROPERTIES.filter((main) => rows.every(({ name }) => name !== main)).map((name): PropertyRow => {
    const reason =
      definitionOf(name).checks === 'deliveries' && !hasBroadcasts ? 'no broadcast planned' : 'not claimed';
    return { name, protocol: undefined, status: 'unchecked', reason, isNotable: false };
  });
  return [...rows, ...absent];
}
