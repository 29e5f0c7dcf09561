/**
 * How much of the load was carried, whether a backlog grew, and whose limit it was. The rates are defined in
 * metrics/declarations/load.ts. Times are in ns.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { NS_PER_MS, NS_PER_SECOND } from '../../util/time-units.ts';
import type { Backlog } from '../model/verdict.ts';
import type { CheckContext } from './checker.ts';
import { NumberColumn } from './columns.ts';
import { OK, type Operations } from './operations.ts';
import { type Growth, growthOf, quantile, type Waits } from './queue-growth.ts';
import { type SteadyInterval, steadyIntervals } from './timeline/steady-intervals.ts';

/**
 * A busy driver or controller is as late to read responses as to send requests. So a send delay of this fraction of the
 * rise in latency points to hearsay.
 */
const OWN_DELAY_FRACTION = 0.25;

/** TCP backs off from a full queue, so one that is behind for this fraction of the time explains any excess. */
const FULL_INJECTOR = 0.5;

export type Rates = Pick<Backlog, 'offeredPerSecond' | 'carriedPerSecond'>;

type Ops = readonly number[];

interface Stages extends Readonly<Record<Backlog['stage'], Waits>> {
  /** Returns the operations that got a response, and whose propagation is observed. */
  timed(ops: Ops): Ops;
}

type Found = Omit<Backlog, 'workload' | keyof Rates>;

/** Returns the rates by workload, and the worst backlog. Call this after the last line. */
export function loadOf(context: CheckContext): { rates: Map<string, Rates>; backlog: Backlog | undefined } {
  const { operations } = context.facts;
  const stages = stagesOf(context);
  const rates = new Map<string, Rates>();
  const backlogs: Backlog[] = [];
  for (const [workload, kinds] of kindsByWorkload(operations)) {
    const start = Math.min(...kinds.map((ops) => operations.plannedAt.get(ops[0] ?? 0)));
    const end = Math.max(...kinds.map((ops) => operations.plannedAt.get(ops.at(-1) ?? 0)));
    if (end === start) continue;
    const intervals = steadyIntervals(context, end).sort((a, b) => b.until - b.from - (a.until - a.from));
    let [count, carried] = [0, 0];
    let found: Found | undefined;
    for (const ops of kinds) {
      const saturated = findSaturated(context, stages, ops, intervals);
      count += ops.length;
      carried += ops.length * (saturated?.share ?? completedShare(stages, ops, Number.POSITIVE_INFINITY));
      found ??= saturated?.found;
    }
    const offeredPerSecond = ((count - 1) * NS_PER_SECOND) / (end - start);
    const own = { offeredPerSecond, carriedPerSecond: offeredPerSecond * (carried / count) };
    rates.set(workload, own);
    if (found !== undefined) backlogs.push({ ...found, workload, ...own });
  }
  const shareOf = ({ offeredPerSecond, carriedPerSecond }: Rates): number => carriedPerSecond / offeredPerSecond;
  return { rates, backlog: backlogs.sort((a, b) => shareOf(a) - shareOf(b))[0] };
}

function stagesOf({ facts, channels }: CheckContext): Stages {
  const { operations } = facts;
  const { size, outcome, plannedAt, invokedAt, endedAt } = operations;
  const [respondedAt, spreadAt, isTimed] = [new NumberColumn(), new NumberColumn(), new Uint8Array(size)];
  for (let op = 0; op < size; op++)
    if (outcome.get(op) === OK || operations.wasNoOp(op)) respondedAt.set(op, endedAt.get(op));
  for (const { name } of channels) {
    // Polls that slow down must not look like a backlog, so an arrival counts as early as it can have been.
    const readBack = facts.readBacks.get(name)?.outcomes() ?? [];
    for (const each of facts.propagationOf(name).concat(readBack.map(([earliest]) => earliest))) {
      const { op, reached, missed, slowest, slowestAtLeast = slowest } = each;
      if (reached + missed.length === 0 || outcome.get(op) !== OK) continue;
      isTimed[op] = 1;
      if (missed.length === 0) spreadAt.set(op, Math.max(endedAt.get(op), invokedAt.get(op) + slowestAtLeast));
    }
  }
  return {
    send: { from: plannedAt, until: invokedAt },
    response: { from: invokedAt, until: respondedAt },
    propagation: { from: invokedAt, until: spreadAt },
    timed: (ops) => ops.filter((op) => isTimed[op] === 1),
  };
}

