/** Turns an adapter's `maxByzantine` into the tolerance that the planner and the checkers read. */

import { propertiesWhere } from '../../domain/model/properties/catalogue.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import type { Tolerance } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';

const HINT = 'write maxByzantine: (n) => Math.floor((n - 1) / 3), or a number such as 1';

/** Rounds down, so that `(n - 1) / 3` means what it does in a paper. */
function countOf(value: unknown): number {
  if (typeof value === 'number' && value >= 0) return Math.floor(value);
  const given = typeof value === 'string' ? `'${value}'` : String(value);
  throw new UserError("the adapter's maxByzantine is not a number of members", given, HINT);
}

export function toleranceOf(adapter: Pick<AnySystem, 'maxByzantine'>): Tolerance {
  if (typeof adapter.maxByzantine !== 'function') countOf(adapter.maxByzantine);
  const evaluate = (settings: unknown, n: number): unknown => {
    try {
      return typeof adapter.maxByzantine === 'function' ? adapter.maxByzantine(n, settings) : adapter.maxByzantine;
    } catch (error) {
      throw new UserError("the adapter's maxByzantine threw an error", String(error), HINT);
    }
  };
  return {
    behaviours: 'all',
    byzantineMembers: (settings, n) => countOf(evaluate(settings, n)),
    properties: propertiesWhere(() => true),
    statement: 'With up to maxByzantine Byzantine members, all claims hold for the correct members.',
  };
}
