/**
 * Converts the explore.json and search.json of earlier releases. Both have always had version 1. The types of these
 * files belong to an extension, so their readers check the results. Nothing reads a differential.json.
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { type Fields, isFields } from './fields.ts';
import { completePlan, migratePlanFields } from './plan.ts';

/**
 * Adds what releases before 0.5.0 did not write. Call it before validation: it leaves anything malformed as it is. The
 * plans of failures are only copied into plan files, which are migrated when they are read.
 */
export function migrateExploreFile(stored: Fields): Fields {
  const { generator, tally } = stored;
  if (generator !== undefined || !isFields(tally) || !Array.isArray(tally.groups)) return stored;
  return {
    ...stored,
    // The release that began to count claims also generated other plans.
    generator: tally.claims === undefined ? 0 : 1,
    tally: {
      counted: null,
      claims: {},
      // They counted such trials for all properties together.
      excused: tally.brokenBeyond === 0 ? {} : { 'a property': tally.brokenBeyond },
      figures: [],
      ...tally,
      groups: tally.groups.map((group) => (isFields(group) ? { trials: [group.trial], ...group } : group)),
    },
  };
}

/** Before a search of a real system stored its profile, it ran with the system's default timeouts. */
export const migrateSearchFile = (stored: Fields): Fields => ({ profile: 'default', ...stored });

/** For the plans in a search.json, which run again when the search resumes. */
export const migrateFoundPlan = (stored: object, declarations: readonly AnyDeclaration[]): Plan =>
  completePlan(migratePlanFields(stored) as Plan, declarations);
