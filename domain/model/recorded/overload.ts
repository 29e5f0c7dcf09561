/**
 * The mean load of the host during a run. It decides how many clusters run at once, and which runs are compared. It
 * decides no property and no SLO: there, only the stalls that overlap a miss count (facts/timeline/stalls.ts).
 */
import { formatNumber, percent, plural } from '../../../util/format.ts';
import type { Contention, CpuWait } from '../verdict.ts';

/** If members or the controller wait for a CPU for more than this fraction of the time, the host is overloaded. */
export const MAX_CPU_WAIT = 0.1;

/**
 * The CPU wait threshold for real systems, where one of many threads often waits harmlessly: 13% of the time for five
 * Cassandra members on two cores. Five Pekko members on one core waited half of the time, and marked each other dead.
 */
export const MAX_PROGRAM_CPU_WAIT = 0.25;

/**
 * The threshold for the controller beside a driver, which sends the requests and stamps what it observes. A late
 * controller then spoils only what its stalls overlap.
 */
export const MAX_CONTROLLER_CPU_WAIT = 0.5;

/** How the description of an overload or a stall begins. */
export const OVERLOADED = 'the machine was overloaded';

export const describeContention = ({ cores, usedCores, wait }: Contention): string =>
  `the members themselves overloaded the machine: they used ${formatNumber(usedCores)} of its ${plural(cores, 'core')}, and CPU wait was ${percent(wait)}`;

export const TOO_LARGE = 'the cluster is too large for this machine';
export const TOO_LARGE_HINT = 'use fewer members, a lower rate or more cores';

/** Whether processes lacked a CPU, because of the members or of anything else. */
export const lackedCpu = (run: { isOverloaded?: boolean | undefined; contention?: Contention | undefined }): boolean =>
  run.isOverloaded === true || run.contention !== undefined;

class WaitTally {
  /** Undefined until an interval is added. */
  maxMs: number | undefined;
  #waitMs = 0;
  #elapsedMs = 0;

  add({ since, time }: WaitInterval, waitMs: number): void {
    this.maxMs = Math.max(this.maxMs ?? 0, waitMs);
    this.#waitMs += waitMs;
    this.#elapsedMs += (time - since) / 1e6;
  }

  get fraction(): number {
    return this.#elapsedMs === 0 ? 0 : this.#waitMs / this.#elapsedMs;
  }
}

interface WaitInterval {
  readonly since: number;
  readonly time: number;
}

interface MemberInterval extends WaitInterval {
  /** CPU wait of the member's process and of a real system's program, as in TrafficLine. Undefined if unknown. */
  readonly lateMs?: number | undefined;
  readonly programLateMs?: number | undefined;
}

export class Overload {
  readonly #members = new WaitTally();
  readonly #programs = new WaitTally();
  readonly #controller = new WaitTally();
  readonly #maxControllerWait: number;

  constructor(hasDriver = false) {
    this.#maxControllerWait = hasDriver ? MAX_CONTROLLER_CPU_WAIT : MAX_CPU_WAIT;
  }

  /**
   * Adds a member's CPU wait (`lateMs`) in an interval. Callers must omit intervals in which a fault delayed the
   * member.
   */
  member(interval: MemberInterval): void {
    const { lateMs, programLateMs } = interval;
    if (lateMs !== undefined) this.#members.add(interval, lateMs);
    if (programLateMs !== undefined) this.#programs.add(interval, programLateMs);
  }

  controller(interval: WaitInterval & { readonly lateMs: number }): void {
    this.#controller.add(interval, interval.lateMs);
  }

  /** Undefined if nothing measured it, as in the simulator. */
  get cpuWait(): CpuWait | undefined {
    const tallies = [this.#members, this.#programs, this.#controller];
    const longest = tallies.flatMap(({ maxMs }) => maxMs ?? []);
    if (longest.length === 0) return undefined;
    const fraction = Math.max(...tallies.map((tally) => tally.fraction));
    return { fraction: Number(fraction.toFixed(4)), maxMs: Math.ceil(Math.max(...longest)) };
  }

  /** Describes the overload, without a full stop. Undefined if the host was not overloaded. */
  get reason(): string | undefined {
    const members = this.#members.fraction;
    const programs = this.#programs.fraction;
    const controller = this.#controller.fraction;
    if (members > MAX_CPU_WAIT || controller > this.#maxControllerWait)
      return `${OVERLOADED}: CPU wait was ${percent(members)} for members and ${percent(controller)} for the controller`;
    if (programs <= MAX_PROGRAM_CPU_WAIT) return undefined;
    return `${OVERLOADED}: CPU wait was ${percent(programs)} for the system's processes`;
  }
}
