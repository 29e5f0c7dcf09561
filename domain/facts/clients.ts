/**
 * Client-visible availability: operations sent to running members, and how many failed or timed out. No-ops and
 * operations sent to a crashed or paused member are counted separately. Membership reads are excluded: a member serves
 * them from local state even while it is unavailable.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';
import { byzantineOn, isGraceful, isPartitionFault, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { faultName, names, plural } from '../../util/format.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { MEMBER_DOWN } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { servingMembers } from '../model/plans/groups.ts';
import { describeRoleTargets } from '../model/plans/role-targets.ts';
import { formatClientError } from '../model/recorded/client-error.ts';
import type { ClientSummary, Failures, FaultImpact, OperationImpact, Outage } from '../model/verdict.ts';
import { isKeyValueWorkload, isMutation, operationLabel } from '../model/workload.ts';
import type { CheckContext } from './checker.ts';
import { DELIVERIES, deliveryGaps } from './delivery-outages.ts';
import { OK, OPEN, type Operations } from './operations.ts';
import { type Evidence, outagesOf } from './outage-paths.ts';
import { OutageTally } from './outages.ts';
import type { FaultWindow } from './timeline/fault-windows.ts';
import type { Timeline } from './timeline.ts';

/** The operation (`f`) that reads a member's membership view. */
export const VIEW_OPERATION = 'members';
/** Maximum number of distinct errors to list. */
const MAX_ERRORS = 10;

/**
 * `down`: sent to a crashed or paused member. `byzantine`: sent to a Byzantine member, whose response means nothing.
 */
export type ClientImpact = 'ok' | 'failed' | 'down' | 'no-op' | 'byzantine';

/** Yields each completed operation with its client impact, in order of planned time. */
export function* clientImpact(
  operations: Operations,
  timeline: Timeline,
  byzantine: ReadonlySet<string> = new Set(),
): Generator<{ readonly op: number; readonly impact: ClientImpact }> {
  const order: number[] = [];
  for (let op = 0; op < operations.size; op++) {
    const { f } = operations.kinds[operations.kind.get(op)] ?? {};
    if (f !== undefined && f !== VIEW_OPERATION && operations.outcome.get(op) !== OPEN) order.push(op);
  }
  order.sort((a, b) => operations.plannedAt.get(a) - operations.plannedAt.get(b) || a - b);
  for (const op of order) yield { op, impact: impactOf(operations, timeline, byzantine, op) };
}

/** Returns the client impact of one completed operation. */
export function impactOf(
  operations: Operations,
  timeline: Timeline,
  byzantine: ReadonlySet<string>,
  op: number,
): ClientImpact {
  if (byzantine.has(operations.memberOf(op))) return 'byzantine';
  const isOk = operations.outcome.get(op) === OK;
  // The controller learns slightly late that a member is up, and until then does not send to it.
  const neverSent = !isOk && operations.errorOf(op) === MEMBER_DOWN;
  const request = [operations.memberOf(op), operations.invokedAt.get(op), operations.endedAt.get(op)] as const;
  const hasResponse = isOk || operations.wasNoOp(op);
  if (neverSent || (hasResponse ? wasPaused(timeline, ...request) : !timeline.ranThroughout(...request))) return 'down';
  return isOk ? 'ok' : hasResponse ? 'no-op' : 'failed';
}

/** Checks for pauses only: a member that responded was up, however soon afterwards it crashed. */
function wasPaused({ actualUptimes }: Timeline, member: string, from: number, until: number): boolean {
  const uptime = actualUptimes.get(member)?.findLast((each) => each.from <= from);
  return uptime?.pauses.some((pause) => pause.from <= until && pause.until >= from) === true;
}

