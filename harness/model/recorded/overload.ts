/**
 * Detects an overloaded host. Time bounds are meaningful only if runnable processes get to run, so members and the
 * controller measure how long they wait for a CPU. Above a fixed fraction of the time, a violated liveness property
 * becomes `unknown`, with the reason. Checkers make no exceptions of their own.
 */
import { formatDuration, percent } from '../../util/format.ts';

/** If members or the controller wait for a CPU for more than this fraction of the time, time bounds are not checked. */
export const MAX_CPU_WAIT = 0.1;

/**
 * The CPU wait threshold for real systems, where one of many threads often waits harmlessly: 13% of the time for five
 * Cassandra members on two cores. Five Pekko members on one core waited half of the time, and marked each other dead.
 */
export const MAX_PROGRAM_CPU_WAIT = 0.25;

/**
 * An interval (about a second) with a higher CPU wait fraction is a stall, in which client latency is not checked
 * either.
 */
const STALL_FRACTION = 0.5;

/** A wait this long in one interval can by itself make a request miss its 250 ms (RESPONSE_TIMEOUT_NS). */
const LONG_WAIT_MS = 200;

/** Prefix of the reason of a verdict that is `unknown` because of overload. */
export const OVERLOADED = 'the machine was overloaded';

/** Returns a warning, without a full stop, that stalls may have inflated latencies. Undefined if there were none. */
export function stallText({ stalledMs }: { readonly stalledMs?: number | undefined }): string | undefined {
  if (stalledMs === undefined) return undefined;
  return `a member was starved of CPU for ${formatDuration(stalledMs)}, which may have inflated client latency`;
}

/** How long the processes of a real run waited for a CPU. */
export interface CpuWait {
  /** The fraction of the time: the largest of the members', the system's programs' and the controller's. */
  readonly fraction: number;
  /** The longest wait of one process in one interval of about a second. */
  readonly maxMs: number;
}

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

export interface LongWait extends WaitInterval {
  readonly waitMs: number;
}

export class Overload {
  readonly #members = new WaitTally();
  readonly #programs = new WaitTally();
  readonly #controller = new WaitTally();
  /** When a member, and so its clients, stalled waiting for a CPU, in ns. */
  readonly stalls: (readonly [from: number, until: number])[] = [];
  /** Of members and of the controller, which times their answers. */
  readonly longWaits: LongWait[] = [];

  /**
   * Adds a member's CPU wait (`lateMs`) in an interval. Callers must omit intervals in which a fault delayed the
   * member.
   */
  member(interval: MemberInterval): void {
    const { since, time, lateMs, programLateMs } = interval;
    if (lateMs !== undefined) this.#members.add(interval, lateMs);
    if (programLateMs !== undefined) this.#programs.add(interval, programLateMs);
    if (Math.max(lateMs ?? 0, programLateMs ?? 0) * 1e6 > STALL_FRACTION * (time - since))
      this.stalls.push([since, time]);
    // A request to a real system passes through both processes.
    const waitMs = (lateMs ?? 0) + (programLateMs ?? 0);
    if (waitMs >= LONG_WAIT_MS) this.longWaits.push({ since, time, waitMs });
  }

  controller(interval: WaitInterval & { readonly lateMs: number }): void {
    const { since, time, lateMs: waitMs } = interval;
    this.#controller.add(interval, waitMs);
    if (waitMs >= LONG_WAIT_MS) this.longWaits.push({ since, time, waitMs });
  }

  /** Undefined if nothing measured it, as in the simulator. */
  get cpuWait(): CpuWait | undefined {
    const tallies = [this.#members, this.#programs, this.#controller];
    const longest = tallies.flatMap(({ maxMs }) => maxMs ?? []);
    if (longest.length === 0) return undefined;
    const fraction = Math.max(...tallies.map((tally) => tally.fraction));
    return { fraction: Number(fraction.toFixed(4)), maxMs: Math.ceil(Math.max(...longest)) };
  }

  /** Why time bounds are not checked, without a full stop. Undefined if the host was not overloaded. */
  get reason(): string | undefined {
    const members = this.#members.fraction;
    const programs = this.#programs.fraction;
    const controller = this.#controller.fraction;
    if (Math.max(members, controller) > MAX_CPU_WAIT) {
      const waits = `CPU wait was ${percent(members)} for members and ${percent(controller)} for the controller`;
      return overloadReason(waits, MAX_CPU_WAIT);
    }
    if (programs <= MAX_PROGRAM_CPU_WAIT) return undefined;
    const waits = `CPU wait was ${percent(programs)} for the system's processes`;
    return overloadReason(waits, MAX_PROGRAM_CPU_WAIT);
  }
}

function overloadReason(waits: string, threshold: number): string {
  return `${OVERLOADED}: ${waits}; above ${percent(threshold)}, time bounds are not checked; reduce the load on this machine`;
}
