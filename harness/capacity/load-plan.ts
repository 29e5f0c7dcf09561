/** Plans the members, the network and the load of a run of `capacity --system`. It has no crash yet. */

import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import { planFromOptions } from '../app/options/plan-from-options.ts';
import { withReadBack } from '../plan/read-back.ts';
import { dataWorkloads, isLoaded, type Point } from './load.ts';
import { networkAt } from './network.ts';
import type { SystemSetup } from './run-spec.ts';
import { withFixedMix } from './store-load.ts';

/**
 * Polling a large cluster more often would load the host. It is the same at all sizes, so that its delay does not look
 * like growth.
 */
export const VIEW_EVERY_MS = 500;

/** The load is that of `nemesis` with the same options. */
function basePlan({ subject, config, options }: SystemSetup, point: Point, seed: string, timeMs: number): Plan {
  const viewReads = subject.only.workloads.filter((name) => name === 'membership');
  const planOptions = {
    ...options,
    members: point.members,
    rate: point.ratePerSecond,
    messageSize: point.messageBytes,
    preload: point.preloadKeys,
    ...networkAt(options, point.members, options.members),
    workload: [...viewReads, ...dataWorkloads(options.workload)],
    seed,
    time: timeMs,
  };
  const plan = planFromOptions(subject, planOptions, { config });
  return {
    ...plan,
    mayOverload: true,
    // Probes would add to the costs.
    probes: undefined,
    viewEveryMs: VIEW_EVERY_MS,
    closing: { ...plan.closing, pollEveryMs: 2 * VIEW_EVERY_MS },
  };
}

/** Makes the load the same in every second, so that a short run measures its cost. */
export function loadPlan(setup: SystemSetup, point: Point, seed: string, timeMs: number): Plan {
  const plan = basePlan(setup, point, seed, timeMs);
  if (!isLoaded(setup.options.workload)) return plan;
  const mixed = withFixedMix(plan, setup.subject.only.hasKeyPerMember);
  return withFewViewReads(setup.timesWrites ? withReadBack(mixed) : mixed, Math.ceil(point.ratePerSecond ?? 1));
}

/** The rate applies to every workload, but reads of views are no part of the load whose cost is measured. */
function withFewViewReads(plan: Plan, every: number): Plan {
  let reads = 0;
  const workloads = plan.workloads.map((each) =>
    each.name === 'membership' ? { ...each, ratePerSecond: each.ratePerSecond / every } : each,
  );
  return keeping({ ...plan, workloads }, ({ workload }) => workload !== 'membership' || reads++ % every === 0);
}

export const withoutLoadFrom = (fromMs: number, plan: Plan): Plan =>
  keeping(plan, ({ workload, atMs }) => workload === 'membership' || atMs < fromMs);

const keeping = (plan: Plan, isKept: (operation: PlannedOperation) => boolean): Plan => ({
  ...plan,
  operations: plan.operations.filter(isKept).map((operation, id) => ({ ...operation, id })),
});
