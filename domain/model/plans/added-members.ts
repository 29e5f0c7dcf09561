/** The members that faults add to a running cluster, and whose places they take. */
import type { AddedMember } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { addedBy, isPermanent, processOf } from '../../../nemesis/registry.ts';
import type { Plan } from '../plan.ts';

type Roster = Pick<Plan, 'members' | 'faults'>;

/** Returns how many members the cluster starts with. */
export const initialSize = ({ members, faults }: Roster): number => members.length - addedBy(faults).size;

export function initialNames({ members, faults }: Roster): string[] {
  const added = addedBy(faults);
  return members.flatMap(({ name }) => (added.has(name) ? [] : name));
}

/** An added member replaces another if the removal of that one waits for it, as in a rollout with new names. */
export function addedMembers({ members, faults, skipped = [] }: Roster & Pick<Plan, 'skipped'>): AddedMember[] {
  const all = [...faults, ...skipped];
  const placeOf = (name: string): number => members.findIndex((member) => member.name === name);
  const added: AddedMember[] = [];
  for (const fault of all.filter((candidate) => processOf(candidate)?.action === 'add')) {
    const names = targetsOf(fault);
    const removed = all.filter((next) => next.after === fault.id && isPermanent(next)).flatMap(targetsOf);
    const isReplacement = removed.length === names.length && !removed.some((name) => names.includes(name));
    for (const [index, name] of names.entries()) {
      const before = isReplacement ? removed[index] : undefined;
      const inherited = added.find((earlier) => earlier.name === before)?.replaces?.place;
      const replaces = before === undefined ? undefined : { name: before, place: inherited ?? placeOf(before) };
      added.push({ name, place: placeOf(name), replaces });
    }
  }
  return added;
}
