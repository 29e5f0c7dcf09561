/** The limits within which a real system's runs are chosen: those of the options, the backend, the host and the time. */

import { UserError } from '../../util/errors.ts';
import { maxMembersOn } from '../app/cluster-registry.ts';
import type { RunTarget } from '../app/execution/run-once.ts';
import { usableCores } from '../clusters/usage/cpu-quota.ts';
import { type Design, STEPS } from './design.ts';
import { isLoaded, loadOf, valuesOf } from './load.ts';
import { type CapacityOptions, climbs } from './options.ts';
import { type CapacityRequest, loadsOf, MAX_SIMULATED_SIZE } from './request.ts';
import type { RunSpec, SystemSetup } from './run-spec.ts';
import { systemPlan } from './system-plan.ts';

const DEFAULT_LIMIT_MS = 900_000;
/** The rest of a time limit is for the end of the last run, and for the report. */
const budgetOf = (limitMs: number): number => limitMs - Math.min(60_000, 5000 + limitMs / 15);
/** A long `--time` extends the budget by this many steady states. */
const USUAL_RUNS = 8;
/** A long timer makes each run long. The default limit has room for this many, since a fit needs several sizes. */
const MIN_RUNS = 5;
/** Nothing is known of the room on other machines, which may be shared. */
const MAX_REMOTE_MEMBERS = 48;
/** A system is heavy if its members take seconds of CPU to start. */
const FIRST_SIZE = { usual: 6, heavy: 3 } as const;

export function designOf(
  options: CapacityOptions,
  request: CapacityRequest,
  setup: SystemSetup,
  { cluster }: Pick<RunTarget, 'cluster'>,
  laterRuns: number,
): Design {
  const isClimb = climbs(options);
  const isRemote = cluster === 'kubernetes' || options.dockerHost?.some((host) => !host.startsWith('unix:'));
  const usualMax = cluster === 'sim' ? MAX_SIMULATED_SIZE : isRemote ? MAX_REMOTE_MEMBERS : Infinity;
  // The times of a plan do not depend on its rate, but the work to make it does.
  const times = new Map<string, number>();
  const plannedMs = (spec: RunSpec): number => {
    const light = { ...spec, ratePerSecond: spec.ratePerSecond && 1 };
    return times.getOrInsertComputed(
      JSON.stringify(light),
      () => systemPlan(setup, light, 'forecast', 1).plan.closing.healAtMs,
    );
  };
  const isPlannable = (members: number): boolean => {
    try {
      return plannedMs({ ...loadOf(request), members, kind: 'steady' }) > 0;
    } catch (error) {
      // Regions and the targets of an uplink need enough members.
      if (error instanceof UserError) return false;
      throw error;
    }
  };
  // A search has run the size already.
  const smallest = options.find ? Infinity : (STEPS.find(isPlannable) ?? Infinity);
  const maxMembers = Math.min(maxMembersOn(cluster), isClimb ? usualMax : Infinity);
  const target = request.asked.at(-1) ?? Infinity;
  const isOnHost = cluster !== 'sim' && !isRemote;
  const runs = request.seeds.length;
  const firstSize = Math.max(smallest, FIRST_SIZE[setup.subject.startMs === undefined ? 'usual' : 'heavy']);
  const usualLimitMs = (): number => {
    const first = { ...loadOf(request), members: Math.min(firstSize, target, maxMembers), kind: 'steady' } as const;
    return Math.max(
      DEFAULT_LIMIT_MS + USUAL_RUNS * (options.time ?? 0),
      cluster === 'sim' ? 0 : MIN_RUNS * plannedMs(first),
    );
  };
  const limitMs = options.timeLimit ?? (isClimb ? usualLimitMs() : Infinity);
  return {
    sizes: isClimb ? valuesOf([...request.asked, request.asked.at(-1) ?? maxMembers], (size) => size) : request.members,
    target,
    loads: loadsOf(request),
    mode: isClimb ? 'climb' : options.exact ? 'exact' : 'fit',
    steps: STEPS.filter((size) => size >= smallest && size <= maxMembers),
    firstSize,
    maxMembers,
    host: {
      cores: isOnHost ? usableCores() : Infinity,
      memoryBytes: isOnHost ? process.availableMemory() : Infinity,
    },
    budgetMs: budgetOf(limitMs),
    isLimited: options.timeLimit !== undefined,
    endsIdle: (request.ratePerSecond !== undefined && isLoaded(request.workloads)) || undefined,
    runs: { min: options.runs ?? 1, max: runs },
    laterRuns,
    plannedMs: (spec) => (cluster === 'sim' ? 0 : plannedMs({ ...spec, members: Math.min(spec.members, maxMembers) })),
  };
}

/** Throws a UserError if the user's time limit does not allow even the shortest run. */
export function checkTimeLimit(
  { plannedMs, firstSize, sizes, loads, endsIdle, budgetMs }: Design,
  limitMs: number,
): void {
  const members = Math.min(firstSize, ...sizes);
  const neededMs = 1.1 * plannedMs({ ...loads.at(-1), members, kind: 'steady', endsIdle });
  if (neededMs <= budgetMs) return;
  let minutes = 1;
  while (budgetOf(60_000 * minutes) < 2 * neededMs) minutes++;
  const hint = `give at least ${minutes}m, or shorten --time`;
  throw new UserError('--time-limit is too short for one run', `${limitMs / 1000}s`, hint);
}
