/** Keeps faults away from members that a deployment has removed by then. */
import type { Random } from '../../impl/protocol.ts';
import { overlap, targetsOf } from '../../nemesis/contract/fault.ts';
import { addedBy, isPermanent, type PlannedFault } from '../../nemesis/registry.ts';
import { minorityOf } from '../../nemesis/targets.ts';

interface Choice {
  readonly initial: readonly string[];
  readonly areNamed: boolean;
  readonly isMinority: boolean;
  readonly random: Random;
}

/**
 * Replaces the removed victims of one nemesis with members of that time, unless the user named them. A role is looked
 * up among the added members too. The times of `steps` are nominal, so the initial members are the safer choice.
 */
export function withPresentVictims(
  faults: readonly PlannedFault[],
  steps: readonly PlannedFault[],
  { initial, areNamed, isMinority, random }: Choice,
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
    const concurrent = near.filter((other) => overlap(other, fault));
    const busy = new Set(concurrent.flatMap(targetsOf).filter(isPresent));
    const spare = [initial, added].flatMap((names) =>
      random.shuffle(names.filter((name) => isPresent(name) && !busy.has(name))),
    );
    // A minority of the initial members may be a majority of the remaining ones.
    const downAt = (ms: number) =>
      concurrent
        .filter(({ atMs, untilMs }) => atMs <= ms && ms < untilMs)
        .flatMap(targetsOf)
        .filter(isPresent);
    const down = Math.max(...concurrent.map(({ atMs }) => downAt(atMs).length));
    const room = isMinority ? Math.max(0, minorityOf(busy.size + spare.length) - down) : spare.length;
    const replaced = [...victims.filter(isPresent), ...spare.slice(0, room)].slice(0, victims.length);
    const targets = fault.role === undefined ? replaced : [...victims, ...added];
    if (targets.length === 0) continue;
    result[index] = { ...fault, targets };
  }
  return result;
}
