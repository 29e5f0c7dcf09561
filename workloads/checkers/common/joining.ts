/** Determines from the plan alone whether members that lose their state can rejoin through a seed. */

import { SEEDS } from '../../../domain/model/claims/conditions.ts';
import type { PlanWithoutOps } from '../../../domain/model/plan.ts';
import type { Conditions } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { endsProcesses, isGraceful, isPermanent, losesState } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { firstGapStart, type Intervals, mergeIntervals, plannedDisturbances } from './fault-free-intervals.ts';

function seedsOf(plan: PlanWithoutOps, member: string): string[] {
  return plan.members
    .map(({ name }) => name)
    .filter((name) => name !== member)
    .slice(0, SEEDS);
}

/**
 * Returns, in plan order, the members that may restart without state and have no seed to rejoin through. Either all
 * their seeds stay down, or all but one that is stranded too, so the two find only each other. If no other member is
 * up, such a pair is the entire cluster and is not stranded.
 */
export function strandedMembers(
  plan: PlanWithoutOps,
  { livesLost: lostState, stayDown = [] }: Conditions,
  joinMs: number,
  marginMs: number,
): string[] {
  const up = plan.members.map(({ name }) => name).filter((name) => !stayDown.includes(name));
  const survivingSeeds = (name: string): string[] => seedsOf(plan, name).filter((seed) => !stayDown.includes(seed));
  const candidates = up.filter(
    (name) =>
      lostState.includes(name) &&
      seedsOf(plan, name).length > 0 &&
      survivingSeeds(name).length <= 1 &&
      !hadTimeToJoin(plan, name, joinMs, marginMs),
  );
  let stranded = candidates;
  for (;;) {
    const remaining = stranded.filter((name) => survivingSeeds(name).every((seed) => stranded.includes(seed)));
    if (remaining.length === stranded.length) break;
    stranded = remaining;
  }
  return stranded.length < up.length ? stranded : stranded.filter((name) => survivingSeeds(name).length === 0);
}

/**
 * Returns whether, after its last restart without state, the member had a fault-free period of `joinMs` in which it was
 * up together with a seed that still had its state.
 */
function hadTimeToJoin(plan: PlanWithoutOps, member: string, joinMs: number, marginMs: number): boolean {
  const { healAtMs, deadlineMs, core } = plan.closing;
  const kills = plan.faults.filter((fault) => endsProcesses(fault));
  const killsOf = (name: string) => kills.filter((fault) => targetsOf(fault).includes(name));
  const restartMs = Math.max(0, ...killsOf(member).flatMap((fault) => (losesState(fault) ? [fault.untilMs] : [])));
  const disturbed = plannedDisturbances(plan, marginMs);
  return seedsOf(plan, member).some((seed) => {
    // A seed outside the liveness core (the members that the plan heals) does not recover at the heal.
    const heals = core === undefined || core.includes(seed);
    const lostMs = Math.min(
      heals ? healAtMs + deadlineMs : healAtMs,
      ...killsOf(seed).flatMap((fault) => (losesState(fault) ? [fault.atMs] : [])),
    );
    const down: Intervals = [...killsOf(member), ...killsOf(seed)].map(({ atMs, untilMs }) => [
      (atMs - marginMs) * NS_PER_MS,
      (untilMs + marginMs) * NS_PER_MS,
    ]);
    const blocked = mergeIntervals([...disturbed, ...down]);
    return firstGapStart(blocked, restartMs * NS_PER_MS, lostMs * NS_PER_MS, joinMs * NS_PER_MS) !== undefined;
  });
}

/**
 * Returns the seeds if they all leave at the same time and return without state, while the cluster has other members.
 * The seeds then find only each other, and the others do not contact members that have left.
 */
export function seedsLeavingTogether({ faults, members }: PlanWithoutOps): string[] | undefined {
  const leaves = faults.filter((fault) => isGraceful(fault) && losesState(fault));
  for (const { atMs } of leaves) {
    const begun = leaves.filter((fault) => fault.atMs <= atMs);
    const removed = begun.filter(isPermanent).flatMap(targetsOf);
    const away = begun.filter((fault) => fault.untilMs > atMs).flatMap(targetsOf);
    const present = members
      .filter(({ name, startAtMs }) => startAtMs <= atMs && !removed.includes(name))
      .map(({ name }) => name);
    const seeds = present.slice(0, SEEDS + 1);
    if (seeds.every((name) => away.includes(name)) && present.some((name) => !away.includes(name))) return seeds;
  }
  return undefined;
}
