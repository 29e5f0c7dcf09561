/** When each fault was active, and what it does to members. */

import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { isDiscovery } from '../../../nemesis/discovery.ts';
import {
  byzantineBehaviourOf,
  drainMs,
  isMaintenance,
  kindOf,
  operatorStepOf,
  type PlannedFault,
  processEndOf,
  processOf,
} from '../../../nemesis/registry.ts';
import type { AppliedLine, EffectsLine, FaultLine, HostsLine } from '../../model/history.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { isolatedBy } from '../../model/plans/liveness-core.ts';
import { type FaultExtent, idleExtents, tcpExtents } from './fault-extents.ts';

/**
 * When a fault may have been active, in ns: from the request of its start until its end was confirmed. `until` is
 * Infinity until it ends.
 */
export interface FaultWindow {
  readonly id: string;
  readonly kind: string;
  readonly from: number;
  until: number;
  /** When its start was confirmed, if the history says so. Infinity if it never was. */
  appliedAt?: number;
}

/** What a planned fault does to members. */
export interface FaultImpact {
  /** Members that may be unresponsive during the fault. Undefined if there are none. */
  readonly targets: ReadonlySet<string> | undefined;
  /** How long the fault's effect may outlast it, in ns. */
  readonly aftermathNs: number;
  /** Members that the fault permanently isolates from the liveness core (the members that the plan heals). */
  readonly isolates: readonly string[];
  /** What the fault does to its targets' processes. */
  readonly action: 'kill' | 'pause' | 'leave' | 'add' | undefined;
  readonly isMaintenance: boolean;
  readonly isSilent: boolean;
}

export class FaultWindows {
  /** In the order of their starts. */
  readonly windows: FaultWindow[] = [];
  /** By the fault's id. */
  readonly impacts: ReadonlyMap<string, FaultImpact>;
  /** By the fault's id. Only TCP faults and those that were idle have one, and only at the end of the history. */
  extents: ReadonlyMap<string, FaultExtent> = new Map();
  readonly #plan: PlanWithoutOps;
  /** The latest window of each fault. */
  readonly #latest = new Map<string, FaultWindow>();

  constructor(plan: PlanWithoutOps) {
    this.#plan = plan;
    this.impacts = new Map(plan.faults.map((fault) => [fault.id, impactOf(plan, fault)]));
  }

  /** Opens a window. Returns false if the fault is already active. */
  start(line: FaultLine): boolean {
    if (this.#latest.get(line.fault)?.until === Number.POSITIVE_INFINITY) return false;
    const window = { id: line.fault, kind: line.kind, from: line.time, until: Number.POSITIVE_INFINITY };
    this.windows.push(window);
    this.#latest.set(line.fault, window);
    return true;
  }

  narrow(line: HostsLine | EffectsLine): void {
    const found =
      line.type === 'hosts' ? tcpExtents(this.#plan, line.connections) : idleExtents(this.#plan, line.counts);
    this.extents = new Map([...this.extents, ...found]);
  }

  end(line: FaultLine): void {
    const window = this.#latest.get(line.fault);
    if (window?.until === Number.POSITIVE_INFINITY) window.until = line.time;
  }

  applied({ fault, event, status, time }: AppliedLine): void {
    const window = this.#latest.get(fault);
    if (window === undefined) return;
    if (event === 'end') window.until = Math.max(window.until, time);
    else window.appliedAt = status === undefined ? time : Number.POSITIVE_INFINITY;
  }
}

function impactOf(plan: PlanWithoutOps, fault: PlannedFault): FaultImpact {
  return {
    targets: leavesResponsive(fault) ? undefined : new Set(targetsOf(fault)),
    aftermathNs: drainMs(fault) * 1e6,
    isolates: isolatedBy(plan, fault),
    action: processOf(fault)?.action,
    isMaintenance: isMaintenance(fault),
    isSilent: processEndOf(fault)?.isSilent === true,
  };
}

/** Returns the members that the fault may keep from running. */
export const delayedBy = (fault: PlannedFault): readonly string[] => (leavesResponsive(fault) ? [] : targetsOf(fault));

/** Members still respond under link, clock and discovery faults, Byzantine behaviour and operator actions. */
function leavesResponsive(fault: PlannedFault): boolean {
  return (
    linksOf(fault) !== undefined ||
    kindOf(fault).clock !== undefined ||
    isDiscovery(fault) ||
    kindOf(fault).effect(fault).isPassive === true ||
    operatorStepOf(fault) !== undefined ||
    byzantineBehaviourOf(fault) !== undefined
  );
}
