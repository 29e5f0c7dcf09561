/**
 * Generates small plans from parts of a large one. If a failure needs rare timing, many operations and faults merely
 * give it more opportunities, and removing any of them shifts the random choices of the rest, so stepwise shrinking
 * fails. The failure itself needs little and small plans run fast, so this samples many of them.
 */

import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import { needsKeys, withPublicKey } from '../../../domain/model/plans/keys.ts';
import type { Random } from '../../../impl/protocol.ts';
import { byzantineBehaviourOf, type PlannedFault, processOf } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { stormCycleAt } from '../generate/restart-storm.ts';
import { HEAL_STEP_MS, withFaults, withHealAt, withMembers } from './smaller-plan.ts';

/** Size limits of a plan that a person can easily follow. */
export const READABLE = { faults: 3, operations: 5, members: 7 } as const;
const SIZED_FIELDS = ['faults', 'operations', 'members'] as const;

/** Start of the main fault. By then every member has joined, or tried to. */
const BEGIN_MS = 1500;
const MIN_MEMBERS = 3;
/** Faults within this distance of the main fault may be part of the cause. */
const NEAR_MS = 1000;
/**
 * Maximum time between the last operation and the main fault that follows it. The time is log-uniform, down to 1 ms.
 */
const MAX_BEFORE_MS = 512;
/**
 * Probability of replacing a kill with a restart-storm cycle, which adds partitions, and the maximum time from the last
 * operation to the fault in that case.
 */
const STORM_CYCLE_P = 0.5;
const MAX_BEFORE_STORM_MS = 128;
/** All faults end at most this long after the main fault starts. */
const MAX_AFTER_MS = 2000;

/** Whether the plan's faults, operations and members are within `factor` times the READABLE limits. */
export function isReadable(plan: Plan, factor = 1): boolean {
  return SIZED_FIELDS.every((field) => plan[field].length <= factor * READABLE[field]);
}

/**
 * Deterministically yields up to `max` smaller plans. Each has a run of consecutive operations, a subset of the
 * members, a main fault and up to two nearby faults. If the main fault is a kill, the survivors may have been separated
 * by chance, so some plans add partitions that always separate them. Everything is moved to the start of the run, and a
 * new seed changes the links' random choices.
 */
export function* regeneratedPlans(plan: Plan, max: number): Generator<Plan> {
  const random = split(plan.seed, 'redrawn');
  for (let attempt = 1; attempt <= max; attempt++) {
    const candidate = regeneratePlan(withSeed(plan, `${plan.seed}~${attempt}`), random);
    if (candidate !== undefined && isSmaller(candidate, plan)) yield candidate;
  }
}

/** Replaces the seed, and the public keys derived from it. */
export function withSeed(plan: Plan, seed: string): Plan {
  const members = needsKeys(plan) ? plan.members.map((member) => withPublicKey(seed, member)) : plan.members;
  return { ...plan, seed, members };
}

/** Samples one small plan. Undefined if the original has no faults. */
function regeneratePlan(plan: Plan, random: Random): Plan | undefined {
  // Draw the kind first: a failure may need the one kill among many partitions.
  const [kind] = random.sample([...new Set(plan.faults.map(({ type }) => type))], 1);
  const [main] = random.sample(
    plan.faults.filter(({ type }) => type === kind),
    1,
  );
  if (main === undefined) return undefined;
  const operations = sampleOperations(plan.operations, random);
  const subset = withMemberSubset({ ...plan, operations }, random);
  const effect = processOf(main);
  const isStormCycle = effect?.action === 'kill' && random.next() < STORM_CYCLE_P;
  const max = isStormCycle ? MAX_BEFORE_STORM_MS : MAX_BEFORE_MS;
  const beforeMs = Math.floor(2 ** (random.next() * Math.log2(max)));
  const lastMs = operations.at(-1)?.atMs ?? 0;
  const placed = subset.operations.map((operation) => ({
    ...operation,
    atMs: Math.max(0, operation.atMs - lastMs + BEGIN_MS - beforeMs),
  }));
  const excerpt = { ...subset, operations: placed };
  const faults = isStormCycle
    ? stormCycleAt(BEGIN_MS, excerpt, effect.back === 'with-state' ? 'with-state' : 'without-state', random)
    : faultsAround(main, subset, random);
  const endMs = Math.max(...faults.map(({ untilMs }) => untilMs));
  return withHealAt(withFaults(excerpt, faults), Math.ceil(endMs / HEAL_STEP_MS) * HEAL_STEP_MS + HEAL_STEP_MS);
}

/** Returns the main fault and a sample of nearby faults, shifted together so that the main fault starts at BEGIN_MS. */
function faultsAround(main: PlannedFault, { faults }: Plan, random: Random): readonly PlannedFault[] {
  const others = random.sample(faultsNear(faults, main), random.int(READABLE.faults)).map(({ id }) => id);
  const untilMs = BEGIN_MS + Math.min(main.untilMs - main.atMs, MAX_AFTER_MS);
  return faults
    .filter(({ id }) => id === main.id || others.includes(id))
    .map((fault) => shiftFault(fault, main.atMs - BEGIN_MS, untilMs));
}

function faultsNear(faults: readonly PlannedFault[], main: PlannedFault): PlannedFault[] {
  return faults.filter(
    (fault) => fault.id !== main.id && fault.atMs <= main.untilMs + NEAR_MS && fault.untilMs >= main.atMs - NEAR_MS,
  );
}

/** Shifts a fault earlier by `shiftMs` and ends it by `untilMs`. Byzantine faults always start at time 0. */
function shiftFault(fault: PlannedFault, shiftMs: number, untilMs: number): PlannedFault {
  if (byzantineBehaviourOf(fault) !== undefined) return { ...fault, atMs: 0, untilMs };
  const atMs = Math.max(0, Math.round(fault.atMs - shiftMs));
  const endMs = Math.round(fault.untilMs - shiftMs);
  return { ...fault, atMs, untilMs: Math.max(atMs + 1, Math.min(endMs, untilMs)) };
}

/** Samples a short run of consecutive operations. */
function sampleOperations(operations: readonly PlannedOperation[], random: Random): readonly PlannedOperation[] {
  if (operations.length === 0) return [];
  const length = Math.min(operations.length, 1 + random.int(READABLE.operations));
  const from = random.int(operations.length - length + 1);
  return operations.slice(from, from + length);
}

/** Keeps a random subset of the members, and reassigns the others' operations to them. */
function withMemberSubset(plan: Plan, random: Random): Plan {
  const names = plan.members.map(({ name }) => name);
  if (names.length <= MIN_MEMBERS) return plan;
  const max = Math.min(names.length, READABLE.members);
  const kept = new Set(random.sample(names, MIN_MEMBERS + random.int(max - MIN_MEMBERS + 1)));
  const remaining = names.filter((name) => kept.has(name));
  const operations = plan.operations.map((operation) => {
    const newOwner = remaining[random.int(remaining.length)] ?? operation.member;
    return kept.has(operation.member) ? operation : { ...operation, member: newOwner };
  });
  return withMembers({ ...plan, operations }, kept);
}

function isSmaller(candidate: Plan, plan: Plan): boolean {
  const size = (one: Plan): number => SIZED_FIELDS.reduce((sum, field) => sum + one[field].length, 0);
  return (
    (candidate.operations.length > 0 || plan.operations.length === 0) &&
    SIZED_FIELDS.every((field) => candidate[field].length <= plan[field].length) &&
    size(candidate) < size(plan)
  );
}
