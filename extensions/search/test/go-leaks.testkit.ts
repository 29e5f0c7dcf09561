/** Test support: runs go-leaks with one of its handlers, which has a seeded bug or resembles one. */
import { fileURLToPath } from 'node:url';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { withLoadedBaseline } from '../../../harness/plan/idle-check.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { propertyOf, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { bareService } from '../../go/services/bare-service.testkit.ts';
import { withQuietLead } from '../generate/idle-check.ts';
import { runTrial } from '../trial.ts';

let handler = '';
const service = bareService('leaks', fileURLToPath(new URL('../../../harness/test/e2e/go-leaks', import.meta.url)), {
  command: ({ place }) => ({ args: [handler, place === 0 ? 'n2' : 'n1'] }),
});

const plannedFaults = [{ id: 'loss', type: 'loss', probability: 1, links: 'all', atMs: 4000, untilMs: 9000 }] as const;

export function barePlan(): Plan {
  const request = requestOf('a', {}, { protocols: [service.name], nodes: 2, timeMs: 16_000, plannedFaults });
  return makePlan(request, { protocols: [service], workloads: [...workloads.values()] });
}

export const quietPlan = (): Plan => withQuietLead(barePlan(), { subjects: [service], isSimulated: true, space: {} });

export const loadedPlan = (): Plan => withLoadedBaseline(barePlan(), [service]);

export function run(name: string, plan: Plan = quietPlan()) {
  handler = name;
  const lines: HistoryLine[] = [];
  const deps = { protocols: new Map([[service.name, service]]), checkers };
  const { properties } = runTrial(plan, deps, { record: (line) => lines.push(line) });
  const tailMs = (lines.at(-1) as { time: number }).time / 1e6 - plan.closing.healAtMs;
  return { properties, lines, tailMs, result: propertyOf(properties, 'return-to-idle') };
}
