/** Plans the faults of a request. */

import type { PlannedChannel, PlannedMember } from '../../domain/model/plan.ts';
import { nemesisFor } from '../../domain/model/support/subject-support.ts';
import type { AnyDeclaration, Random } from '../../impl/protocol.ts';
import { faultId, originField } from '../../nemesis/arguments.ts';
import type { FaultBase } from '../../nemesis/contract/fault.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import type { FaultWithoutId, NemesisContext } from '../../nemesis/contract/nemesis.ts';
import { checkFaultCount, checkFaultNameCount, faultNameCount } from '../../nemesis/contract/plan-size.ts';
import { refuseIfAny } from '../../nemesis/contract/refusal.ts';
import { isCopyFault, isStale } from '../../nemesis/copies.ts';
import { addedBy, endsProcesses, isPermanent, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { linksAt, resolveTargets, type TargetSpec } from '../../nemesis/targets.ts';
import { split } from '../../util/rng.ts';
import { mayPreventCopy } from './check-copies.ts';
import { faultWindows, type PlannedWindow } from './fault-windows.ts';
import { sharedContext, unplannable } from './nemesis-context.ts';
import { groupsAfter } from './plan-groups.ts';
import { regionsFor } from './plan-network.ts';
import type { PlanRequest, RequestedFault } from './plan-request.ts';
import { withPresentVictims } from './present-victims.ts';
import { separateCopies } from './separate-copies.ts';

export function planFaults(
  request: PlanRequest,
  protocols: readonly AnyDeclaration[],
  channels: readonly PlannedChannel[],
  members: readonly PlannedMember[],
): PlannedFault[] {
  const requested = request.faults.map((fault) => ({ ...fault, nemesis: nemesisFor(fault.nemesis, protocols) }));
  refuseIfAny(unplannable(requested, protocols));
  const shared = sharedContext(request, protocols, channels, members.length);
  const initial = members.map((member) => member.name);
  /** The initial members, and those that the nemeses planned so far add. */
  const everyone = [...initial];
  const steps: PlannedFault[] = [];
  let regions = regionsFor(request, initial, steps);
  const planIn = (
    { nemesis, argument, at }: RequestedFault,
    windows: readonly PlannedWindow[],
    starts?: readonly PlannedWindow[],
    down: ReadonlySet<string> = new Set(),
  ): PlannedFault[] => {
    const random = split(request.seed, 'nemesis', nemesis.type);
    const context: NemesisContext = {
      ...shared,
      // An added member that a partition left out would connect its sides.
      members:
        nemesis.family === 'partition' || nemesis.family === 'link' || nemesis.followsStarts === true
          ? [...everyone]
          : initial,
      regions,
      groups: groupsAfter(members, steps),
      takenNames: everyone,
      starts,
      timeMs: request.timeMs,
      random: down.size === 0 ? random : avoiding(down, random),
      windows,
    };
    const all = nemesis.plan(argument, context);
    const planned = at === undefined ? all : retarget(at, all, context, `--${nemesis.type}`);
    return planned.map((fault, index) =>
      withOwnGrace(
        { id: faultId(nemesis.type, index), ...fault, ...originField(nemesis.type, fault) } as PlannedFault,
        request,
      ),
    );
  };
  const windowsOf = ({ nemesis, argument }: RequestedFault) => {
    const windows = faultWindows(nemesis, request.timeMs, request.faultEveryMs, request.faultForMs);
    const periodMs = requested.length > 1 ? (nemesis.ownPeriodMs?.(argument) ?? 0) : 0;
    const fits = windows.some(({ atMs, untilMs }) => untilMs - atMs >= periodMs);
    return fits ? windows : faultWindows(nemesis, request.timeMs, undefined, undefined);
  };
  const deployments = requested
    .filter(({ nemesis }) => nemesis.deployment !== undefined)
    .flatMap((fault) => {
      const windows = windowsOf(fault);
      checkFaultCount(windows.length * (fault.nemesis.deployment?.steps(fault.argument, initial.length) ?? 1));
      const planned = planIn(fault, windows);
      everyone.push(...addedBy(planned).keys());
      steps.push(...planned);
      regions = regionsFor(request, initial, steps);
      return planned;
    });
  const scheduled = requested
    .filter(({ nemesis }) => nemesis.deployment === undefined && nemesis.followsStarts !== true)
    .map((fault) => {
      const windows = windowsOf(fault);
      return { fault, windows, first: planIn(fault, windows.slice(0, 1)) };
    });
  // All windows of a nemesis are alike, so the first predicts the plan's size before the others are built.
  checkFaultCount(scheduled.reduce((sum, { first, windows }) => sum + first.length * windows.length, 0));
  checkFaultNameCount(scheduled.reduce((sum, { first, windows }) => sum + faultNameCount(first) * windows.length, 0));
  const drafts = scheduled.map(({ fault, windows, first }) => ({
    fault,
    windows,
    draft: windows.length === 1 ? first : planIn(fault, windows),
  }));
  const all = [...drafts.flatMap(({ draft }) => draft), ...deployments];
  const drafted = request.targetsRunningMembers ? all : [];
  const others = drafts.flatMap(({ fault, windows, draft }) => {
    const down = downAtStart(draft.some((one) => endsProcesses(one) && !isStale(one)) ? [] : drafted, windows);
    if (draft.some(isCopyFault)) for (const name of all.filter(mayPreventCopy).flatMap(targetsOf)) down.add(name);
    const planned = down.size === 0 ? draft : planIn(fault, windows, undefined, down);
    if (planned.some((one) => processOf(one) === undefined || isCopyFault(one))) return planned;
    // Churn has no targets, and keeps a majority running.
    const { type = 'minority' } = fault.at ?? (fault.argument as Partial<TargetSpec> | undefined) ?? {};
    const random = split(request.seed, 'present', fault.nemesis.type);
    return withPresentVictims(planned, deployments, {
      initial,
      areNamed: type === 'names',
      isMinority: type === 'minority',
      random,
    });
  });
  const starts = [...others, ...deployments].filter(startsMembers);
  const following = requested
    .filter(({ nemesis }) => nemesis.followsStarts === true)
    .flatMap((fault) => planIn(fault, windowsOf(fault), starts));
  return separateCopies([...others, ...deployments, ...following], everyone, split(request.seed, 'copies'));
}

const startsMembers = (fault: PlannedFault): boolean =>
  (processOf(fault)?.action ?? 'pause') !== 'pause' && !isPermanent(fault);

/**
 * Retargets faults at `at`. Of faults with the same start time, such as clocks skewed ahead and behind, only the first
 * is kept.
 */
function retarget(
  at: TargetSpec,
  planned: readonly FaultWithoutId<FaultBase>[],
  context: NemesisContext,
  what: string,
) {
  const starts = new Set<number>();
  return planned
    .filter(({ atMs }) => !starts.has(atMs) && starts.add(atMs))
    .map(({ role: _, howMany: __, ...fault }) => {
      if ('links' in fault && at.type === 'all') return fault;
      return { ...fault, ...('links' in fault ? linksAt : resolveTargets)(at, context, what) };
    });
}

/** Without `--grace`, a restart of attached members has the longest of their own grace periods. */
function withOwnGrace(
  fault: PlannedFault,
  { graceMs, rollout }: Pick<PlanRequest, 'graceMs' | 'rollout'>,
): PlannedFault {
  if (fault.type !== 'restart' || graceMs !== undefined || rollout === undefined) return fault;
  return {
    ...fault,
    graceMs: Math.max(...fault.targets.map((name) => rollout.shorterGraceMs?.get(name) ?? fault.graceMs)),
  };
}

/**
 * Steers the random targets of a fault away from members that another fault has taken down, on which it would have no
 * effect. Returns the members that these faults have down at the start of one of the windows.
 */
function downAtStart(faults: readonly PlannedFault[], windows: readonly PlannedWindow[]): Set<string> {
  const covers = (fault: PlannedFault): boolean =>
    windows.some(({ atMs }) => fault.atMs <= atMs && (atMs <= fault.untilMs || isPermanent(fault)));
  return new Set(
    faults.filter((fault) => endsProcesses(fault) && fault.role === undefined && covers(fault)).flatMap(targetsOf),
  );
}

/**
 * Returns a stream whose samples have these members replaced by others, as far as there are any. Other samples stay as
 * they are.
 */
function avoiding(members: ReadonlySet<unknown>, random: Random): Random {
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
