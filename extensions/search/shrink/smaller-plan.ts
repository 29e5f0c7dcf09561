/** Helpers that remove parts of a plan along with everything that refers to them, so that the plan stays valid. */

import type { Plan, QuiescenceOptions } from '../../../domain/model/plan.ts';
import { type LinkBlock, linksOf, targetsOf, withLinks } from '../../../nemesis/contract/fault.ts';
import { runsCopies } from '../../../nemesis/copies.ts';
import { addedBy, byzantineBehaviourOf, type PlannedFault } from '../../../nemesis/registry.ts';

/** The heal time of a shrunk plan is rounded up to a multiple of this. */
export const HEAL_STEP_MS = 500;

/**
 * Replaces the faults. A fault whose predecessor is gone waits for what that one waited for, if anything. A member that is
 * added starts with its fault, or else with the run.
 */
export function withFaults(plan: Plan, faults: readonly PlannedFault[]): Plan {
  const kept = new Set(faults.map(({ id }) => id));
  const predecessors = new Map(plan.faults.map(({ id, after }) => [id, after]));
  const relinked = faults.map((fault) => {
    let { after } = fault;
    while (after !== undefined && !kept.has(after)) after = predecessors.get(after);
    if (after === fault.after) return fault;
    return after === undefined ? unchained(fault) : { ...fault, after };
  });
  const [wasAdded, added] = [addedBy(plan.faults), addedBy(faults)];
  const members = plan.members.map((member) =>
    wasAdded.has(member.name) ? { ...member, startAtMs: added.get(member.name) ?? 0 } : member,
  );
  return { ...plan, members, faults: relinked };
}

export function unchained({ after: _, gate: __, minReadyMs: ___, ...fault }: PlannedFault): PlannedFault {
  return fault;
}

/** Keeps only these channels (protocol instances), with their workloads, operations and Byzantine faults. */
export function withChannels(plan: Plan, names: ReadonlySet<string>): Plan {
  return {
    ...plan,
    channels: plan.channels.filter((channel) => names.has(channel.name)),
    workloads: plan.workloads.filter((workload) => names.has(workload.channel)),
    operations: plan.operations.filter((operation) => names.has(operation.channel)),
    faults: plan.faults.filter(
      (fault) => names.has(byzantineBehaviourOf(fault)?.channel ?? '') || byzantineBehaviourOf(fault) === undefined,
    ),
  };
}

/**
 * Keeps only these members, and drops faults left without targets. `successor`, if given, takes over the removed
 * members' operations.
 */
export function withMembers(plan: Plan, names: ReadonlySet<string>, successor?: string): Plan {
  const restricted = withFaults(
    plan,
    plan.faults.flatMap((fault) => restrictFault(fault, names) ?? []),
  );
  return {
    ...restricted,
    members: restricted.members.filter((member) => names.has(member.name)),
    operations: plan.operations.flatMap((operation) => {
      if (names.has(operation.member)) return [operation];
      return successor === undefined ? [] : [{ ...operation, member: successor }];
    }),
    closing: restrictQuiescence(plan, names),
    ...restrictTopology(plan, names),
  };
}

/**
 * Restricts the overlay and the network to these members. A member left without neighbours makes the plan invalid.
 */
function restrictTopology({ overlay, network }: Plan, names: ReadonlySet<string>): Pick<Plan, 'network' | 'overlay'> {
  const { links, regions, uplinks, ...defaults } = network;
  const restrict = <Group extends { readonly members: readonly string[] }>(groups: readonly Group[] = []): Group[] =>
    groups
      .map((group) => ({ ...group, members: group.members.filter((name) => names.has(name)) }))
      .filter(({ members }) => members.length > 0);
  const [keptRegions, keptUplinks] = [restrict(regions), restrict(uplinks)];
  const blocks = (links ?? []).flatMap((link) => {
    const block = restrictBlock(link, names);
    return hasLink(block) ? [{ ...link, ...block }] : [];
  });
  const views = overlay
    ?.filter(({ member }) => names.has(member))
    .map(({ member, knows }) => ({ member, knows: knows.filter((name) => names.has(name)) }));
  return {
    network: {
      ...defaults,
      ...(blocks.length > 0 && { links: blocks }),
      ...(keptRegions.length > 0 && { regions: keptRegions }),
      ...(keptUplinks.length > 0 && { uplinks: keptUplinks }),
    },
    ...(views === undefined ? {} : { overlay: views }),
  };
}

function restrictBlock({ from, to }: LinkBlock, names: ReadonlySet<string>): LinkBlock {
  return { from: from.filter((name) => names.has(name)), to: to.filter((name) => names.has(name)) };
}

/**
 * Restricts the quiescence options (`closing`) to these members. Drops the liveness core (the healed subset) if it
 * would contain all of them.
 */
function restrictQuiescence({ members, closing }: Plan, names: ReadonlySet<string>): QuiescenceOptions {
  if (closing.core === undefined) return closing;
  const core = closing.core.filter((name) => names.has(name));
  const remaining = members.filter((member) => names.has(member.name)).length;
  return withCore(closing, core.length < remaining ? core : undefined);
}

/** Sets the liveness core, the members that are healed. With undefined, all are. */
export function withCore(options: QuiescenceOptions, core: readonly string[] | undefined): QuiescenceOptions {
  const { core: _, ...withoutCore } = options;
  return core === undefined ? withoutCore : { ...withoutCore, core };
}

/** Restricts a fault to these members. Undefined if it would affect none of them. */
function restrictFault(fault: PlannedFault, names: ReadonlySet<string>): PlannedFault | undefined {
  const links = linksOf(fault);
  if (links === undefined) {
    const targets = targetsOf(fault).filter((name) => names.has(name));
    if (targets.length === 0) return undefined;
    if (!runsCopies(fault)) return { ...fault, targets };
    const peers = fault.peers.filter((name) => names.has(name));
    return peers.length === 0 ? undefined : { ...fault, targets, peers };
  }
  if (links === 'all') return fault;
  const blocks = links.map((link) => restrictBlock(link, names)).filter(hasLink);
  return blocks.length === 0 ? undefined : withLinks(fault, blocks);
}

export function hasLink({ from, to }: LinkBlock): boolean {
  return from.some((name) => to.some((other) => other !== name));
}

/** Moves the heal to `healAtMs`: drops later operations and faults, and truncates faults that are still active. */
export function withHealAt(plan: Plan, healAtMs: number): Plan {
  const faults = plan.faults.flatMap((fault) =>
    fault.atMs >= healAtMs ? [] : [{ ...fault, untilMs: Math.min(fault.untilMs, healAtMs) }],
  );
  return {
    ...withFaults(plan, faults),
    operations: plan.operations.filter((operation) => operation.atMs < healAtMs),
    closing: { ...plan.closing, healAtMs },
  };
}
