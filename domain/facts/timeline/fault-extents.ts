/** Narrows faults from what the plan allows to the members and times that the history shows. */

import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import { isSelective, type LinkBlock } from '../../../nemesis/contract/fault.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { type FaultedConnection, wasAffected } from '../../model/recorded/connections.ts';

/** A fault had no effect outside [from, until], in ns. If it had none at all, `from` is the greater. */
export interface FaultExtent {
  readonly from: number;
  readonly until: number;
  /** The only pairs that were affected. Undefined if their connections may have carried the messages of others. */
  readonly links?: readonly LinkBlock[] | undefined;
}

export const UNKNOWN_EXTENT: FaultExtent = { from: -Infinity, until: Infinity };

export const isEmptyExtent = ({ from, until }: FaultExtent): boolean => from > until;

/** Returns empty extents for the faults of a transport, a port or a dependency that affected nothing, by their ids. */
export function idleExtents({ faults }: PlanWithoutOps, counts: EffectCounts): Map<string, FaultExtent> {
  const idle = faults.filter((fault) => (isSelective(fault) || fault.server !== undefined) && !counts[fault.id]?.[1]);
  return new Map(idle.map(({ id }) => [id, { from: Infinity, until: -Infinity }]));
}

/** Returns the extents that the recorded connections give TCP faults, by the fault's id. */
export function tcpExtents(
  { faults }: PlanWithoutOps,
  connections: readonly FaultedConnection[] = [],
): Map<string, FaultExtent> {
  const extentOf = (affected: readonly FaultedConnection[]): FaultExtent => ({
    from: Math.min(...affected.map(({ since = -Infinity }) => since)),
    until: Math.max(...affected.map(({ until = Infinity }) => until)),
    links: affected.every(({ isFullMesh }) => isFullMesh)
      ? affected.map(({ from, to }) => ({ from: [from, to], to: [from, to] }))
      : undefined,
  });
  const affected = connections.filter(wasAffected);
  return new Map(
    faults.filter(isTcpFault).map(({ id }) => [id, extentOf(affected.filter(({ fault }) => fault === id))]),
  );
}
