/** Plans for `npm run bench`. */

import type { Plan } from '../../domain/model/plan.ts';
import { builtinProtocols } from '../../harness/app/protocol-registry.ts';
import type { PlanCatalog } from '../../harness/plan/check-plan.ts';
import { makePlan } from '../../harness/plan/make-plan.ts';
import type { PlanRequest } from '../../harness/plan/plan-request.ts';
import { SUITE } from '../../impl/suite.ts';
import { NEMESES } from '../../nemesis/registry.ts';

const OPERATIONS_PER_SECOND = 2000;
const BROADCAST_FRACTION = 0.1;

/** Builds a plan with the CLI's defaults: the protocol suite, 7 members, quick settings and no faults. */
export function defaultPlan(options: Partial<PlanRequest>, catalog: PlanCatalog = builtinProtocols().catalog): Plan {
  const unset = { workloads: undefined, ratePerSecond: undefined, faultEveryMs: undefined, faultForMs: undefined };
  const defaults = { seed: 'bench', protocols: SUITE, profile: 'quick', overrides: [], withoutState: false } as const;
  return makePlan({ ...defaults, ...unset, nodes: 7, timeMs: 60_000, faults: [], ...options }, catalog);
}

/** Builds a plan with exactly this many operations at a constant rate: 10% broadcasts, the rest register operations. */
export function longPlan(operations: number): Plan {
  // One extra second, because no operations are planned at the very start and end of the load.
  const timeMs = (operations / OPERATIONS_PER_SECOND) * 1000 + 1000;
  const part = (workload: string, fraction: number): Plan =>
    defaultPlan({ timeMs, workloads: [workload], ratePerSecond: OPERATIONS_PER_SECOND * fraction });
  const broadcasts = part('broadcast', BROADCAST_FRACTION);
  const registers = part('register', 1 - BROADCAST_FRACTION);
  const merged = [...registers.operations, ...broadcasts.operations]
    .sort((a, b) => a.atMs - b.atMs)
    .slice(0, operations)
    .map((operation, id) => ({ ...operation, id }));
  return { ...registers, workloads: [...registers.workloads, ...broadcasts.workloads], operations: merged };
}

/** Returns the default plan with a partition and 10% packet loss. */
export function faultPlan(nodes: number, timeMs: number, names: readonly string[] = SUITE): Plan {
  const faults = [['partition', true] as const, ['loss', '0.1'] as const].flatMap(([type, text]) =>
    NEMESES.filter((nemesis) => nemesis.type === type).map((nemesis) => ({ nemesis, argument: nemesis.parse(text) })),
  );
  return defaultPlan({ nodes, timeMs, faults, protocols: names });
}
