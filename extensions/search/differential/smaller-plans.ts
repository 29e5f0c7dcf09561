/**
 * Cheaper plans that may show the same as a given one, guessed from when it happened and which calls were in progress.
 */

import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import { RETURN_TO_IDLE } from '../../../domain/model/plans/idle.ts';
import { argumentsOf, isApiOperation } from '../../../domain/model/systems/api.ts';
import { sampledKindOf } from '../../../domain/slo/fault-kinds.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { hasPreemption, preempt } from '../../../nemesis/preempt.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { withCore, withFaults, withHealAt, withMembers } from '../shrink/smaller-plan.ts';
import { withoutFaults } from '../systems/triage.ts';
import type { Clue, RunOutcome } from './pair.ts';

const FEW_MEMBERS = 3;
/** By its start, a cluster has formed and counts as healthy. */
export const CALL_WINDOW_MS = [4000, 6000] as const;
const FIRST_OPERATION_MS = 1000;
/** The time in which an effect reaches other members. */
const SPREAD_MS = 2000;
const [MAX_CLUE_ACTIONS, MAX_CLUE_FAULTS] = [3, 5];

export function clueAt({ calls }: RunOutcome, atMs: number): Clue {
  const earlier = calls.filter(({ fromMs }) => fromMs <= atMs).reverse();
  const inProgress = earlier.filter(({ untilMs }) => atMs <= untilMs + SPREAD_MS);
  // A call can act much later, as when what it stored expires.
  const recent = inProgress.length > 0 ? inProgress : earlier;
  return { atMs, actions: [...new Set(recent.map(({ action }) => action))].slice(0, MAX_CLUE_ACTIONS) };
}

export const actionsOf = ({ operations }: Plan): string[] => [
  ...new Set(operations.flatMap((operation) => argumentsOf(operation)?.action ?? [])),
];

/**
 * Returns the kinds of a plan's faults, each with the variant that its text fields name, such as the system call that
 * fails.
 */
export function faultFeaturesOf({ faults }: Plan): string[] {
  const variantOf = ({ id: _, after: __, ...fields }: PlannedFault) =>
    Object.values(fields).filter((value) => typeof value === 'string');
  return [...new Set(faults.map((fault) => [sampledKindOf(fault), ...variantOf(fault)].join()))];
}

/** In the time of one member, ms. */
const [START_COST, CALL_COST] = [3000, 3000];
export const PREEMPTION_COST_FACTOR = 1.7;

/** Only ratios of the result mean something. */
export function estimatedCost(plan: Plan): number {
  const calls = plan.operations.filter(isApiOperation).length;
  const factor = hasPreemption(plan) ? PREEMPTION_COST_FACTOR : 1;
  return factor * (plan.members.length * (START_COST + plan.closing.healAtMs) + calls * CALL_COST);
}

/** Returns them cheapest first. `name` is a failure's signature or a measure's title, and may contain an action. */
export function smallerPlans(original: Plan, name: string, clue: Clue): Plan[] {
  const plan = name.includes(RETURN_TO_IDLE) ? original : withoutBaseline(original);
  const [named] = actionsOf(plan)
    .filter((action) => name.includes(action))
    .sort((a, b) => b.length - a.length);
  const actions = named === undefined ? [...new Set(clue.actions)] : [named];
  const suspected = withActions(plan, actions);
  const cut = (each: Plan): Plan => withoutLead(endedAfter(each, clue.atMs));
  const plans = [
    ...actions.slice(0, MAX_CLUE_ACTIONS).map((action) => callsOnly(withActions(plan, [action]), false)),
    callsOnly(suspected, hasPreemption(plan)),
    cut(suspected),
    ...(named === undefined ? singleFaults(withActions(plan, []), clue.causeMs ?? clue.atMs).map(cut) : []),
    ...(named === undefined ? [callsOnly(plan, false)] : []),
    ...(named === undefined && plan.faults.length > 0
      ? [callsOnly(withActions(plan, []), false), cut(withActions(plan, []))]
      : []),
  ];
  const distinct = new Map(plans.map((each) => [JSON.stringify(each), each]));
  return [...distinct.values()]
    .filter((each) => estimatedCost(each) < estimatedCost(original))
    .sort((a, b) => estimatedCost(a) - estimatedCost(b));
}

/**
 * Returns a plan of few members for each fault that was active at this time, the latest first. It keeps all windows of
 * that kind.
 */
