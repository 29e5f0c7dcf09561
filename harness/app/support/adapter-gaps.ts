/** Names the workloads and claims of a run that its adapter cannot evaluate, with what the adapter lacks. */

import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { AdapterSupport, whyUnsupported } from '../../adapters/adapter-support.ts';
import { clientMethodsOf } from '../../adapters/client-methods.ts';
import { UserError } from '../../model/errors.ts';
import type { Plan } from '../../model/plan.ts';
import { listed } from '../../util/format.ts';
import { isAdapter, isBuiltIn } from '../subjects/builtin-systems.ts';

/**
 * Throws a UserError for a workload that cannot be checked, if it is `requested`, a claim depends on it, or the plan
 * has no other. Returns a warning for each other such workload, which still runs as load, and for claims that no run
 * could check. A client without `close` gets one too.
 */
export function checkAdapterGaps(
  system: AnyDeclaration | undefined,
  { workloads }: Pick<Plan, 'workloads'>,
  requested: readonly string[] = [],
): string[] {
  if (!isAdapter(system) || isBuiltIn(system)) return [];
  const support = new AdapterSupport(system);
  const unchecked = workloads.filter(({ name }) => whyUnsupported(support.workload(name)) !== undefined);
  const warnings = unchecked.map(({ name }) => {
    const workload = support.workload(name);
    const claims = support.uncheckedClaims.filter((property) => support.claim(property)?.workloads.includes(name));
    if (claims.length === 0 && !requested.includes(name) && unchecked.length < workloads.length)
      return `the workload ${name} runs unchecked: ${whyUnsupported(workload)}`;
    const claimed = claims.length === 0 ? '' : `, nor its claim of ${listed(claims)}`;
    const hint = `${workload === undefined ? '' : `add ${workload.missing}, or `}choose another --workload`;
    throw new UserError(`the adapter cannot check this workload${claimed}`, name, hint);
  });
  const methods = clientMethodsOf(system);
  // Whatever has no method at all, such as a promise, is no client, and the driver says so.
  if (methods.size > 0 && !methods.has('close'))
    warnings.push(
      "the adapter's client has no close(), so the run fails if a member stops; add one that ends its requests",
    );
  return [...warnings, ...support.claimCaveats].map((line) => `warning: ${line}`);
}
