/** Swarm testing (Groce et al., 2012): each trial has a random subset of the subject's options and actions. */

import { firstFaultMs, type Plan, type PlannedOperation } from '../../../domain/model/plan.ts';
import {
  API_WORKLOAD,
  type Api,
  CALL_API,
  CALL_LIMITS,
  type DeclaredAction,
} from '../../../domain/model/systems/api.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import type { Data, Random } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { hasPreemption, preempt } from '../../../nemesis/preempt.ts';
import { split } from '../../../util/rng.ts';
import { withLead } from '../generate/after-bootstrap.ts';
import { pickOne } from '../generate/pick.ts';

const API_P = 0.7;
/** A trial takes one of these as the probability of each option, and of each action. */
const OPTION_PS = [0.03, 0.1, 0.25, 0.5];
const ACTION_PS = [0.1, 0.25, 0.5];
const MAX_CALLS_PER_ACTION = 4;
/**
 * A race needs certain calls at one member at once. So a plan with preemption has more actions, and calls them in
 * bursts.
 */
const BURSTS = { count: 4, spreadMs: 50, actionPs: [0.15, 0.3, 0.6] };
/** Limits the product of a call's count and size, unless the count is 1. */
const MAX_CALL_BYTES = 128 * 1024;

/**
 * Most plans begin with a healthy cluster, on which calls must succeed. Their messages have the rest of the lead to
 * arrive.
 */
const LEAD_P = 0.7;
const LEAD_MS = 25_000;
const HEALTHY_CALLS = { rangeMs: [5000, 10_000], p: 0.55 } as const;
const IN_WINDOW_P = 0.75;
/** An earlier fault aims at the start-up, and stays there. */
const STARTUP_MS = 1000;

export function withApiCalls(original: Plan, api: Api | undefined, catalog: PlanCatalog): Plan {
  const random = split(original.seed, 'api');
  if (api === undefined || original.channels.length === 0 || random.next() >= API_P) return original;
  const [optionP, actionP] = [
    pickOne(random, OPTION_PS),
    pickOne(random, hasPreemption(original) ? BURSTS.actionPs : ACTION_PS),
  ];
  const declared = Object.entries(api.actions);
  const certain = pickOne(random, declared);
  const actions = declared.filter((action) => random.next() < actionP || action === certain);
  const options = optionsWith(api, optionP, random);
  const quietMs = Math.min(firstFaultMs(original), original.closing.healAtMs);
  const hasLead = actions.length > 0 && quietMs >= STARTUP_MS && random.next() < LEAD_P;
  const plan = hasLead && quietMs < LEAD_MS ? withLead(original, Math.ceil(LEAD_MS - quietMs), catalog) : original;
  return completed(plan, actions, options, sampleCalls(plan, actions, hasLead ? HEALTHY_CALLS : undefined, random));
}

type Options = Readonly<Record<string, Data>>;
type Actions = readonly (readonly [string, DeclaredAction])[];

/** A time in which the cluster is healthy, and the probability that a call comes then. */
interface CallWindow {
  readonly rangeMs: readonly [number, number];
  readonly p: number;
}

const optionsWith = (api: Api, p: number, random: Random): Options =>
  Object.fromEntries(
    Object.entries(api.options).flatMap(([name, values]) =>
      random.next() < p ? [[name, pickOne(random, values)]] : [],
    ),
  );

/** With `isFew`, the options are to be added to those of another plan. */
export const sampleOptions = (api: Api, random: Random, isFew: boolean): Options =>
  optionsWith(api, pickOne(random, isFew ? OPTION_PS.slice(0, 2) : OPTION_PS), random);

/** Adds calls of the named actions, most of them within `windowMs` if that is set, and replaces the options. */
export function withCalls(
  plan: Plan,
  api: Api,
  chosen: {
    readonly actions: readonly string[];
    readonly options: Options;
    readonly windowMs: CallWindow['rangeMs'] | undefined;
  },
  random: Random,
): Plan {
  const actions = Object.entries(api.actions).filter(([name]) => chosen.actions.includes(name));
  const window = chosen.windowMs && { rangeMs: chosen.windowMs, p: IN_WINDOW_P };
  return completed(plan, actions, chosen.options, sampleCalls(plan, actions, window, random));
}

function completed(plan: Plan, actions: Actions, options: Options, calls: readonly PlannedOperation[]): Plan {
  const needed = Object.fromEntries(actions.flatMap(([, { needs }]) => needs.map((name) => [name, true])));
  const deadlineMs = Math.max(plan.closing.deadlineMs, ...actions.map(([, { timeoutMs }]) => 2 * timeoutMs));
  return {
    ...plan,
    channels: plan.channels.map((each, index) =>
      index === 0 ? { ...each, options: { ...options, ...needed } } : each,
    ),
    operations: [...plan.operations, ...calls].sort((a, b) => a.atMs - b.atMs),
    closing: { ...plan.closing, deadlineMs },
  };
}