export function clientsOf(context: CheckContext): ClientSummary | undefined {
  const { facts, timeline, plan, channels } = context;
  const { operations } = facts;
  // A real system runs only one protocol.
  const keyNoun = channels.find(({ words }) => words?.data !== undefined)?.words?.data?.item;
  const types = new Map<string, RequestType>();
  const typeOf = (workload: string, f: string): RequestType => {
    const what = operationLabel(workload, f, keyNoun);
    return types.getOrInsertComputed(what, () => ({ what, workload, isRead: !isMutation(f), evidence: new Map() }));
  };
  const evidenceOf = ({ evidence, workload }: RequestType, channel: string): Evidence =>
    evidence.getOrInsertComputed(channel, () => ({ channel, workload, ops: [], probes: [] }));
  const typesByKind: RequestType[] = [];
  const all = new FailureTally();
  const byCause = new Map<FaultGroup, FailureTally>();
  const causeOf = faultAttributor(timeline, plan);
  let down = 0;
  let noOps = 0;
  let onByzantine = 0;
  const byzantine = new Set(channels.flatMap(({ name }) => [...byzantineOn(plan.faults, name)]));
  for (const { op, impact } of clientImpact(operations, timeline, byzantine)) {
    if (impact === 'byzantine') onByzantine++;
    else if (impact === 'no-op') noOps++;
    else if (impact === 'down') down++;
    else {
      const kind = operations.kind.get(op);
      const { workload = '?', f = '?' } = operations.kinds[kind] ?? {};
      typesByKind[kind] ??= typeOf(workload, f);
      const type = typesByKind[kind];
      evidenceOf(type, channels[operations.channel.get(op)]?.name ?? '').ops.push(op);
      all.add(operations, op, type);
      const cause = causeOf(operations.invokedAt.get(op), operations.memberOf(op));
      if (cause !== undefined) byCause.getOrInsertComputed(cause, () => new FailureTally()).add(operations, op, type);
    }
  }
  if (all.operations + down + noOps + onByzantine === 0) return undefined;
  const probes = facts.probes.filter(({ member }) => !byzantine.has(member));
  for (const line of probes) evidenceOf(typeOf('register', line.f), line.channel).probes.push(line);
  // A fault still targets its member at `until`.
  const boundaries = timeline.faults.flatMap(({ from, until }) => [from, until + 1]).sort((a, b) => a - b);
  const attribution = { boundaries, causeOf };
  const outages = new Map(
    [...types.values()].map((one) => [one, outagesOf(context, one.evidence.values(), attribution)]),
  );
  for (const [gap, origin, workload] of channels.flatMap((channel) => [...deliveryGaps(context, channel)])) {
    const create = (): RequestType => ({ what: DELIVERIES, workload, isRead: false, evidence: new Map() });
    const type = types.getOrInsertComputed(`${DELIVERIES} ${workload}`, create);
    outages.getOrInsertComputed(type, () => new OutageTally(attribution, timeline.stalls)).add(gap, origin);
  }
  // Probes also see a fault during which no operation was sent.
  for (const [{ evidence }, { causes }] of outages) {
    if ([...evidence.values()].every((each) => each.probes.length === 0)) continue;
    for (const cause of causes) byCause.getOrInsertComputed(cause, () => new FailureTally());
  }
  const planned = new Map(plan.faults.map((fault) => [fault.id, fault]));
  const faults = [...byCause].flatMap(([cause, tally]): FaultImpact[] => {
    const [{ id, kind, from }, ...others] = cause;
    const event = cause.flatMap((window) => planned.get(window.id) ?? []).map(describeFaultStart);
    if (event.length === 0) return [];
    const simultaneous = others.length === 0 ? {} : { together: others.map((other) => other.kind) };
    const failures = tally.end(outages, cause);
    return [{ fault: id, kind, ...simultaneous, event: event.join(' and '), atMs: from / NS_PER_MS, ...failures }];
  });
  const byzantineCount = onByzantine === 0 ? {} : { onByzantineMembers: onByzantine };
  const coverage = {
    members: Math.min(plan.probes?.members ?? 0, servingMembers(plan).length),
    of: servingMembers(plan).length,
    addsTraffic: plan.probes?.channels.some(({ addsTraffic }) => addsTraffic) === true,
  };
  const probed = probes.length === 0 ? {} : { probes: coverage };
  return {
    ...all.end(outages),
    onDownMembers: down,
    withoutEffect: noOps,
    membershipReads: countMembershipReads(operations),
    ...byzantineCount,
    faults,
    ...probed,
  };
}

function countMembershipReads({ size, kinds, kind, outcome }: Operations): number {
  let count = 0;
  for (let op = 0; op < size; op++) if (kinds[kind.get(op)]?.f === VIEW_OPERATION && outcome.get(op) !== OPEN) count++;
  return count;
}

/** Operations with the same description, such as `key writes`. */
interface RequestType {
  readonly what: string;
  readonly workload: string;
  readonly isRead: boolean;
  /** By protocol. */
  readonly evidence: Map<string, Evidence>;
}

type Outages = ReadonlyMap<RequestType, OutageTally<FaultGroup>>;

/** Faults that began at the same moment, so that client impact cannot be attributed to just one of them. */
type FaultGroup = readonly [FaultWindow, ...FaultWindow[]];

/**
 * Returns a function that attributes a failure to a fault: one that targets the member at that time; else the latest
 * crash, pause or partition, whose impact often outlasts it; else the latest other fault.
 */
