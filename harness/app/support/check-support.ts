/**
 * Refuses a plan that its subject or backend does not support. The refusal names every obstacle, and only fixes that
 * remove them all.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { originOf } from '../../../nemesis/contract/fault.ts';
import { type Obstacle, omittedFor, Refusal, stepsAround } from '../../../nemesis/contract/refusal.ts';
import { fillsDisk } from '../../../nemesis/registry.ts';
import { type ClusterName, maxMembersOn } from '../cluster-registry.ts';
import type { BackendOptions } from '../options/run-options.ts';
import type { Subject } from '../subjects/subject.ts';
import { checkAdapterGaps } from './adapter-gaps.ts';
import { dependentFlags, type FaultOptions } from './dependent-flags.ts';
import { candidatesFor, isInPods, obstaclesOn, whyNotOn } from './support.ts';

export interface SupportRequest {
  readonly backend: BackendOptions;
  /** The options that the plan comes from, or the path of its file. */
  readonly planning?: FaultOptions & { readonly plan?: string | undefined };
  /** The plan is only written. Unless a backend is named, it may be meant for any. */
  readonly isPlanOnly?: boolean | undefined;
  /** The obstacles of faults that could not be planned, and so are not in the plan. */
  readonly unplanned?: readonly Obstacle[];
}

/** Returns the named backend, or else the default. `auto` does not probe this machine. */
export function requestedBackend({ cluster }: BackendOptions, { defaults }: Subject): ClusterName {
  return cluster === undefined || cluster === 'auto' ? defaults.cluster : cluster;
}

/** Throws a Refusal. It depends on declarations only: what this machine lacks is found when the backend opens. */
export function checkSupport(plan: Plan, subject: Subject, request: SupportRequest): void {
  const { backend, planning = {}, unplanned = [] } = request;
  checkAdapterGaps(subject.only, plan);
  const requested = requestedBackend(backend, subject);
  const optionOf = (cluster: ClusterName) => {
    const found = obstaclesOn(cluster, plan, subject);
    const obstacles = [...unplanned, ...(planning.plan === undefined ? found : inPlanFile(found, plan))];
    return { cluster, obstacles, count: new Set(obstacles.map(({ given }) => given)).size };
  };
  const reason = whyNotOn(requested, plan, subject);
  const here = reason === undefined ? optionOf(requested) : undefined;
  if (here?.count === 0) return;
  const candidates = candidatesFor(plan, subject).map(optionOf);
  const isForAny = request.isPlanOnly === true && backend.cluster !== requested;
  if (isForAny && candidates.some(({ count }) => count === 0)) return;

  const suitable = candidates.filter(({ cluster }) => suits(cluster, plan, subject));
  const others = suitable.length === 0 && here === undefined ? candidates : suitable;
  const fewest = Math.min(...others.map(({ count }) => count));
  const best = others.filter(({ count }) => count === fewest && count < (here?.count ?? Infinity));
  const stepsOf = (obstacles: readonly Obstacle[], unused: readonly string[] = []): string[] =>
    stepsAround(obstacles, [...dependentFlags(subject, planning, omittedFor(obstacles)), ...unused]);
  const clustersBySteps = new Map<string, ClusterName[]>();
  for (const { cluster, obstacles } of best)
    clustersBySteps
      .getOrInsertComputed(['', ...stepsOf(obstacles, unusedOn(cluster, subject, backend))].join(' and '), () => [])
      .push(cluster);
  const fixes = [
    ...[...clustersBySteps].map(([steps, clusters]) => `use --cluster ${clusters.join(' or ')}${steps}`),
    ...(here === undefined ? [] : [stepsOf(here.obstacles).join(' and ')]),
  ];
  const misplaced = reason === undefined ? [] : [{ reason, given: `--cluster ${requested}` }];
  throw new Refusal([...misplaced, ...((here ?? best[0])?.obstacles ?? [])], fixes.join(', or '));
}

/**
 * Whether the backend is worth suggesting. The simulator accepts a full disk for a program, but gives it no disk to
 * fill.
 */
function suits(cluster: ClusterName, { members, faults }: Plan, { kind }: Subject): boolean {
  return (
    members.length <= maxMembersOn(cluster) && !(cluster === 'sim' && kind === 'program' && faults.some(fillsDisk))
  );
}

/** Returns the given flags that belong to another backend than this one. */
function unusedOn(cluster: ClusterName, subject: Subject, { port, dockerHost }: BackendOptions): string[] {
  const ofPods = subject.kind === 'protocols' ? ['--image', '--context'] : ['--context'];
  return [
    ...(port !== undefined && cluster !== 'local' ? ['--port'] : []),
    ...(dockerHost !== undefined && cluster !== 'docker' ? ['--docker-host'] : []),
    ...(isInPods(subject) ? ofPods.filter((flag) => subject.flags.includes(flag)) : []),
  ];
}

const PLAN_FIELDS = new Map([
  ['--preload', 'preload'],
  ['--regions', 'network.regions and network.links'],
  ['--rtt', 'network.links'],
  ['--uplink', 'network.uplinks'],
  ['--congestion-control', 'network.congestionControl'],
]);

/**
 * Names faults by their IDs. Several of one flag may depend on each other, so they are named together, as `rollout-*`.
 */
function inPlanFile(obstacles: readonly Obstacle[], { faults }: Plan): Obstacle[] {
  const byOrigin = new Map<string, string[]>();
  for (const fault of faults) byOrigin.getOrInsertComputed(originOf(fault), () => []).push(fault.id);
  const originById = new Map(faults.map((fault) => [fault.id, originOf(fault)]));
  return obstacles.map((obstacle) => {
    const { fault: id, given } = obstacle;
    if (id === undefined || !given.startsWith('--')) return { ...obstacle, given: PLAN_FIELDS.get(given) ?? given };
    const origin = originById.get(id) ?? id;
    const isSeries = id.startsWith(`${origin}-`) && given === `--${origin}` && (byOrigin.get(origin)?.length ?? 0) > 1;
    return { ...obstacle, given: isSeries ? `${origin}-*` : id, fix: undefined };
  });
}
