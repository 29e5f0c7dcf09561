/** Shrink candidates for one fault: shorter, weaker, or on fewer links or members. Best candidates first. */

import { type LinkBlock, linksOf, targetsOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { kindOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { bothDirections } from '../generate/link-subsets.ts';
import { hasLink, unchained } from './smaller-plan.ts';

/** Shortening a fault below this does not make the plan any clearer. */
const MIN_DURATION_MS = 100;
/** Units to round a fault's start and end to, coarsest first. */
const ROUNDING_UNITS_MS = [1000, 500, 100] as const;
/** Higher probabilities to try, because small ones need many operations. */
const HIGH_PROBABILITIES = [0.5, 0.9] as const;

/**
 * Returns strictly simpler variants of the fault, so shrinking terminates. `members` lists all members of the plan, to
 * expand a fault on all links.
 */
export function simplerFaults(fault: PlannedFault, members: readonly string[]): readonly PlannedFault[] {
  return [
    ...(fault.after === undefined ? [] : [unchained(fault)]),
    ...shorter(fault),
    ...fewerTargets(fault),
    ...fewerLinks(fault, members),
    ...((kindOf(fault).weaker?.(fault) ?? []) as readonly PlannedFault[]),
    ...rounder(fault),
  ];
}

function shorter(fault: PlannedFault): PlannedFault[] {
  const { atMs, untilMs } = fault;
  const lengthMs = untilMs - atMs;
  const candidates: PlannedFault[] = [];
  for (const divisor of [2, 4, 8]) {
    const trimMs = Math.floor(lengthMs / divisor);
    if (trimMs < MIN_DURATION_MS || lengthMs - trimMs < MIN_DURATION_MS) continue;
    candidates.push({ ...fault, untilMs: untilMs - trimMs }, { ...fault, atMs: atMs + trimMs });
  }
  return candidates;
}

/** Returns variants of the fault with rounder start and end times, inside its window. */
function rounder(fault: PlannedFault): PlannedFault[] {
  const candidates: PlannedFault[] = [];
  for (const unitMs of ROUNDING_UNITS_MS) {
    const atMs = Math.ceil(fault.atMs / unitMs) * unitMs;
    const untilMs = Math.floor(fault.untilMs / unitMs) * unitMs;
    for (const window of [
      { atMs, untilMs },
      { atMs, untilMs: fault.untilMs },
      { atMs: fault.atMs, untilMs },
    ]) {
      const isSame = window.atMs === fault.atMs && window.untilMs === fault.untilMs;
      if (!isSame && window.untilMs - window.atMs >= MIN_DURATION_MS) candidates.push({ ...fault, ...window });
    }
  }
  return candidates;
}

function fewerTargets(fault: PlannedFault): PlannedFault[] {
  const targets = targetsOf(fault);
  if (targets.length < 2) return [];
  const singles = targets.map((name) => ({ ...fault, targets: [name] }));
  return [...singles, ...targets.map((name) => ({ ...fault, targets: targets.filter((other) => other !== name) }))];
}

function fewerLinks(fault: PlannedFault, members: readonly string[]): PlannedFault[] {
  const links = linksOf(fault);
  if (links === undefined) return [];
  if (links === 'all') return perMemberLinks(members).map((block) => withLinks(fault, [block]));
  const candidates: PlannedFault[] = [];
  if (links.length > 1) candidates.push(...links.map((_, at) => withLinks(fault, links.toSpliced(at, 1))));
  links.forEach((block, at) => {
    for (const side of ['from', 'to'] as const) {
      if (block[side].length < 2) continue;
      for (const name of block[side]) {
        const less = { ...block, [side]: block[side].filter((other) => other !== name) };
        if (hasLink(less)) candidates.push(withLinks(fault, links.with(at, less)));
      }
    }
  });
  return candidates;
}

/** Returns, for each member, all links from it and all links to it. */
function perMemberLinks(members: readonly string[]): LinkBlock[] {
  return members.flatMap((name) => {
    const others = members.filter((other) => other !== name);
    return bothDirections([name], others);
  });
}

/** Returns variants with higher probabilities, which need fewer operations; none if the probability is already high. */
export function likelierFaults(fault: PlannedFault): readonly PlannedFault[] {
  if (!('probability' in fault)) return [];
  const { probability } = fault;
  return HIGH_PROBABILITIES.filter((more) => more > probability).map((more) => ({ ...fault, probability: more }));
}
