/** Steers the random targets of a fault away from members that another fault has taken down, on which it would have no effect. */
import type { Random } from '../../impl/protocol.ts';
import { endsProcesses, isPermanent, type PlannedFault } from '../../nemesis/registry.ts';
import { targetsOf } from '../model/fault.ts';
import type { PlannedWindow } from './fault-windows.ts';

/** Returns the members that these faults have down at the start of one of the windows. */
export function downAtStart(faults: readonly PlannedFault[], windows: readonly PlannedWindow[]): Set<string> {
  const covers = (fault: PlannedFault): boolean =>
    windows.some(({ atMs }) => fault.atMs <= atMs && (atMs <= fault.untilMs || isPermanent(fault)));
  return new Set(
    faults.filter((fault) => endsProcesses(fault) && fault.role === undefined && covers(fault)).flatMap(targetsOf),
  );
}

/** Returns a stream whose samples have these members replaced by others, as far as there are any. Other samples stay as they are. */
export function avoiding(members: ReadonlySet<unknown>, random: Random): Random {
  return {
    next: () => random.next(),
    int: (bound) => random.int(bound),
    shuffle: (items) => random.shuffle(items),
    sample(items, count) {
      const chosen = new Set(random.sample(items, count));
      const spare = items.filter((item) => !chosen.has(item) && !members.has(item));
      const takeSpare = () => (spare.length === 0 ? undefined : spare.splice(random.int(spare.length), 1)[0]);
      return [...chosen].map((item) => (members.has(item) ? (takeSpare() ?? item) : item));
    },
  };
}
