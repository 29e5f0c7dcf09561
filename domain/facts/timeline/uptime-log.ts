/** Builds members' uptime intervals from their events, and from the faults that kill or permanently isolate them. */

import type { MemberLine } from '../../model/history.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { nonCoreMembers } from '../../model/plans/liveness-core.ts';
import { parseExitReason } from '../../model/recorded/exit-reason.ts';
import type { FaultImpact } from './fault-windows.ts';
import type { UptimeInterval } from './uptimes.ts';

export class UptimeLog {
  readonly actualUptimes: Map<string, UptimeInterval[]>;
  /** Like `actualUptimes`, except that isolated members count as crashed. */
  readonly uptimes: Map<string, UptimeInterval[]>;
  readonly #marginNs: number;
  /**
   * Members outside the liveness core (the members that the plan heals) that have no direct link to it, but may still
   * reach it through each other.
   */
  readonly #isolated = new Set<string>();
  readonly #nonCoreCount: number;
  readonly #unreachable = new Set<string>();

  constructor(plan: PlanWithoutOps, marginNs: number) {
    this.#marginNs = marginNs;
    this.actualUptimes = new Map(plan.members.map((member) => [member.name, []]));
    this.uptimes = new Map(this.actualUptimes);
    // Members that the plan does not heal get separate lists, which share their intervals with the actual ones until
    // the member is isolated.
    const nonCore = nonCoreMembers(plan);
    this.#nonCoreCount = nonCore.length;
    for (const name of nonCore) this.uptimes.set(name, []);
  }

  member(line: MemberLine): void {
    let uptimes = this.actualUptimes.get(line.member);
    if (uptimes === undefined) {
      uptimes = [];
      this.actualUptimes.set(line.member, uptimes);
      this.uptimes.set(line.member, uptimes);
    }
    if (line.event === 'up') {
      const uptime: UptimeInterval = {
        life: line.life,
        boot: line.boot ?? 1,
        from: line.time,
        until: Number.POSITIVE_INFINITY,
        endedBy: 'running',
        leftAt: undefined,
        pauses: [],
        ...(line.isDeployed && { isDeployed: true }),
      };
      uptimes.push(uptime);
      const effective = this.uptimes.get(line.member);
      if (effective !== uptimes)
        effective?.push(this.#unreachable.has(line.member) ? endedAt(uptime, line.time) : uptime);
      return;
    }
    const uptime = uptimes.at(-1);
    const isDeliberate = parseExitReason(line.reason).cause === 'downed';
    if (uptime?.endedBy !== 'running') {
      if (uptime !== undefined && isDeliberate) uptime.declinedAt = line.time;
      return;
    }
    const pause = uptime.pauses.at(-1);
    if (line.event === 'leave' || line.event === 'terminate') uptime.leftAt ??= line.time;
    else if (line.event === 'unready') uptime.unreadySince = line.time;
    else if (line.event === 'ready') {
      if (uptime.isDeployed) uptime.readyAt ??= line.time;
      uptime.unreadySince = undefined;
    } else if (line.event === 'pause') {
      if (pause === undefined || pause.until !== Number.POSITIVE_INFINITY) {
        uptime.pauses.push({ from: line.time, until: Number.POSITIVE_INFINITY });
      }
    } else if (line.event === 'resume') {
      if (pause !== undefined) pause.until = Math.min(pause.until, line.time);
    } else {
      uptime.until = line.time;
      // A stop without a leave means that the run is over.
      uptime.endedBy = line.event === 'crash' ? 'crash' : uptime.leftAt === undefined ? 'end' : 'stop';
      if (isDeliberate) uptime.isDeliberate = true;
      if (pause !== undefined) pause.until = Math.min(pause.until, line.time);
    }
  }

  faultStarted(fault: FaultImpact, time: number): void {
    this.#markKilled(fault, time);
    this.#isolate(fault, time);
  }

  /** A failed host returns with the end of the last fault that keeps its member down. */
  faultEnded({ targets, action }: FaultImpact, time: number): void {
    if (targets === undefined || (action !== 'kill' && action !== 'leave')) return;
    for (const name of targets) {
      const uptime = this.actualUptimes.get(name)?.at(-1);
      if (uptime?.silentUntil !== undefined) uptime.silentUntil = time;
    }
  }

  /** Ends the intervals of the members that are still up at the end of the run. */
  end(time: number): void {
    for (const uptimes of this.actualUptimes.values()) {
      const last = uptimes.at(-1);
      if (last?.endedBy !== 'running') continue;
      last.until = time;
      last.endedBy = 'end';
    }
  }

  #markKilled({ targets, action, isSilent, isMaintenance }: FaultImpact, time: number): void {
    if (targets === undefined || action !== 'kill') return;
    for (const name of targets) {
      const uptime = this.actualUptimes.get(name)?.at(-1);
      if (uptime?.endedBy !== 'running') continue;
      if (uptime.killedAt === undefined && isMaintenance) uptime.isMaintenance = true;
      if (uptime.killedAt === undefined && isSilent) uptime.silentUntil = Infinity;
      uptime.killedAt ??= time;
    }
  }

  #isolate({ isolates: names, action }: FaultImpact, time: number): void {
    if (names.length === 0) return;
    for (const name of names) this.#isolated.add(name);
    // A paused member counts as crashed from now on. A killed one has its own crash line.
    if (action === 'pause') for (const name of names) this.#markUnreachable(name, time + this.#marginNs);
    if (this.#isolated.size < this.#nonCoreCount) return;
    // No member is left that could relay messages across the partition.
    for (const name of this.#isolated) this.#markUnreachable(name, time + this.#marginNs);
  }

  /** Treats the member as crashed from `time` on, because the members that will heal can no longer reach it. */
  #markUnreachable(member: string, time: number): void {
    if (this.#unreachable.has(member)) return;
    this.#unreachable.add(member);
    const uptimes = this.uptimes.get(member);
    const last = uptimes?.at(-1);
    if (uptimes !== undefined && last?.endedBy === 'running') uptimes[uptimes.length - 1] = endedAt(last, time);
  }
}

/** Returns a copy of the uptime interval as if the member had crashed at `time`. */
function endedAt(uptime: UptimeInterval, time: number): UptimeInterval {
  const pauses = uptime.pauses
    .filter(({ from }) => from < time)
    .map(({ from, until }) => ({ from, until: Math.min(until, time) }));
  return { ...uptime, until: time, endedBy: 'crash', pauses };
}
