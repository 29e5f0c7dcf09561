/**
 * The properties that a fault is meant to test, by its effect. A run that leaves one of them unchecked says so in its
 * result.
 */

import { effectOf, isMaintenance, type PlannedFault } from '../../../nemesis/registry.ts';
import { type PropertyName, propertiesWhere } from '../properties/catalogue.ts';
import type { FaultClass } from '../properties/definition.ts';

function classesOf(fault: PlannedFault): readonly FaultClass[] {
  const { process, wallErrorMs, isByzantine } = effectOf(fault);
  if (isByzantine) return ['byzantine'];
  if (wallErrorMs !== undefined) return ['any', 'clock'];
  if (process === 'leave') return ['any', 'leave'];
  return process === 'kill' ? ['any', isMaintenance(fault) ? 'deployment' : 'crash'] : ['any'];
}

/** A mild fault also tests `accuracy`. What is mild depends on the subject's bounds, so that checker decides it. */
export function propertiesTestedBy(fault: PlannedFault): readonly PropertyName[] {
  const classes = classesOf(fault);
  return propertiesWhere(({ testedBy }) => testedBy?.some((one) => classes.includes(one)));
}
