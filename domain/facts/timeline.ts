/**
 * Accumulates the history's member, fault and phase lines, so that checkers can query which members were up, which
 * faults were active and which pairs could communicate. It tracks the run's phases, and passes the other lines to the
 * parts in timeline/. Results cover the history so far; a checker that needs all of it queries in `end()`.
 */

import type { FaultLine, HistoryLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { type FaultExtent, UNKNOWN_EXTENT } from './timeline/fault-extents.ts';
import { type FaultWindow, FaultWindows } from './timeline/fault-windows.ts';
import { HostHealth } from './timeline/host-health.ts';
import { Reachability } from './timeline/reachability.ts';
import { type EndedSilence, type Silence, SilenceLog } from './timeline/silences.ts';
import type { Stalls } from './timeline/stalls.ts';
import { UplinkLog } from './timeline/uplinks.ts';
import { UptimeLog } from './timeline/uptime-log.ts';
import { endOf, type UptimesByMember, uptimeAt } from './timeline/uptimes.ts';
import { VersionLog, type Versions } from './timeline/versions.ts';

/** The state of members and faults over the history so far. */
export interface Timeline {
  /**
   * By member, in time order. If the plan heals only some members (the liveness core), any other member counts as
   * crashed from the moment it is permanently isolated.
   */
  readonly uptimes: UptimesByMember;
  /** Like `uptimes`, but isolated members do not count as crashed. Fault effects are checked against these. */
  readonly actualUptimes: UptimesByMember;
  readonly versions: Versions;
  readonly faults: readonly FaultWindow[];
  /** By member. After the history, these are the silences that began before the final reads and never ended. */
  readonly silences: ReadonlyMap<string, Silence>;
  readonly endedSilences: ReadonlyMap<string, readonly EndedSilence[]>;
  /** The actual time of the heal, in ns. Undefined before the heal. */
  readonly healedAt: number | undefined;
  /** Time of the `final` phase, ns. */
  readonly finalAt: number | undefined;
  /** The start of the final broadcasts or probes. The load's broadcasts are not observed after it. */
  readonly finalBroadcastsAt: number | undefined;
  /** The start of the final probes. No traffic, deliveries or data are observed after it. */
  readonly finalProbesAt: number | undefined;
  readonly end: 'completed' | 'interrupted' | undefined;
  /** Time of the latest line so far, ns. */
  readonly lastTime: number;
  /** The stalls of the host, which can excuse a miss. */
  readonly stalls: Stalls;
  /** These stalls and the waits for full uplinks. They can explain a violation that needs messages between members. */
  readonly delays: Stalls;
  readonly uplinks: Pick<UplinkLog, 'wasFull' | 'limiting' | 'gave'>;
  readonly host: Pick<HostHealth, 'allStalls' | 'load' | 'injectorBehind'>;
  /** The times and links to which the history confines a fault's effect, within those of its window and its plan. */
  extentOf(fault: string): FaultExtent;
  /** When a life ended permanently: a later one started, or the member is down or isolated when the history ends. */
  lifeEndedAt(member: string, life: number): number | undefined;
  /** Whether the member was up, paused or not, throughout [from, until]. */
  upThroughout(member: string, from: number, until: number): boolean;
  /**
   * Whether the member was up, unpaused, and neither leaving nor being killed throughout [from, until]. Isolation is
   * ignored.
   */
  ranThroughout(member: string, from: number, until: number): boolean;
  /** Whether no link fault in either direction, pause, slowdown or crash affected the pair in [from, until]. */
  reachableThroughout(a: string, b: string, from: number, until: number): boolean;
}

export interface TimelineOptions {
  /**
   * Widens each fault's window at both ends, because real clusters switch faults inexactly, by message. Defaults to 0,
   * as in `sim`.
   */
  readonly marginMs?: number;
  /** The members are a real system's, and a driver reports for them. */
  readonly hasDriver?: boolean;
}

export type MutableTimeline = Timeline & { line(line: HistoryLine): void };

/** Creates a timeline. Pass it every line in order. */
export function createTimeline(plan: PlanWithoutOps, options: TimelineOptions = {}): MutableTimeline {
  return new HistoryTimeline(plan, options);
}

class HistoryTimeline implements MutableTimeline {
  readonly uptimes: UptimesByMember;
  readonly actualUptimes: UptimesByMember;
  readonly faults: readonly FaultWindow[];
  readonly silences: ReadonlyMap<string, Silence>;
  readonly endedSilences: ReadonlyMap<string, readonly EndedSilence[]>;
  readonly uplinks: UplinkLog;
  readonly versions: VersionLog;
  healedAt: number | undefined;
  finalAt: number | undefined;
  finalBroadcastsAt: number | undefined;
  finalProbesAt: number | undefined;
  end: 'completed' | 'interrupted' | undefined;
  lastTime = 0;

  readonly #marginNs: number;
  readonly #uptimeLog: UptimeLog;
  readonly #silenceLog: SilenceLog;
  readonly #faultWindows: FaultWindows;
  readonly #reachability: Reachability;
  readonly #host: HostHealth;

  constructor(plan: PlanWithoutOps, options: TimelineOptions) {
    this.#marginNs = (options.marginMs ?? 0) * 1e6;
    this.#uptimeLog = new UptimeLog(plan, this.#marginNs);
    this.uptimes = this.#uptimeLog.uptimes;
    this.actualUptimes = this.#uptimeLog.actualUptimes;
    this.#silenceLog = new SilenceLog(this.actualUptimes);
    this.silences = this.#silenceLog.silences;
    this.endedSilences = this.#silenceLog.ended;
    this.#faultWindows = new FaultWindows(plan);
    this.faults = this.#faultWindows.windows;
    this.#reachability = new Reachability(plan, this.uptimes, this.#faultWindows, this.#marginNs);
    this.uplinks = new UplinkLog(plan);
    this.versions = new VersionLog(plan);
    this.#host = new HostHealth(this.actualUptimes, this.#faultWindows, this.#marginNs, options.hasDriver === true);
  }

  line(line: HistoryLine): void {
    if (line.type === 'environment') return;
    if (line.time > this.lastTime) this.lastTime = line.time;
    switch (line.type) {
      case 'member':
        this.#reachability.invalidate();
        // A silence belongs to the interval before an `up`, so it ends first.
        this.#silenceLog.member(line, this.finalAt);
        this.#uptimeLog.member(line);
        this.versions.member(line);
        break;
      case 'process':
        this.#silenceLog.process(line);
        break;
      case 'fault':
        this.#reachability.invalidate();
        this.#fault(line);
        break;
      case 'applied':
        this.#reachability.invalidate();
        this.#faultWindows.applied(line);
        this.#host.applied(line);
        this.uplinks.line(line);
        break;
      case 'hosts':
      case 'effects':
        this.#reachability.invalidate();
        this.#faultWindows.narrow(line);
        break;
      case 'phase':
        if (line.phase === 'heal') this.healedAt ??= line.time;
        // A run that continues after its final reads repeats them, and the last ones count.
        else if (line.phase === 'final') this.finalAt = line.time;
        break;
      case 'invoke':
        if (this.finalAt !== undefined && line.f === 'broadcast') this.finalBroadcastsAt ??= line.time;
        break;
      case 'final-probe':
        this.finalProbesAt ??= line.time;
        this.finalBroadcastsAt ??= line.time;
        break;
      case 'traffic':
      case 'lateness':
        this.#host.line(line);
        this.uplinks.line(line);
        break;
      case 'injector':
        this.#host.injector(line);
        this.uplinks.line(line);
        break;
      case 'usage':
        this.#host.usage(line);
        this.uplinks.line(line);
        break;
      case 'end':
        this.end = line.outcome;
        this.#reachability.invalidate();
        this.#silenceLog.end(line.time);
        this.#uptimeLog.end(line.time);
        break;
      default:
    }
  }

  #fault(line: FaultLine): void {
    const impact = this.#faultWindows.impacts.get(line.fault);
    if (line.event === 'end') {
      this.#faultWindows.end(line);
      if (impact !== undefined) this.#uptimeLog.faultEnded(impact, line.time);
    } else {
      const isNew = this.#faultWindows.start(line);
      if (isNew && impact !== undefined) this.#uptimeLog.faultStarted(impact, line.time);
    }
  }

  get stalls(): Stalls {
    return this.#host.stalls;
  }

  get delays(): Stalls {
    return this.uplinks.with(this.stalls);
  }

  get host(): HostHealth {
    return this.#host;
  }

  extentOf(fault: string): FaultExtent {
    return this.#faultWindows.extents.get(fault) ?? UNKNOWN_EXTENT;
  }

  /** Returns undefined while the life continues, and for a life that never started. */
  lifeEndedAt(member: string, life: number): number | undefined {
    const uptimes = this.uptimes.get(member);
    const index = uptimes?.findLastIndex((uptime) => uptime.life === life) ?? -1;
    const uptime = uptimes?.[index];
    if (uptimes === undefined || uptime === undefined) return undefined;
    const later = uptimes[index + 1];
    if (later !== undefined) return Math.min(uptime.until, later.from);
    const end = endOf(uptime);
    return end === Number.POSITIVE_INFINITY ? undefined : end;
  }

  upThroughout(member: string, from: number, until: number): boolean {
    const uptime = uptimeAt(this, member, from);
    return uptime !== undefined && endOf(uptime) >= until;
  }

  ranThroughout(member: string, from: number, until: number): boolean {
    const end = until + this.#marginNs;
    const uptime = this.actualUptimes.get(member)?.findLast((candidate) => candidate.from <= from);
    if (uptime === undefined) return false;
    const { leftAt = Number.POSITIVE_INFINITY, killedAt = Number.POSITIVE_INFINITY } = uptime;
    if (Math.min(endOf(uptime), leftAt, killedAt) <= end) return false;
    return !uptime.pauses.some((pause) => pause.from <= end && pause.until + this.#marginNs >= from);
  }

  reachableThroughout(a: string, b: string, from: number, until: number): boolean {
    return this.#reachability.throughout(a, b, from, until);
  }
}
