/** Members' uptime intervals, and queries on them: who was up or running when, and who crashed. */

/** One boot of a member, from `up` until it crashed or stopped, or until the history ended. Times are in ns. */
export interface UptimeInterval {
  readonly life: number;
  readonly boot: number;
  readonly from: number;
  /** Infinity while the member is up. */
  until: number;
  /** `stop`: stopped after a leave. `end`: lasted until the end of the run. */
  endedBy: 'running' | 'crash' | 'stop' | 'end';
  /** The system shut the member down on purpose. */
  isDeliberate?: true | undefined;
  /** When the member's next process exited on purpose, before it had responded. */
  declinedAt?: number | undefined;
  /** When the member was told to leave, or was sent SIGTERM, on which it may leave. */
  leftAt: number | undefined;
  /** A deployment started the process, which became ready at `readyAt`. */
  readonly isDeployed?: true | undefined;
  readyAt?: number | undefined;
  /** When the process lost its readiness, unless it has recovered. */
  unreadySince?: number | undefined;
  /** A planned restart ended it. */
  isMaintenance?: true | undefined;
  /** When the kill fault started. A container engine reports the crash itself only after its cleanup. */
  killedAt?: number | undefined;
  /** If a host failure ended it: the end of that fault, and Infinity until then. */
  silentUntil?: number | undefined;
  /** When the member's next process was launched, unless that exited before it responded. */
  relaunchedAt?: number | undefined;
  readonly pauses: { from: number; until: number }[];
}

/** By member, in time order. */
export type UptimesByMember = ReadonlyMap<string, readonly UptimeInterval[]>;

/** The part of a timeline that these queries read. */
interface HasUptimes {
  readonly uptimes: UptimesByMember;
}

/** Returns the uptime interval of `member` that contains `time` (in ns), or undefined if the member was down. */
export function uptimeAt(timeline: HasUptimes, member: string, time: number): UptimeInterval | undefined {
  const uptimes = timeline.uptimes.get(member);
  if (uptimes === undefined) return undefined;
  for (let i = uptimes.length - 1; i >= 0; i--) {
    const uptime = uptimes[i];
    if (uptime !== undefined && uptime.from <= time) return endOf(uptime) >= time ? uptime : undefined;
  }
  return undefined;
}

/** Whether the member was up, paused or not, and had not begun to leave. */
export function isLiveAt(timeline: HasUptimes, member: string, time: number): boolean {
  const uptime = uptimeAt(timeline, member, time);
  return uptime !== undefined && time < (uptime.leftAt ?? Infinity);
}

/** Whether the member was running in that life at that time: up, not paused and not leaving. */
export function isRunning(timeline: HasUptimes, member: string, life: number, time: number): boolean {
  const uptime = uptimeAt(timeline, member, time);
  if (uptime?.life !== life || (uptime.leftAt ?? Infinity) <= time) return false;
  return !uptime.pauses.some(({ from, until }) => from <= time && until >= time);
}

/** Returns the current life of each member that is up at the end of the history so far, in plan order. */
export function upAtEnd(timeline: HasUptimes): Map<string, number> {
  const up = new Map<string, number>();
  for (const [member, uptimes] of timeline.uptimes) {
    const last = uptimes.at(-1);
    if (last !== undefined && last.leftAt === undefined && endOf(last) === Infinity) up.set(member, last.life);
  }
  return up;
}

/** A member that went down before the run was over. */
export interface Crash {
  readonly member: string;
  readonly life: number;
  /** ns */
  readonly at: number;
  /** When SIGKILL was sent without a warning, or else `at`. Peers can detect a crash before its exit is recorded. */
  readonly since: number;
  /** When a failed host returned. It then resets connections, so a later mark does not test the failure detector. */
  readonly hostBackAt?: number | undefined;
  /** When the same life restarted; Infinity if it never did. */
  readonly until: number;
  /** A planned restart, which no member has to detect. */
  readonly isMaintenance?: true | undefined;
}

export function crashesOf(timeline: HasUptimes): Crash[] {
  const crashes: Crash[] = [];
  for (const [member, uptimes] of timeline.uptimes) {
    uptimes.forEach((uptime, index) => {
      if (uptime.endedBy !== 'crash' && uptime.endedBy !== 'stop') return;
      const next = uptimes[index + 1];
      const relaunchedAt = next === undefined ? uptime.relaunchedAt : undefined;
      const until = next?.life === uptime.life ? next.from : (relaunchedAt ?? Number.POSITIVE_INFINITY);
      crashes.push({
        member,
        life: uptime.life,
        at: uptime.until,
        since: uptime.leftAt === undefined ? Math.min(uptime.killedAt ?? Infinity, uptime.until) : uptime.until,
        until,
        hostBackAt: next && uptime.silentUntil,
        ...(uptime.isMaintenance && next !== undefined && { isMaintenance: true }),
      });
    });
  }
  return crashes;
}

/** Returns when the member exited on purpose after this boot: in it, or at the start of the next one. */
export const deliberateExitOf = ({ isDeliberate, until, declinedAt }: UptimeInterval): number | undefined =>
  isDeliberate ? until : declinedAt;

/** Returns the end of an uptime interval, or Infinity if it lasted until the end of the run. */
export function endOf(uptime: UptimeInterval): number {
  return uptime.endedBy === 'end' ? Number.POSITIVE_INFINITY : uptime.until;
}