/** Returns a list in planned order for each name of operation, because reads and writes wait in different queues. */
function kindsByWorkload({ size, kinds, kind, plannedAt }: Operations): Map<string, Ops[]> {
  const byKind = kinds.map((): number[] => []);
  for (let op = 0; op < size; op++) byKind[kind.get(op)]?.push(op);
  const byWorkload = new Map<string, Ops[]>();
  for (const [index, { workload }] of kinds.entries())
    byWorkload
      .getOrInsertComputed(workload, () => [])
      .push(byKind[index]?.sort((a, b) => plannedAt.get(a) - plannedAt.get(b)) ?? []);
  return byWorkload;
}

/** A real system's writes are read back only in a sample, which stands for all. */
function completedShare(stages: Stages, ops: Ops, deadline: number): number {
  const responded = ops.filter((op) => stages.response.until.get(op) <= deadline);
  const timed = stages.timed(responded);
  const spread = timed.filter((op) => stages.propagation.until.get(op) <= deadline);
  return (responded.length / ops.length) * (timed.length === 0 ? 1 : spread.length / timed.length);
}

/** Returns the backlog of the first interval that has one, and the share of its operations that was carried. */
function findSaturated(context: CheckContext, stages: Stages, all: Ops, intervals: readonly SteadyInterval[]) {
  const { operations } = context.facts;
  const plannedAt = (index: number): number => operations.plannedAt.get(all[index] ?? 0);
  const countUntil = (time: number): number => countBefore(all.length, (index) => plannedAt(index) < time);
  for (const { from: start, until, faults } of intervals) {
    const ops = all.slice(countUntil(start), countUntil(until));
    const queue = growingQueue(operations, stages, ops, until);
    if (queue === undefined) continue;
    const { stage, growth, members } = queue;
    const from = plannedAt(countUntil(start));
    const sendDelay = quantile(stages.send, ops.slice(ops.length >> 1), 0.5);
    const isOwn = stage === 'send' || sendDelay >= OWN_DELAY_FRACTION * (growth.last - growth.first);
    const { host, uplinks } = context.timeline;
    const fullUplinks = uplinks.limiting(from, until);
    const behind = host.injectorBehind(from, until);
    // A packet queue that lets an uplink fill up is not what holds the traffic back.
    const mayBeQueue = stage !== 'send' && fullUplinks.length === 0;
    const isInjector = mayBeQueue && behind.atLimit >= Math.min(growth.excess, FULL_INJECTOR) * (until - from);
    // The host is the limit if the time that a process waited for a CPU would have sufficed for the excess.
    const isHost =
      host.allStalls.withoutInjector().lost(from, until) >= growth.excess * (until - from) ||
      (mayBeQueue && behind.total >= FULL_INJECTOR * (until - from));
    const found: Found = {
      limit: isHost ? 'host' : isOwn ? 'hearsay' : 'service',
      ...(isInjector && { limit: 'hearsay', isInjector }),
      stage,
      ...(members && { members }),
      ...(fullUplinks.length > 0 && { fullUplinks }),
      ...(faults.length > 0 && { faults }),
      fromMs: from / NS_PER_MS,
      untilMs: until / NS_PER_MS,
      firstMs: growth.first / NS_PER_MS,
      lastMs: growth.last / NS_PER_MS,
      ...(growth.isCapped && { isCapped: true as const }),
    };
    // What is under way at the end only because everything takes that long is no backlog.
    const waits = stages.timed(ops).length > 0 ? stages.propagation : stages.response;
    const latencies = ops.map((op) => waits.until.get(op) - waits.from.get(op));
    // biome-ignore lint/complexity/useMathMinMax: an operation that never completed has the latency NaN.
    const shortest = latencies.reduce((min, latency) => (latency < min ? latency : min), until);
    return { found, share: completedShare(stages, ops, until + shortest) };
  }
  return undefined;
}

function growingQueue(operations: Operations, stages: Stages, ops: Ops, end: number) {
  const byMember = new Map<string, number[]>();
  for (const op of ops) byMember.getOrInsertComputed(operations.memberOf(op), () => []).push(op);
  // A wait in one stage delays those after it.
  for (const stage of ['send', 'response', 'propagation'] as const) {
    const growthIn = (some: Ops) => growthOf(stages[stage], stage === 'propagation' ? stages.timed(some) : some, end);
    const growth = growthIn(ops);
    if (growth !== undefined) return { stage, growth, members: undefined };
    // A queue at one member delays too few operations to move the median of all.
    const some = [...byMember].flatMap(([member, own]): [string, Growth][] => {
      const found = growthIn(own);
      return found === undefined ? [] : [[member, found]];
    });
    if (some[0] !== undefined) return { stage, growth: some[0][1], members: some.map(([member]) => member).sort() };
  }
  return undefined;
}
