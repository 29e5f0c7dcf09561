/** Keeps faults away from members that a deployment has removed by then. */
import type { Random } from '../../impl/protocol.ts';
import { addedBy, isPermanent, type PlannedFault } from '../../nemesis/registry.ts';
import { overlap, targetsOf } from '../model/fault.ts';

/**
 * Replaces the removed victims of one nemesis with members of that time, unless the user named them. A role is looked
 * up among the added members too. The times of `steps` are nominal, so the initial members are the safer choice.
 */
export function withPresentVictims(
  faults: readonly PlannedFault[],
  steps: readonly PlannedFault[],
  { initial, areNamed, random }: { initial: readonly string[]; areNamed: boolean; random: Random },
): readonly PlannedFault[] {
  const removedAtMs = new Map(
    steps.filter(isPermanent).flatMap((step) => targetsOf(step).map((name) => [name, step.atMs] as const)),
  );
  if (removedAtMs.size === 0) return faults;
  const addedAtMs = [...addedBy(steps)];
  const result = [...faults];
  for (const [index, fault] of faults.entries()) {
    const isPresent = (name: string): boolean => (removedAtMs.get(name) ?? Infinity) > fault.atMs;
    const victims = targetsOf(fault);
    if (victims.every(isPresent) || (areNamed && fault.role === undefined)) continue;
    const added = addedAtMs.flatMap(([name, atMs]) => (atMs < fault.atMs ? name : []));
    // The faults are in order of time, and no more of them overlap than there are members.
    const near = result.slice(Math.max(0, index - initial.length), index + initial.length);
    const busy = new Set(near.filter((other) => overlap(other, fault)).flatMap(targetsOf));
    const spare = [initial, added].flatMap((names) =>
      random.shuffle(names.filter((name) => isPresent(name) && !busy.has(name))),
    );
    const targets =
      fault.role === undefined
        ? victims.map((name) => (isPresent(name) ? name : (spare.shift() ?? name)))
        : [...victims, ...added];
    result[index] = { ...fault, targets };
  }
  return result;
}
