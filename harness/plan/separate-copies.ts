/** Fits partitions and twins or clones to each other, so that a partition has the originals and the copies apart. */
import type { Random } from '../../impl/protocol.ts';
import { containsLink, type LinkBlock, overlap } from '../../nemesis/contract/fault.ts';
import { type RunningCopyFault, runsCopies } from '../../nemesis/copies.ts';
import { blockedLinksOf, PARTITION_SHAPES, type PartitionFault } from '../../nemesis/partition.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';

/** With few correct members, a shape may never leave one on each side. */
const MAX_DRAWS = 100;

/**
 * `members` are those that partitions divide. A partition stays as it is if it isolates every member, or if it targets
 * a role, whose holder is not known yet.
 */
export function separateCopies(
  faults: readonly PlannedFault[],
  members: readonly string[],
  random: Random,
): PlannedFault[] {
  const changed = new Map<string, PlannedFault>();
  const partitions = faults
    .filter((fault) => fault.type === 'partition')
    .filter(({ role, shape }) => role === undefined && shape !== 'all');
  for (const fault of faults.filter(runsCopies)) {
    const partition = partitions.find((one) => overlap(one, fault));
    if (partition === undefined) continue;
    const { cuts, peers } = sidesOf(partition, fault, members, random);
    if (peers.length > 0) changed.set(partition.id, { ...partition, cuts }).set(fault.id, { ...fault, peers });
  }
  return faults.map((fault) => changed.get(fault.id) ?? fault);
}

/**
 * All originals take the place of the first, and the correct members that it cannot reach are the copies' peers. A shape
 * is drawn again until the originals keep a correct member too.
 */
function sidesOf(partition: PartitionFault, { targets }: RunningCopyFault, members: readonly string[], random: Random) {
  const [first = ''] = targets;
  const correct = members.filter((name) => !targets.includes(name));
  const peersOf = (cuts: readonly LinkBlock[]): string[] =>
    correct.filter((name) => containsLink(cuts, first, name) || containsLink(cuts, name, first));
  const shape = PARTITION_SHAPES.find((known) => known === partition.shape);
  let { cuts } = partition;
  for (let draw = 0; shape !== undefined && draw < MAX_DRAWS; draw++) {
    const count = peersOf(cuts).length;
    if (count > 0 && count < Math.max(2, correct.length)) break;
    cuts = blockedLinksOf(shape, members, random);
  }
  const gather = (side: readonly string[]) =>
    members.filter((name) => side.includes(targets.includes(name) ? first : name));
  const gathered = cuts.map(({ from, to }) => ({ from: gather(from), to: gather(to) }));
  return { cuts: gathered.filter(({ from, to }) => from.length > 0 && to.length > 0), peers: peersOf(cuts) };
}