export function singleFaults(plan: Plan, atMs: number): Plan[] {
  const active = plan.faults.filter((fault) => fault.atMs <= atMs && atMs <= fault.untilMs + SPREAD_MS);
  const latest = active.filter(({ type }) => type !== preempt.type).sort((a, b) => b.atMs - a.atMs);
  const types = [...new Set(latest.map(({ type }) => type))].slice(0, MAX_CLUE_FAULTS);
  return types.map((type) => {
    const others = plan.faults.filter((fault) => fault.type !== type).map(({ id }) => id);
    const alone = withoutFaults({ ...plan, closing: withCore(plan.closing, undefined) }, others);
    const targets = targetsOf(latest.find((fault) => fault.type === type) as PlannedFault).slice(0, FEW_MEMBERS - 1);
    const names = alone.members.map(({ name }) => name);
    const few = [...new Set([names[0] ?? '', ...targets, ...names])].slice(0, FEW_MEMBERS);
    return withMembers(alone, new Set(few), few[0]);
  });
}

export const withoutBaseline = (plan: Plan): Plan =>
  plan.idle === undefined ? plan : { ...plan, idle: { timeoutMs: plan.idle.timeoutMs } };

export const withActions = (plan: Plan, actions: readonly string[]): Plan => ({
  ...plan,
  operations: plan.operations.filter(
    (each) => !isApiOperation(each) || actions.includes(argumentsOf(each)?.action ?? ''),
  ),
});

export function endedAfter(plan: Plan, atMs: number): Plan {
  const healAtMs = Math.ceil(Math.max(CALL_WINDOW_MS[1], atMs + SPREAD_MS));
  if (healAtMs >= plan.closing.healAtMs) return plan;
  const later = plan.faults.filter((fault) => fault.atMs >= healAtMs).map(({ id }) => id);
  return withHealAt(withoutFaults(plan, later), healAtMs);
}

/** No operation may precede the measurement of the idle level. */
const quietMsOf = ({ idle }: Plan): number => idle?.baseline?.untilMs ?? 0;

/** Removes the time before the first call or fault, once the cluster has formed. */
export function withoutLead(plan: Plan): Plan {
  const events = [...plan.faults.filter(({ atMs }) => atMs > 0), ...plan.operations.filter(isApiOperation)];
  const firstMs = Math.min(plan.closing.healAtMs - SPREAD_MS, ...events.map(({ atMs }) => atMs));
  const byMs = Math.floor(firstMs - Math.max(CALL_WINDOW_MS[0], quietMsOf(plan)));
  if (byMs <= 0) return plan;
  const faults = plan.faults.map((fault) =>
    fault.atMs === 0 && fault.untilMs < firstMs
      ? { ...fault, untilMs: Math.min(fault.untilMs, firstMs - byMs) }
      : { ...fault, atMs: Math.max(0, fault.atMs - byMs), untilMs: fault.untilMs - byMs },
  );
  return {
    ...withFaults(plan, faults),
    operations: shifted(plan.operations, -byMs).filter(({ atMs }) => atMs > quietMsOf(plan)),
    closing: { ...plan.closing, healAtMs: plan.closing.healAtMs - byMs },
  };
}

const shifted = (operations: readonly PlannedOperation[], byMs: number): PlannedOperation[] =>
  operations.map((operation) => ({ ...operation, atMs: operation.atMs + byMs }));

/** Returns a short plan without faults, in which few members make the same calls in the same order. */
export function callsOnly(plan: Plan, keepsPreemption: boolean, size = FEW_MEMBERS): Plan {
  const dropped = plan.faults.filter(({ type }) => !keepsPreemption || type !== preempt.type).map(({ id }) => id);
  const faultFree = withoutFaults({ ...plan, closing: withCore(plan.closing, undefined) }, dropped);
  const names = faultFree.members.slice(0, size).map(({ name }) => name);
  const few = withMembers(faultFree, new Set(names), names[0]);
  const fromMs = Math.max(CALL_WINDOW_MS[0], quietMsOf(plan));
  const lengthMs = CALL_WINDOW_MS[1] - CALL_WINDOW_MS[0];
  const calls = plan.operations.filter(isApiOperation);
  const firstMs = calls[0]?.atMs ?? 0;
  const scale = Math.min(1, (lengthMs - 1) / ((calls.at(-1)?.atMs ?? 0) - firstMs));
  const kept = (name: string, others = names): string => (others.includes(name) ? name : (others[0] ?? name));
  const moved = calls.map((call) => {
    const [member, value] = [kept(call.member), argumentsOf(call)];
    const peers = names.length > 1 ? names.filter((name) => name !== member) : names;
    const atMs = fromMs + Math.floor(scale * (call.atMs - firstMs));
    return { ...call, atMs, member, value: value ? { ...value, peer: kept(value.peer, peers) } : call.value };
  });
  const load = few.operations.filter((operation) => !isApiOperation(operation));
  const early = shifted(load, Math.min(0, quietMsOf(plan) + FIRST_OPERATION_MS - (load[0]?.atMs ?? 0)));
  const operations = [...early, ...moved].sort((a, b) => a.atMs - b.atMs);
  const faults = few.faults.map((fault) => ({ ...fault, atMs: 0, untilMs: fromMs + lengthMs }));
  return withHealAt({ ...few, operations, faults }, fromMs + lengthMs);
}
