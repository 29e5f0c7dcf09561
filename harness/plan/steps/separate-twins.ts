/** Fits the partitions of steps to the twins and clones that run meanwhile, as for flags. */

import { type InjectStep, type PlannedStep, stepsByFault } from '../../../domain/model/plans/steps.ts';
import type { Random } from '../../../impl/protocol.ts';
import { overlap } from '../../../nemesis/contract/fault.ts';
import { runsCopies } from '../../../nemesis/copies.ts';
import { blockedLinksOf, PARTITION_SHAPES, type PartitionFault } from '../../../nemesis/partition.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { separateCopies } from '../separate-copies.ts';
import { atStep } from './requested-steps.ts';
import { fixedMembers } from './step-faults.ts';

interface Planned {
  readonly steps: PlannedStep[];
  readonly faults: PlannedFault[];
}

/** The copies' side must be known before the run, so such a partition keeps its planned links. */
export function separateTwins({ steps, faults }: Planned, members: readonly string[], random: Random): Planned {
  const copies = faults.filter(runsCopies);
  if (copies.length === 0) return { steps, faults };
  const stepOf = stepsByFault(steps);
  const changed = new Map<string, PlannedFault>();
  for (const copy of copies) {
    let first: PartitionFault | undefined;
    for (const planned of faults.filter((fault) => fault.type === 'partition' && overlap(fault, copy))) {
      const step = stepOf.get(planned.id) as InjectStep;
      const partition = atStep(step, () => fixed(planned as PartitionFault, step, members, random));
      if (partition === undefined) continue;
      const earlier = (changed.get(partition.id) ?? first) as PartitionFault | undefined;
      if (first !== undefined) {
        if (partition.shape === 'chosen') continue;
        if (partition.shape !== first.shape)
          atStep(step, () => refuse('the copies have one side while they run', step));
        changed.set(partition.id, { ...partition, cuts: first.cuts });
        continue;
      }
      // A partition that outlasts one copy keeps its links for the next.
      const kept = earlier === undefined ? partition : { ...earlier, shape: 'chosen' };
      const [separated, sided] = separateCopies([kept, copy], members, random) as [PartitionFault, PlannedFault];
      first = earlier ?? separated;
      changed.set(first.id, first).set(copy.id, sided);
    }
  }
  const withPlannedLinks = (step: PlannedStep): PlannedStep => {
    if (step.type === 'together') return { ...step, branches: step.branches.map((own) => own.map(withPlannedLinks)) };
    const isFitted = step.type === 'inject' && step.faults.some((id) => changed.get(id)?.type === 'partition');
    return isFitted ? { ...step, select: undefined } : step;
  };
  return { steps: steps.map(withPlannedLinks), faults: faults.map((fault) => changed.get(fault.id) ?? fault) };
}

/** Returns the partition with the links that it will have. As for flags, one of a role or of all members stays as it is. */
function fixed(partition: PartitionFault, step: InjectStep, members: readonly string[], random: Random) {
  const { select = { shape: 'all' } } = step;
  if ('members' in select) {
    const ends = [select.members, ...(select.peers ? [select.peers] : [])];
    if (ends.every(fixedMembers)) return partition;
    if (ends.some(({ role }) => role !== undefined)) return undefined;
  }
  const isOne = JSON.stringify(select) === JSON.stringify({ members: { howMany: 'one' } });
  const shape = PARTITION_SHAPES.find((known) => known === ('shape' in select ? select.shape : isOne && 'one'));
  if (shape === undefined) return refuse('the side of the copies must be known before the run', step);
  return shape === 'all' ? undefined : { ...partition, shape, cuts: blockedLinksOf(shape, members, random) };
}

function refuse(why: string, { text }: InjectStep): never {
  const hint = 'beside one twin or clone, use one shape such as halves, or name the members';
  throw new UserError(`this partition cannot separate the copies: ${why}`, text, hint);
}
