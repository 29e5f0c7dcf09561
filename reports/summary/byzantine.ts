/** Says who reached which copy of a real system's Byzantine members, and what each process acknowledged. */
import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import { copiedMembers, withoutCopied } from '../../domain/model/plans/copied-members.ts';
import type { ByzantineOutcome } from '../../domain/model/verdict.ts';
import { copyNameOf, isCopyFault, runsCopies } from '../../nemesis/copies.ts';
import { isPartitionFault } from '../../nemesis/registry.ts';
import { formatNumber, names, plural, seconds } from '../../util/format.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { TableRow } from '../table.ts';
import type { ByzantineSummary } from './model.ts';

const MAX_NAMES = 4;
const LEGEND = 'Counts are writes and broadcasts. Lost: acknowledged, but a correct member lacks it at the end.';

export function byzantineSummary(plan: PlanWithoutOps, { tolerated, processes }: ByzantineOutcome): ByzantineSummary {
  const correct = withoutCopied(
    plan,
    plan.members.map(({ name }) => name),
  );
  const hasLoad = processes.some(({ sent }) => sent > 0);
  const rowOf = (title: string, peers: string, group: readonly string[]): TableRow => {
    const own = processes.filter(({ name }) => group.includes(name));
    const counts = (['sent', 'acknowledged', 'lost'] as const).map((key) =>
      own[0]?.[key] === undefined ? '-' : formatNumber(own.reduce((sum, one) => sum + (one[key] ?? 0), 0)),
    );
    return { title, cells: [peers, ...counts] };
  };
  const rows = [...peersByProcess(plan, correct)].map(([name, peers]) =>
    rowOf(name, peers.size > 1 ? 'varies by fault' : [...peers].join(), [name]),
  );
  const exits = processes.flatMap(({ name, exit }) =>
    exit ? `${name} exited at ${seconds(exit.atMs * NS_PER_MS)}, which a Byzantine member may: ${exit.reason}` : [],
  );
  return {
    rule: ruleOf(plan, tolerated),
    table: {
      title: 'process',
      columns: [{ text: 'reachable by' }, ...(hasLoad ? ['sent', 'acknowledged', 'lost'] : [])],
      rows: [...rows, ...(hasLoad ? [rowOf('correct members', '', correct)] : [])],
    },
    remarks: [...(hasLoad ? [LEGEND] : []), ...exits, ...lateStarts(plan, processes)],
  };
}

/** Returns the correct members that each Byzantine process was connected to, in each of its faults. */
function peersByProcess({ faults }: PlanWithoutOps, correct: readonly string[]): Map<string, Set<string>> {
  const found = new Map<string, Set<string>>();
  const add = (process: string, peers: readonly string[]): void => {
    found.getOrInsertComputed(process, () => new Set()).add(peers.length === 0 ? 'none' : names(peers, MAX_NAMES));
  };
  for (const fault of faults.filter(isCopyFault)) {
    const diverted = fault.type === 'twin' ? fault.peers : undefined;
    for (const target of fault.targets) {
      add(
        target,
        correct.filter((name) => !diverted?.includes(name)),
      );
      if (fault.type !== 'stale') add(copyNameOf(fault, target), diverted ?? correct);
    }
  }
  return found;
}

/** Names the copies that took more than half of their fault, or of a partition during it, to respond. */
function lateStarts({ faults, steps }: PlanWithoutOps, processes: ByzantineOutcome['processes']): string[] {
  const fault = faults.find(runsCopies);
  if (fault === undefined) return [];
  const windows = [...faults.filter(isPartitionFault).filter(({ untilMs }) => untilMs > fault.atMs), fault];
  return processes.flatMap(({ name, upAtMs, exit }) => {
    if (!fault.targets.some((target) => copyNameOf(fault, target) === name)) return [];
    if (upAtMs === undefined) return exit === undefined ? `${name} never responded; see members/${name}.log.` : [];
    const missed = windows.find(({ atMs, untilMs }) => upAtMs > (Math.max(atMs, fault.atMs) + untilMs) / 2);
    if (missed === undefined) return [];
    return `${name} first responded at ${seconds(upAtMs * NS_PER_MS)}, and so missed most of ${missed.id}; try a longer ${steps ? 'fault' : '--time'}.`;
  });
}

function ruleOf(plan: PlanWithoutOps, tolerated: number): string {
  const claim =
    tolerated === 0
      ? 'The system does not claim to tolerate Byzantine members'
      : `The system claims to tolerate ${plural(tolerated, 'Byzantine member')} among ${plan.members.length}`;
  return copiedMembers(plan).size <= tolerated
    ? `${claim}, so all its claims must hold for the correct members throughout.`
    : `${claim}. The correct members must still survive, converge and serve again after the heal. With --strict, lost data fails the run too.`;
}
