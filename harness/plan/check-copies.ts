/** Validates twins, clones and stale restarts, and the faults that they are combined with. */

import type { Plan } from '../../domain/model/plan.ts';
import { overlap, targetsOf } from '../../nemesis/contract/fault.ts';
import type { FaultProblem } from '../../nemesis/contract/nemesis.ts';
import { type CopyFault, copyNameOf, isCopyFault, isStale, runsCopies } from '../../nemesis/copies.ts';
import { hitsColdStart } from '../../nemesis/discovery.ts';
import {
  addedBy,
  changesAddress,
  endsProcesses,
  fillsDisk,
  flagOf,
  isPermanent,
  losesState,
  type PlannedFault,
} from '../../nemesis/registry.ts';

type PlanPart = Pick<Plan, 'faults' | 'members' | 'channels'>;

/** Random targets of copies avoid those of such a fault. */
export const mayPreventCopy = (fault: PlannedFault): boolean =>
  fillsDisk(fault) || losesState(fault) || changesAddress(fault);

/** `source` is what the user wrote, and so whether another fault is named by its flag or by its ID. */
export function copyProblem(fault: PlannedFault, plan: PlanPart, source: 'flags' | 'file'): FaultProblem | undefined {
  if (!isCopyFault(fault)) return undefined;
  for (const other of plan.faults) {
    const conflict = other === fault ? undefined : conflictOf(fault, other, plan);
    if (conflict !== undefined)
      return { at: 'type', ...conflict, given: source === 'flags' ? flagOf(other) : other.id };
  }
  return fieldProblem(fault, plan);
}

function conflictOf(
  fault: CopyFault,
  other: PlannedFault,
  { channels }: PlanPart,
): Pick<FaultProblem, 'what' | 'hint'> | undefined {
  if (hitsColdStart(other))
    return { what: 'needs a cluster that has formed before the run', hint: 'add the option restarts to --discovery' };
  // A stale restart depends on its member from the time of the copy.
  const span = { atMs: fault.atMs - (isStale(fault) ? fault.ageMs : 0), untilMs: fault.untilMs };
  if (runsCopies(fault) && runsCopies(other) && overlap(fault, other))
    return { what: 'overlaps another twin or clone', hint: 'put all their targets into one fault' };
  const target = targetsOf(other).find((name) => fault.targets.includes(name));
  if (target === undefined) return undefined;
  const refuse = (why: string) => ({
    what: `cannot copy ${target}, ${why}`,
    hint: 'name different members for the two faults, or leave one out',
  });
  if (fillsDisk(other)) return refuse('whose disk another fault fills');
  if (isPermanent(other) && other.atMs < span.untilMs) return refuse('which another fault removes');
  if (addedBy([other]).size > 0 && other.untilMs > span.atMs) return refuse('which has not been added by then');
  // A chained fault may start later than planned.
  const isMeanwhile = overlap(span, other.after === undefined ? other : { ...other, untilMs: Infinity });
  if (isStale(fault) && isMeanwhile && losesState(other)) return refuse('whose state another fault deletes meanwhile');
  const movesAtReturn = endsProcesses(other) && channels.some(({ settings }) => settings.newAddressAtReturn === true);
  if (fault.type !== 'twin' || !(changesAddress(other) || movesAtReturn)) return undefined;
  return {
    what: `cannot share the address of ${target}, which another fault changes`,
    hint: `use a clone, as in --byzantine 1:clone${flagOf(other) === '--rollout' ? ', or --rollout same-address' : ''}`,
  };
}

function fieldProblem(fault: CopyFault, { members, channels, faults }: PlanPart): FaultProblem | undefined {
  const names = members.map(({ name }) => name);
  const { channel, targets } = fault;
  if (!channels.some(({ name }) => name === channel))
    return { at: 'channel', what: 'is not planned', given: channel, hint: `write ${channels[0]?.name}` };
  for (const at of ['after', 'extendMs'] as const)
    if (fault[at] !== undefined)
      return { at, what: `does not apply to ${fault.type}`, given: String(fault[at]), hint: 'remove it' };
  const faulty = new Set(faults.filter(isCopyFault).flatMap(targetsOf));
  if (names.every((name) => faulty.has(name)))
    return { at: 'targets', what: 'leaves no correct member', given: targets.join(', '), hint: 'name fewer' };
  if (isStale(fault)) return undefined;
  const wrong = fault.peers.find(
    (name, index) => !names.includes(name) || targets.includes(name) || fault.peers.indexOf(name) < index,
  );
  if (wrong !== undefined)
    return {
      at: 'peers',
      what: 'has an invalid name',
      given: wrong,
      hint: 'name members that are not targets, each once',
    };
  const taken = targets.map((target) => copyNameOf(fault, target)).find((name) => names.includes(name));
  if (taken === undefined) return undefined;
  return { at: 'targets', what: "needs a member's name for a copy", given: taken, hint: 'rename that member' };
}
