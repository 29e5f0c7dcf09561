/** Test support: the Go service in test/mailbox/, and plans that call its API. */
import { fileURLToPath } from 'node:url';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Api } from '../../../domain/model/systems/api.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { type FaultFlags, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { bareService } from '../../go/services/bare-service.testkit.ts';
import { runTrial, violatedProperties } from '../trial.ts';
import { discoverApi } from './discover.ts';
import { withApiCalls } from './sample-calls.ts';

export const NO_BUG = 'none';

/** The members' argument. One service for all bugs, so that its program is loaded once. */
let currentBug = NO_BUG;
const service = bareService('mailbox', fileURLToPath(new URL('../test/mailbox', import.meta.url)), {
  command: () => ({ args: [currentBug] }),
});
export const catalog = { protocols: [service], workloads: [...workloads.values()] };
const deps = { protocols: new Map([[service.name, service]]), checkers };

const planWithoutCalls = (seed: number, faults: FaultFlags = {}): Plan =>
  makePlan(requestOf(`s${seed}`, faults, { protocols: [service.name], nodes: 3, timeMs: 15_000 }), catalog);

let api: Api | undefined;

/** The first call builds the service. */
export function declaredApi(): Api | undefined {
  api ??= discoverApi(planWithoutCalls(0), deps);
  return api;
}

export const planOf = (seed: number, faults: FaultFlags = {}): Plan =>
  withApiCalls(planWithoutCalls(seed, faults), declaredApi(), catalog);

export function runMailbox(bug: string, plan: Plan): readonly PropertyResult[] {
  currentBug = bug;
  return runTrial(plan, deps).properties;
}

/** Returns each violation as its property, form and causes. */
export const violationsIn = (properties: readonly PropertyResult[]): string[] =>
  violatedProperties(properties).flatMap(({ name, forms = [], details }) =>
    forms.map(({ form }) => `${name} ${form} ${details?.causes}`),
  );

export interface FailingTrial {
  readonly plan: Plan;
  readonly properties: readonly PropertyResult[];
}

export function firstFailing(bug: string): FailingTrial {
  for (let seed = 0; seed < 100; seed++) {
    const plan = planOf(seed);
    const properties = runMailbox(bug, plan);
    if (violationsIn(properties).length > 0) return { plan, properties };
  }
  throw new Error(`no trial found the bug "${bug}"`);
}
