/**
 * Restores the containers in a run's record and reads their state back. Works from the run itself or from any later
 * process.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { InjectorPool } from './injector-pool.ts';
import type { Platform, RunRecord } from './platform.ts';
import { startIfNeeded } from './server-control.ts';

/** A deviation from a container's original state, or a state that could not be verified. */
export interface Leftover {
  /** Container id. */
  readonly id: string;
  /** Description, such as `nft table ip hearsay`. */
  readonly what: string;
}

/** Allows for a platform that is restarting, or for losing another injector. */
const RETRY_TIMEOUT_MS = 30_000;
const RETRY_INTERVAL_MS = 1000;
/** Allows for killing a container after its grace period, which is rounded up to seconds. */
const KILL_MS = 3000;

/**
 * Never rejects. `started` counts containers that were down; `verified`, those that were read back clean or no longer
 * exist.
 */
export async function restoreContainers(platform: Platform, injectors: InjectorPool, record: RunRecord) {
  injectors.alreadyStopped = record.alreadyStopped ?? [];
  const deadline = performance.now() + RETRY_TIMEOUT_MS;
  const containerIds = [...new Set([...record.members.map(({ id }) => id), ...(record.clients ?? [])])];
  let pending = containerIds;
  let started = 0;
  for (let attempt = 1; ; attempt++) {
    const removals = pending.map((id) => removeFaults(platform, injectors, id));
    const leftovers = (await Promise.all(removals)).flat();
    // Start sequentially, so that each container gets its previous address.
    for (const member of record.members.filter(({ id }) => pending.includes(id))) {
      try {
        if (await startIfNeeded(platform, member)) started++;
      } catch (error) {
        leftovers.push({ id: member.id, what: `not restarted (${platform.reasonOf(error)})` });
      }
    }
    pending = [...new Set(leftovers.map(({ id }) => id))];
    if (pending.length === 0 || (attempt > 1 && performance.now() > deadline))
      return { started, verified: containerIds.length - pending.length, leftovers };
    await delay(RETRY_INTERVAL_MS);
  }
}

/**
 * Like `restoreContainers`, for a run that died. A graceful stop that it requested may still be under way, and the
 * platform does not show that, so this watches the members for the grace period and restores them again.
 */
export async function restoreAbandoned(platform: Platform, injectors: InjectorPool, record: RunRecord) {
  const result = await restoreAfterGrace(platform, injectors, record);
  for (const { id } of record.members) {
    const what = await platform.hooks?.startFailure(id);
    if (what !== undefined) result.leftovers.push({ id, what });
  }
  return result;
}

async function restoreAfterGrace(platform: Platform, injectors: InjectorPool, record: RunRecord) {
  const deadline = performance.now() + (record.graceMs ?? 0) + KILL_MS;
  const first = await restoreContainers(platform, injectors, record);
  if (record.graceMs === undefined) return first;
  let { started } = first;
  while (performance.now() < deadline) {
    await delay(RETRY_INTERVAL_MS);
    for (const member of record.members) if (await startIfNeeded(platform, member).catch(() => false)) started++;
  }
  const last = await restoreContainers(platform, injectors, record);
  return { ...last, started: started + last.started };
}

async function removeFaults(platform: Platform, injectors: InjectorPool, id: string): Promise<Leftover[]> {
  const unverified = (why: string): Leftover[] => [{ id, what: `fault removal not verified (${why})` }];
  try {
    // Fail fast: on an unreachable host, starting an injector would take minutes to time out.
    const reason = injectors.hasLost ? await platform.whyUnverified?.(id) : undefined;
    if (reason !== undefined) return unverified(reason);
    const target = await injectors.target(id);
    if (target === undefined) return [];
    const { isReachable, leftovers } = await target.injector.call('restore', { scope: target.scope });
    if (isReachable) return leftovers.map((what) => ({ id, what }));
    // A Docker container loses its network namespace with its last process. A pod may keep it.
    const isDown = 'container' in target.scope && (await platform.inspect(id))?.state !== 'running';
    return isDown ? [] : unverified('it has no process');
  } catch (error) {
    return unverified(platform.reasonOf(error));
  }
}

/** Groups leftovers by description, one line each: `redis-0, redis-1: nft table ip hearsay`. */
export function describeLeftovers(leftovers: readonly Leftover[], nameOf = (id: string): string => id): string[] {
  return [...new Set(leftovers.map(({ what }) => what))].map((what) => {
    const affected = leftovers.filter((leftover) => leftover.what === what).map(({ id }) => nameOf(id));
    return `${[...new Set(affected)].join(', ')}: ${what}`;
  });
}
