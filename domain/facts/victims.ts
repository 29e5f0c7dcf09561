/** The members that a step's fault hit. */

import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { type InjectStep, stepsByFault } from '../model/plans/steps.ts';

/** The victims of a partition with two sides are the smaller side. Other shapes have none. */
export function victimsOfFault(fault: PlannedFault, select: InjectStep['select']): readonly string[] {
  const links = linksOf(fault);
  if (links === undefined) return targetsOf(fault);
  if (links === 'all' || links[0] === undefined || links.length > 2 || select === undefined) return [];
  const { from, to } = links[0];
  return ('shape' in select ? to.length < from.length : select.direction === 'in') ? to : from;
}

/** Takes an executed plan. It has none unless it has steps. */
export function victimsByFault({ steps, faults }: PlanWithoutOps): Map<string, readonly string[]> {
  const byFault = stepsByFault(steps);
  return new Map(steps && faults.map((fault) => [fault.id, victimsOfFault(fault, byFault.get(fault.id)?.select)]));
}
