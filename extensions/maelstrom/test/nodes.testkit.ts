/** Test support: runs a Maelstrom program as local processes and returns the property results. */
import { fileURLToPath } from 'node:url';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { runPlan } from '../../../harness/run/run-plan.ts';
import { requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { createOpenNodes } from '../open-nodes.ts';

const REGISTRY = createRegistry();

export function nodesPlan(workload: string, faults: Readonly<Record<string, string | true>>, timeMs: number): Plan {
  const options = { protocols: ['node'], workloads: [workload], nodes: 3, timeMs, firstNumber: 0 };
  return makePlan(requestOf(`${workload} of nodes`, faults, options), REGISTRY.catalog);
}

export async function checkNodes(command: string, plan: Plan): Promise<ReadonlyMap<string, PropertyResult>> {
  const open = createOpenNodes(command);
  const { properties } = await runPlan({ plan, cluster: 'local', open, deps: REGISTRY.analyzerDeps });
  return new Map(properties.map((property) => [property.name, property]));
}

/** Returns the shell command that runs a JavaScript example. */
export function exampleNode(name: string): string {
  return `node '${fileURLToPath(new URL(`../../../examples/nodes/${name}`, import.meta.url))}'`;
}
