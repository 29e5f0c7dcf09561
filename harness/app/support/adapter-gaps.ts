/** Checks a user's adapter against a plan, before the run. */

import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { checkDeclarations } from '../../adapters/check-declarations.ts';
import { clientMethodsOf } from '../../adapters/client-methods.ts';
import { isAdapter, isBuiltIn } from '../subjects/builtin-systems.ts';

/** Throws a UserError for a declaration that nothing would check. Returns a warning for a client without `close`. */
export function checkAdapterGaps(system: AnyDeclaration | undefined, plan: Plan): string[] {
  const channel = plan.channels.find(({ protocol }) => protocol === system?.name);
  if (!isAdapter(system) || isBuiltIn(system) || channel === undefined) return [];
  const workloads = plan.workloads.map(({ name }) => name);
  checkDeclarations(system, { settings: channel.settings, conditions: conditionsOf(plan, 'local'), workloads });
  const methods = clientMethodsOf(system);
  // Whatever has no method at all, such as a promise, is no client, and the driver says so.
  return methods.size === 0 || methods.has('close')
    ? []
    : [
        "warning: the adapter's client has no close(), so the run fails if a member stops; add one that ends its requests",
      ];
}