function faultAttributor({ faults }: Timeline, plan: PlanWithoutOps) {
  const isDisruptive = (fault: PlannedFault): boolean => processOf(fault) !== undefined || isPartitionFault(fault);
  const disruptiveIds = new Set(plan.faults.filter(isDisruptive).map(({ id }) => id));
  const sorted = [...faults].sort((a, b) => a.from - b.from);
  const disruptive = groupByStart(sorted.filter(({ id }) => disruptiveIds.has(id)));
  const all = groupByStart(sorted);
  const targetsByFault = new Map(
    plan.faults.map((fault) => [fault.id, new Set(linksOf(fault) === undefined ? targetsOf(fault) : [])]),
  );
  const isTargeting = (cause: FaultGroup, time: number, member: string): boolean =>
    cause.some(({ id, from, until }) => from <= time && time <= until && targetsByFault.get(id)?.has(member) === true);
  const [lastDisruptive, lastOfAll] = [finderOfActive(disruptive), finderOfActive(all)];
  return (time: number, member: string): FaultGroup | undefined =>
    // A disruptive fault has a group in both lists, and all that counts for it must go to the same one.
    lastDisruptive(time, (cause) => isTargeting(cause, time, member)) ??
    lastOfAll(time, (cause) => isTargeting(cause, time, member)) ??
    disruptive[countBegun(disruptive, time) - 1] ??
    all[countBegun(all, time) - 1];
}

const countBegun = (groups: readonly FaultGroup[], time: number): number =>
  countBefore(groups.length, (index) => (groups[index]?.[0].from ?? 0) <= time);

/** Returns a `findLast` that visits only the groups that may be active at a time. */
function finderOfActive(groups: readonly FaultGroup[]) {
  const latestEnds: number[] = [];
  for (const group of groups) latestEnds.push(Math.max(latestEnds.at(-1) ?? 0, ...group.map(({ until }) => until)));
  return (time: number, matches: (group: FaultGroup) => boolean): FaultGroup | undefined => {
    const ended = countBefore(groups.length, (index) => (latestEnds[index] ?? 0) < time);
    return groups.slice(ended, countBegun(groups, time)).findLast(matches);
  };
}

/** Groups faults, which must be sorted by start time, by that time. */
function groupByStart(sorted: readonly FaultWindow[]): FaultGroup[] {
  const groups: [FaultWindow, ...FaultWindow[]][] = [];
  for (const window of sorted) {
    const last = groups.at(-1);
    if (last?.[0].from === window.from) last.push(window);
    else groups.push([window]);
  }
  return groups;
}

function describeFaultStart(fault: PlannedFault): string {
  const action = processOf(fault)?.action;
  if (action === undefined) return `${faultName(fault.type, fault.id)} began`;
  const targets = targetsOf(fault);
  const was = targets.length === 1 ? 'was' : 'were';
  const verb = {
    kill: `${was} ${isGraceful(fault) ? 'stopped' : 'killed'}`,
    pause: `${was} paused`,
    leave: 'left',
    add: `${was} added`,
  }[action];
  return `${describeRoleTargets(fault) ?? (targets.length > 3 ? plural(targets.length, 'member') : names(targets))} ${verb}`;
}

class FailureTally {
  operations = 0;
  #failed = 0;
  #from = Number.POSITIVE_INFINITY;
  #until = 0;
  #sentUntil = 0;
  readonly #errors = new Map<string, number>();
  readonly #byType = new Map<RequestType, { operations: number; failed: number }>();

  add(operations: Operations, op: number, type: RequestType): void {
    this.operations++;
    const counts = this.#byType.getOrInsertComputed(type, () => ({ operations: 0, failed: 0 }));
    counts.operations++;
    if (operations.outcome.get(op) === OK) return;
    const [from, until] = [operations.invokedAt.get(op), operations.endedAt.get(op)];
    counts.failed++;
    this.#failed++;
    this.#from = Math.min(this.#from, from);
    this.#until = Math.max(this.#until, until);
    this.#sentUntil = Math.max(this.#sentUntil, from);
    const error = formatClientError(operations.errorOf(op));
    this.#errors.set(error, (this.#errors.get(error) ?? 0) + 1);
  }

  /** `cause` is the fault that this tally is for, if any. */
  end(outages: Outages, cause?: FaultGroup): Failures {
    const errors = [...this.#errors].map(([text, count]) => ({ text, count })).sort((a, b) => b.count - a.count);
    const byType: OperationImpact[] = [];
    const keyOutages: { reads?: Outage; writes?: Outage } = {};
    for (const [type, tally] of outages) {
      const { what, workload, isRead } = type;
      const outage = tally.outage(cause);
      if (outage === undefined) continue;
      const counts = this.#byType.get(type) ?? { operations: 0, failed: 0 };
      byType.push({ what, workload, ...(isRead ? { isRead } : {}), ...counts, ...outage });
      if (isKeyValueWorkload(workload)) keyOutages[isRead ? 'reads' : 'writes'] = outage;
    }
    const failedPeriod = {
      fromMs: this.#from / NS_PER_MS,
      untilMs: this.#until / NS_PER_MS,
      sentUntilMs: this.#sentUntil / NS_PER_MS,
    };
    return {
      operations: this.operations,
      failed: this.#failed,
      ...(this.#failed === 0 ? {} : failedPeriod),
      errors: errors.slice(0, MAX_ERRORS),
      asked: byType.sort((a, b) => b.failed - a.failed || b.outageMs - a.outageMs),
      ...keyOutages,
    };
  }
}
