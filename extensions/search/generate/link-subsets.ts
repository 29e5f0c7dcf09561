/**
 * Restricts link faults to a subset of links. Faults from flags affect all links, but a protocol's behaviour depends on
 * which members it hears from, so losing, delaying or duplicating only one member's messages is a distinct case.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import type { Random } from '../../../impl/protocol.ts';
import { type LinkBlock, linksOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { split } from '../../../util/rng.ts';
import { withFaults } from '../shrink/smaller-plan.ts';

/** Probability that a fault on all links is narrowed to a subset. */
const NARROW_P = 0.35;
const SHAPES = ['from one', 'to one', 'from some', 'between'] as const;

/**
 * Narrows some link faults at random. Each fault has its own random stream, so removing one does not change the others.
 */
export function withLinkSubsets(plan: Plan, seed: string): Plan {
  const names = plan.members.map(({ name }) => name);
  if (names.length < 3) return plan;
  const faults = plan.faults.map((fault) => {
    if (linksOf(fault) !== 'all') return fault;
    const random = split(seed, 'links', fault.id);
    return random.next() < NARROW_P ? withLinks(fault, sampleLinks(names, random)) : fault;
  });
  return withFaults(plan, faults);
}

/** Samples links with at least one member on each side. Members are listed in plan order. */
function sampleLinks(names: readonly string[], random: Random): readonly LinkBlock[] {
  const shape = SHAPES[random.int(SHAPES.length)];
  const isOne = shape === 'from one' || shape === 'to one';
  const chosen = new Set(random.sample(names, isOne ? 1 : 1 + random.int(names.length - 1)));
  const selected = names.filter((name) => chosen.has(name));
  const others = names.filter((name) => !chosen.has(name));
  const [out, back] = bothDirections(selected, others);
  if (shape === 'to one') return [back];
  return shape === 'between' ? [out, back] : [out];
}

export function bothDirections(one: readonly string[], other: readonly string[]): [LinkBlock, LinkBlock] {
  const out = { from: one, to: other };
  return [out, { from: other, to: one }];
}
