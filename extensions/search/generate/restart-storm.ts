/**
 * Restart storms: during part of the load, members are repeatedly killed for a moment, with or without their state.
 * Sometimes one member survives: just before the kill only it hears from the others, and then its outgoing messages are
 * dropped. Other faults leave a majority up and last for seconds. Storms expose state that is persisted too late or
 * incompletely, because all members that had it crash together.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { withDeadline } from '../../../harness/plan/make-plan.ts';
import type { Random } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';

/** Time between two kills. Members are down for at most half of it. */
const PERIODS_MS = [250, 500, 1000, 3000] as const;
const MIN_DOWN_MS = 50;
/**
 * Probability of the most effective storm: all members but one restart, at the shortest period. Only then must every
 * promise that they made to each other be in their persisted state, or never be made again.
 */
const HARSHEST_P = 0.7;
/** Probability that members keep their state in the harshest storm. */
const WITH_STATE_P = 0.65;
const MAX_KILLS = 40;
/** By this time every member has joined, or tried to. */
const EARLIEST_MS = 900;
/**
 * Probability that one member survives but is muted (its outgoing messages are dropped). That partition extends up to
 * MUTE_BEFORE_MS and MUTE_AFTER_MS around the kill.
 */
const MUTE_P = 0.65;
const MUTE_BEFORE_MS = 40;
/** For up to this long before the kill, the others can communicate only with the survivor (a star topology). */
const STAR_BEFORE_MS = 200;
const MUTE_AFTER_MS = 1000;
/** The survivor is preferably a member that received a client operation at most this long before the kill. */
const RECENT_MS = 150;

/** Parameters shared by all kills of a storm. */
interface Storm {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly periodMs: number;
  readonly restart: 'with-state' | 'without-state';
  /** Number of members killed at a time. The survivor is spared even if it is among them. */
  readonly size: number;
  readonly isMuting: boolean;
  /** Whether members are killed at the start of each period, instead of at a random time in its first half. */
  readonly isPunctual?: boolean;
}

const STORM = 'storm';

/** Whether withRestartStorm added the fault. */
export function isStormFault(fault: PlannedFault): boolean {
  return fault.origin === STORM;
}

export function withRestartStorm(plan: Plan, catalog: PlanCatalog, seed: string): Plan {
  const random = split(seed, 'storm');
  const names = plan.members.map((member) => member.name);
  const { healAtMs } = plan.closing;
  if (healAtMs < 2 * EARLIEST_MS || names.length < 3) return plan;
  const fromMs = EARLIEST_MS + random.int(Math.ceil((healAtMs - EARLIEST_MS) / 2));
  const sampled = {
    periodMs: PERIODS_MS[random.int(PERIODS_MS.length)] ?? 1000,
    restart: random.next() < 0.5 ? 'with-state' : 'without-state',
    // Half of the time, kill all members.
    size: random.next() < 0.5 ? names.length : 1 + random.int(names.length),
    isMuting: random.next() < MUTE_P,
  } as const;
  const harshest = {
    periodMs: PERIODS_MS[0],
    size: names.length,
    isMuting: true,
    restart: random.next() < WITH_STATE_P ? 'with-state' : 'without-state',
  } as const;
  const untilMs = fromMs + random.int(healAtMs - fromMs);
  // The harshest storm runs for as long as possible: each restart is another opportunity to lose state.
  const storm: Storm =
    random.next() < HARSHEST_P
      ? { fromMs: EARLIEST_MS, untilMs: healAtMs, ...harshest }
      : { fromMs, untilMs, ...sampled };
  // Time bounds are longer when members lose their state, so recompute the deadline.
  return withDeadline({ ...plan, faults: [...plan.faults, ...faultsOf(storm, plan, random)] }, catalog.protocols);
}

/**
 * Returns the faults of one restart-storm cycle at `atMs`: a restart of all members except one, whose outgoing messages
 * are dropped.
 */
export function stormCycleAt(
  atMs: number,
  plan: Plan,
  restart: Storm['restart'],
  random: Random,
): readonly PlannedFault[] {
  const [periodMs] = PERIODS_MS;
  const size = plan.members.length;
  const window = { fromMs: atMs, untilMs: atMs + periodMs, periodMs };
  return faultsOf({ ...window, restart, size, isMuting: true, isPunctual: true }, plan, random);
}

function faultsOf(storm: Storm, plan: Plan, random: Random): PlannedFault[] {
  const names = plan.members.map((member) => member.name);
  const { healAtMs } = plan.closing;
  const { fromMs, untilMs, periodMs, restart, size } = storm;
  const faults: PlannedFault[] = [];
  for (let kill = 1; kill <= MAX_KILLS && fromMs + kill * periodMs <= untilMs; kill++) {
    const startMs = fromMs + (kill - 1) * periodMs;
    const half = Math.floor(periodMs / 2);
    const atMs = storm.isPunctual ? startMs : startMs + random.int(half);
    const window = { atMs, untilMs: atMs + MIN_DOWN_MS + random.int(half - MIN_DOWN_MS) };
    const recentTargets = membersTargetedBetween(plan, atMs - RECENT_MS, atMs);
    const candidates = recentTargets.length > 0 ? recentTargets : names;
    const survivor = storm.isMuting ? candidates[random.int(candidates.length)] : undefined;
    const chosen = new Set(random.sample(names, size));
    const targets = names.filter((name) => chosen.has(name) && name !== survivor);
    if (targets.length > 0)
      faults.push({ type: 'kill', origin: STORM, id: `${STORM}-${kill}`, targets, restart, ...window });
    if (survivor === undefined) continue;
    const others = names.filter((other) => other !== survivor);
    const cuts = [{ from: [survivor], to: others }];
    const muteFromMs = Math.max(0, atMs - random.int(MUTE_BEFORE_MS));
    const muteUntilMs = Math.min(healAtMs, window.untilMs + random.int(MUTE_AFTER_MS));
    const span = { atMs: muteFromMs, untilMs: muteUntilMs };
    faults.push({ type: 'partition', origin: STORM, id: `${STORM}-mute-${kill}`, shape: 'one-way', cuts, ...span });
    const starFromMs = Math.max(0, atMs - 1 - random.int(STAR_BEFORE_MS));
    const star = { shape: 'star', cuts: [{ from: others, to: others }], atMs: starFromMs, untilMs: atMs };
    faults.push({ type: 'partition', origin: STORM, id: `${STORM}-star-${kill}`, ...star });
  }
  return faults;
}

/** Returns the target member of each operation planned in the interval, with duplicates. */
function membersTargetedBetween({ operations }: Plan, fromMs: number, untilMs: number): string[] {
  return operations.filter(({ atMs }) => atMs > fromMs && atMs <= untilMs).map(({ member }) => member);
}
