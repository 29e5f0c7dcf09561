/** Which version each process of a member ran during an upgrade. */

import { targetsOf } from '../../../nemesis/contract/fault.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { MemberLine } from '../../model/history.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { firstVersionOf, versionSetBy } from '../../model/plans/upgrade.ts';
import { parseExitReason } from '../../model/recorded/exit-reason.ts';

/** Times are in ns. */
export interface VersionedProcess {
  readonly version: Version;
  readonly from: number;
  /** Infinity until it exits. */
  until: number;
  /** It crashed before it was up, so both times are that of its exit. */
  readonly isFailedStart: boolean;
}

export interface Versions {
  /** By member, in time order. */
  readonly processes: ReadonlyMap<string, readonly VersionedProcess[]>;
  /** The version that the member's latest upgrade or rollback gave it. Undefined before the first. */
  assignedAt(member: string, time: number): Version | undefined;
}

export class VersionLog implements Versions {
  readonly processes = new Map<string, VersionedProcess[]>();
  readonly #plan: PlanWithoutOps;

  /** Needs the plan as it was executed, which has the times and targets of the faults of steps. */
  constructor(plan: PlanWithoutOps) {
    this.#plan = plan;
  }

  member({ member, event, time, version, reason }: MemberLine): void {
    if (event === 'up')
      this.processes
        .getOrInsertComputed(member, () => [])
        .push({ version: version ?? 'old', from: time, until: Infinity, isFailedStart: false });
    if (event !== 'crash' && event !== 'stop') return;
    const last = this.processes.get(member)?.at(-1);
    if (last?.until === Infinity) last.until = time;
    else if (parseExitReason(reason).isUnexpected) {
      const assigned = this.assignedAt(member, time) ?? firstVersionOf(this.#plan, member);
      this.processes
        .getOrInsertComputed(member, () => [])
        .push({ version: assigned, from: time, until: time, isFailedStart: true });
    }
  }

  assignedAt(member: string, time: number): Version | undefined {
    return this.#plan.faults
      .filter((fault) => fault.atMs * NS_PER_MS <= time && targetsOf(fault).includes(member))
      .sort((a, b) => a.atMs - b.atMs)
      .flatMap((fault) => versionSetBy(fault) ?? [])
      .at(-1);
  }
}
