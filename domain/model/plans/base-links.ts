/**
 * The fault-free latency that the plan adds to a link (`network.links`). Used for time bounds, and as the baseline for
 * measured delays.
 */

import type { BaseLink, Plan } from '../plan.ts';

export interface BaseDelay {
  /** One-way. */
  readonly meanMs: number;
  readonly maxMs: number;
}

/**
 * Returns a function that finds the indexes of the blocks (sets of senders and receivers) that contain a directed link.
 */
export function blocksByLink(blocks: readonly BaseLink[]): (from: string, to: string) => readonly number[] {
  const sides = blocks.map(({ from, to }, index) => ({ index, from: new Set(from), to: new Set(to) }));
  return (from, to) =>
    from === to ? [] : sides.flatMap((side) => (side.from.has(from) && side.to.has(to) ? [side.index] : []));
}

/** Returns a function that gives the delay of a directed link. A twin or a clone has the links of its original. */
export function baseDelays(plan: Pick<Plan, 'network'>): (from: string, to: string) => BaseDelay {
  const blocks = plan.network.links ?? [];
  const blocksOf = blocksByLink(blocks);
  return (from, to) => sumOf(blocks, blocksOf(from, to));
}

function sumOf(blocks: readonly BaseLink[], indexes: readonly number[]): BaseDelay {
  let meanMs = 0;
  let maxMs = 0;
  for (const index of indexes) {
    const { latencyMs = 0, jitterMs = 0 } = blocks[index] ?? {};
    meanMs += latencyMs + jitterMs / 2;
    maxMs += latencyMs + jitterMs;
  }
  return { meanMs, maxMs };
}

/** Returns the highest fault-free latency that the plan adds to any link, in ms. */
export function maxBaseLatencyMs(plan: Pick<Plan, 'network' | 'members'>): number {
  const delayOf = baseDelays(plan);
  return Math.max(0, ...distinctPairs(plan).map(([from, to]) => delayOf(from, to).maxMs));
}

/** Returns the mean round trips that the plan adds to some pair, in ascending order and without 0. */
export function roundTripsMs(plan: Pick<Plan, 'network' | 'members'>): number[] {
  const delayOf = baseDelays(plan);
  const all = distinctPairs(plan).map(([a, b]) => delayOf(a, b).meanMs + delayOf(b, a).meanMs);
  return [...new Set(all)].filter((ms) => ms > 0).sort((a, b) => a - b);
}

/** Members in the same blocks have identical links, so two of each such group are enough. */
function distinctPairs({ network, members }: Pick<Plan, 'network' | 'members'>): (readonly [string, string])[] {
  const blocks = network.links ?? [];
  const groups = new Map<string, string[]>();
  const sides = blocks.flatMap(({ from, to }) => [new Set(from), new Set(to)]);
  for (const { name } of members) {
    const key = sides.map((side) => (side.has(name) ? '1' : '0')).join('');
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [name]);
    else if (group.length === 1) group.push(name);
  }
  const names = [...groups.values()].flat();
  return names.flatMap((from) => names.map((to) => [from, to] as const));
}
