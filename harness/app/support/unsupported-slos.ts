import type { Plan } from '../../../domain/model/plan.ts';
import { parseScope } from '../../../domain/slo/scope.ts';
import { type Slo, UNKNOWN_RUNS } from '../../../domain/slo/slo-file.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { AdapterSupport, whyUnsupported } from '../../adapters/adapter-support.ts';
import { isAdapter, isBuiltIn } from '../subjects/builtin-systems.ts';

/** Returns why the adapter cannot report the metric. An SLO on another protocol or workload is for other plans. */
export function adapterGap(slo: Slo, system: AnyDeclaration | undefined, plan: Plan): string | undefined {
  if (!isAdapter(system) || slo.spec === UNKNOWN_RUNS) return undefined;
  const scope = slo.scope === undefined ? undefined : parseScope(slo.scope);
  if (scope?.kind === 'part' && [...plan.channels, ...plan.workloads].every(({ name }) => name !== scope.name))
    return undefined;
  return whyUnsupported(new AdapterSupport(system).metric(slo.spec));
}

/** Marks such an SLO, which makes it unknown. Nothing can be added to a built-in adapter, so there it gets a remark. */
export function withAdapterGap(slo: Slo, system: AnyDeclaration | undefined, plan: Plan): Slo {
  const unsupported = adapterGap(slo, system, plan);
  if (unsupported === undefined || !isAdapter(system)) return slo;
  const remark = `the SLO ${slo.name} cannot be evaluated: ${unsupported}`;
  return { ...slo, remark, ...(!isBuiltIn(system) && { unsupported }) };
}