function sampleCalls(plan: Plan, actions: Actions, window: CallWindow | undefined, random: Random): PlannedOperation[] {
  const names = plan.members.map(({ name }) => name);
  const channel = plan.channels[0]?.name ?? '';
  const firstId = plan.operations.reduce((next, { id }) => Math.max(next, id + 1), 0);
  const calls: PlannedOperation[] = [];
  const bursts = Array.from({ length: hasPreemption(plan) ? BURSTS.count : 0 }, () => {
    const { member = pickOne(random, names), atMs } = sampleMoment(plan, [], undefined, random);
    return { member, atMs };
  });
  for (const [action, declared] of actions) {
    const moments = random
      .sample(bursts, bursts.length)
      .map((one) => ({ ...one, atMs: one.atMs + random.int(BURSTS.spreadMs) }));
    for (let left = 1 + random.int(MAX_CALLS_PER_ACTION); left > 0; left--) {
      const { member = pickOne(random, names), atMs } = moments.pop() ?? sampleMoment(plan, calls, window, random);
      const peers = names.filter((name) => name !== member);
      const value = {
        action,
        peer: pickOne(random, peers) ?? member,
        ...sampleAmounts(declared, random),
        seed: random.int(CALL_LIMITS.seed),
      };
      const clamped = Math.max(1, Math.min(Math.round(atMs), Math.floor(plan.closing.healAtMs) - 1));
      calls.push({
        id: firstId + calls.length,
        atMs: clamped,
        member,
        workload: API_WORKLOAD,
        channel,
        f: CALL_API,
        value,
      });
    }
  }
  return calls;
}

/**
 * A call comes on a healthy cluster, together with another, around the start or end of a fault, during start-up, or at
 * any time.
 */
function sampleMoment(
  plan: Plan,
  earlier: readonly PlannedOperation[],
  window: CallWindow | undefined,
  random: Random,
): { member?: string | undefined; atMs: number } {
  const [fromMs = 0, untilMs = 0] = window?.rangeMs ?? [];
  if (window !== undefined && random.next() < window.p) return { atMs: fromMs + random.int(untilMs - fromMs) };
  const roll = random.next();
  const offsetMs = 2000 ** random.next();
  if (roll < 0.25 && earlier.length > 0) {
    const { member, atMs } = pickOne(random, earlier);
    return { member: pickOne(random, [member, undefined]), atMs };
  }
  const faults = plan.faults.filter(({ type }) => type !== preempt.type);
  if (roll < 0.6 && faults.length > 0) {
    const fault = pickOne(random, faults);
    const atMs = pickOne(random, [fault.atMs - offsetMs, fault.atMs + offsetMs, fault.untilMs + offsetMs]);
    return { member: pickOne(random, [...targetsOf(fault), undefined]), atMs };
  }
  return { atMs: roll < 0.7 ? offsetMs : random.next() * plan.closing.healAtMs };
}

function sampleAmounts({ maxCount, maxSize }: DeclaredAction, random: Random): { count: number; size: number } {
  const count = sampleBoundaryValue(1, Math.min(maxCount, CALL_LIMITS.count), random);
  const size = sampleBoundaryValue(0, Math.min(maxSize, CALL_LIMITS.size), random);
  if (count === 1 || count * size <= MAX_CALL_BYTES) return { count, size };
  return random.next() < 0.5
    ? { count, size: Math.floor(MAX_CALL_BYTES / count) }
    : { count: Math.max(1, Math.floor(MAX_CALL_BYTES / size)), size };
}

// Counts and sizes at which code tends to break.

/** The ranges of length fields, and the usual sizes of buffers, queues and datagrams. */
const BOUNDARIES = [16, 32, 64, 128, 256, 512, 1024, 1400, 4096, 32_768, 65_536, 2 ** 20];
/** Headers and envelopes bring a limit forward by up to this much. */
const MAX_OVERHEAD = 128;

/** Returns an integer from `min` to `max`; `min` if there is no other. */
function sampleBoundaryValue(min: number, max: number, random: Random): number {
  if (max <= min) return min;
  const boundaries = [...BOUNDARIES.filter((value) => value < max), max];
  const boundary = boundaries[random.int(boundaries.length)] as number;
  const candidates = [
    min,
    min + random.int(4),
    min + random.int(16),
    Math.floor((max + 1) ** random.next()),
    boundary - 1 + random.int(3),
    boundary - random.int(Math.min(boundary, MAX_OVERHEAD)),
    max,
  ];
  return Math.max(min, Math.min(max, candidates[random.int(candidates.length)] as number));
}
