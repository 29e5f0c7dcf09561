import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { AdapterSupport, whyUnsupported } from '../../adapters/adapter-support.ts';
import type { Plan } from '../../model/plan.ts';
import { parseScope } from '../../slo/scope.ts';
import { type Slo, UNKNOWN_RUNS } from '../../slo/slo-file.ts';
import { isAdapter, isBuiltIn } from '../subjects/builtin-systems.ts';

/**
 * Marks an SLO whose metric the adapter cannot report, which makes it unknown. Nothing can be added to a built-in
 * adapter, so there it only gets a remark. An SLO that is scoped to another protocol or workload belongs to other
 * plans.
 */
export function withAdapterGap(slo: Slo, system: AnyDeclaration | undefined, plan: Plan): Slo {
  if (!isAdapter(system) || slo.spec === UNKNOWN_RUNS) return slo;
  const scope = slo.scope === undefined ? undefined : parseScope(slo.scope);
  if (scope?.kind === 'part' && [...plan.channels, ...plan.workloads].every(({ name }) => name !== scope.name))
    return slo;
  const unsupported = whyUnsupported(new AdapterSupport(system).metric(slo.spec));
  if (unsupported === undefined) return slo;
  const remark = `the SLO ${slo.name} cannot be evaluated: ${unsupported}`;
  return { ...slo, remark, ...(!isBuiltIn(system) && { unsupported }) };
}
