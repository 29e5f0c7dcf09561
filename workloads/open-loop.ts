/** Arrival times for open-loop load: each operation is sent on schedule, whether or not earlier ones have completed. */
import type { WorkloadContext } from '../domain/model/workload.ts';

export interface ArrivalOptions {
  /** Delay before the first operation, ms; capped at a tenth of the load phase. Defaults to 500. */
  readonly leadMs?: number;
  /** Minimum number of operations, even at a low rate. Defaults to 1. */
  readonly minCount?: number;
}

/**
 * Returns ascending arrival times in ms, rounded to µs: one at a uniformly random point in each slot of 1/rate seconds.
 * This keeps the rate exact and avoids a logarithm, whose last bit differs between machines.
 */
export function arrivals(context: WorkloadContext, options: ArrivalOptions = {}): number[] {
  const { timeMs, ratePerSecond, random } = context;
  const startMs = Math.min(options.leadMs ?? 500, timeMs / 10);
  // Leave time for the last operations to complete before the load phase ends.
  const endMs = timeMs - Math.min(100, timeMs / 20);
  const count = Math.max(options.minCount ?? 1, Math.floor(((endMs - startMs) * ratePerSecond) / 1000));
  const slotMs = (endMs - startMs) / count;
  return Array.from({ length: count }, (_, i) => roundToMicros(startMs + (i + random.next()) * slotMs));
}

/** Cached per member list, because a plan may sample millions of times from thousands of members. */
const rosters = new WeakMap<
  WorkloadContext['members'],
  { names: readonly string[]; lastStartMs: number; hasRemovals: boolean }
>();

function rosterOf(members: WorkloadContext['members']) {
  const roster = rosters.get(members) ?? {
    names: members.map(({ name }) => name),
    lastStartMs: Math.max(...members.map(({ startAtMs }) => startAtMs)),
    hasRemovals: members.some(({ removedAtMs }) => removedAtMs !== undefined),
  };
  rosters.set(members, roster);
  return roster;
}

/** Returns the members that have started by `atMs` and not been removed, or all members if there are none. */
export function startedBy(context: WorkloadContext, atMs: number): readonly string[] {
  const { names, lastStartMs, hasRemovals } = rosterOf(context.members);
  if (atMs >= lastStartMs && !hasRemovals) return names;
  const started = context.members.filter(
    ({ startAtMs, removedAtMs = Infinity }) => startAtMs <= atMs && atMs < removedAtMs,
  );
  return started.length > 0 ? started.map((member) => member.name) : names;
}

/** Picks a uniformly random member that has started by `atMs`, avoiding `except` if there is another. */
export function sampleMember(context: WorkloadContext, atMs: number, except?: string): string {
  const candidates = startedBy(context, atMs);
  const others = except === undefined ? candidates : candidates.filter((name) => name !== except);
  const pool = others.length > 0 ? others : candidates;
  return pool[context.random.int(pool.length)] ?? '';
}

/** Returns the serial number of the load's `index`-th unique value. */
export const serialOf = ({ firstSerial = 0 }: WorkloadContext, index: number): number => firstSerial + index;

export function roundToMicros(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}
