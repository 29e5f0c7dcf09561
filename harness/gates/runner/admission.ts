/** Admission control: decides whether the host carries another real cluster. */
import { availableParallelism, cpus, totalmem } from 'node:os';
import type { HistoryLine } from '../../../domain/model/history.ts';
import {
  MAX_CONTROLLER_CPU_WAIT,
  MAX_CPU_WAIT,
  MAX_PROGRAM_CPU_WAIT,
} from '../../../domain/model/recorded/overload.ts';

/** The host is measured over this time after each admission. */
const WINDOW_MS = 1000;
/** Faults come in bursts, so the waits of this longer time count too. */
const MEMORY_MS = 10_000;
/** How long after the start of a fault its work shows in the measurements. */
const FAULT_SHOWS_MS = 2000;
/** Steps may wait for long before their first fault. */
const MAX_WARM_UP_MS = 20_000;
/** These leave room for a fault's burst of work, and for the clusters that are admitted next. */
const MAX_CPU_BUSY = 0.7;
/** Beside drivers, the controller neither sends requests nor stamps times. */
const MAX_EVENT_LOOP_BUSY = { alone: 0.5, besideDrivers: 0.7 };
const MAX_SHARE_OF_OVERLOAD = 0.5;
const MIN_FREE_MEMORY = 0.25;
/** Above this, the next cluster waits until those that are warming up show their load. */
const MAX_EXPECTED_CPU_BUSY = 0.9;
/**
 * So many do not hold back the next, or other work on the host would leave it one pair at a time. A late controller is
 * the first sign that their load will not fit.
 */
const ALWAYS_WARMING_UP = { usual: 2, ifLate: 1 };

/** Fractions, over the time since the previous reading. */
export interface HostUsage {
  readonly cpuBusy: number;
  /** All clusters share the controller's thread. */
  readonly eventLoopBusy: number;
  readonly freeMemory: number;
}

export class Admission {
  readonly #readUsage: () => HostUsage;
  /** Each with whether it has a driver. */
  readonly #clusters = new Map<object, boolean>();
  /** For each cluster with repeated faults: when its first fault shows in the measurements. */
  readonly #warmingUp = new Map<object, number>();
  readonly #starting = new Set<object>();
  #sinceMs = performance.now();
  /** Each member's and controller's recent CPU wait, as a share of the wait at which a run is overloaded. */
  #waits: { readonly atMs: number; readonly share: number; readonly isBesideDriver: boolean }[] = [];
  /** The clusters whose probes have yet to begin, and when the load of the first such cluster was known. */
  readonly #unprobed = new Set<object>();
  #probedAtMs = Number.POSITIVE_INFINITY;

  constructor(readUsage = createUsageReader()) {
    this.#readUsage = readUsage;
  }

  /**
   * Registers a cluster that is about to start. Pass it the run's history lines, and end it with the run. With
   * `probesLater`, most of its load begins only with its first fault. With `repeatsFaults`, that load then stays.
   */
  watch(hasDriver = false): { line(line: HistoryLine): void; probesLater(): void; repeatsFaults(): void; end(): void } {
    const end = (): void => {
      this.#starting.delete(watcher);
      this.#unprobed.delete(watcher);
      this.#warmingUp.delete(watcher);
      this.#clusters.delete(watcher);
    };
    const line = (recorded: HistoryLine): void => {
      if (recorded.type === 'fault' && this.#unprobed.has(watcher))
        this.#probedAtMs = Math.min(this.#probedAtMs, performance.now() + FAULT_SHOWS_MS);
      if (recorded.type === 'fault' && (this.#warmingUp.get(watcher) ?? 0) > performance.now() + FAULT_SHOWS_MS)
        this.#warmingUp.set(watcher, performance.now() + FAULT_SHOWS_MS);
      if (recorded.type !== 'traffic' && recorded.type !== 'lateness') return;
      this.#starting.delete(watcher);
      // A stopped member is no sign of load.
      if (recorded.type === 'lateness' && recorded.member !== undefined) return;
      const { lateMs, time, since } = recorded;
      if (lateMs === undefined || time <= since) return;
      const programMs = (recorded.type === 'traffic' && recorded.programLateMs) || 0;
      const isBesideDriver = recorded.type === 'lateness' && hasDriver;
      const maxWait = isBesideDriver ? MAX_CONTROLLER_CPU_WAIT : MAX_CPU_WAIT;
      const share = (Math.max(lateMs / maxWait, programMs / MAX_PROGRAM_CPU_WAIT) * 1e6) / (time - since);
      this.#waits.push({ atMs: performance.now(), share, isBesideDriver });
    };
    const watcher = {
      line,
      end,
      probesLater: () => void this.#unprobed.add(watcher),
      repeatsFaults: () => void this.#warmingUp.set(watcher, performance.now() + MAX_WARM_UP_MS),
    };
    this.#clusters.set(watcher, hasDriver);
    this.#starting.add(watcher);
    this.#beginWindow();
    return watcher;
  }

  hasRoom(): boolean {
    if (performance.now() - this.#sinceMs < WINDOW_MS) return false;
    if (this.#unprobed.size > 0 && performance.now() < this.#probedAtMs) return false;
    const wait = Math.max(this.#meanWaitSince(this.#sinceMs), this.#recentWait);
    const isLate = this.#meanWaitSince(this.#sinceMs, true) * MAX_CONTROLLER_CPU_WAIT > MAX_CPU_WAIT;
    const { cpuBusy, eventLoopBusy, freeMemory } = this.#beginWindow();
    const maxLoopBusy = MAX_EVENT_LOOP_BUSY[this.#clusters.values().every(Boolean) ? 'besideDrivers' : 'alone'];
    if (wait > MAX_SHARE_OF_OVERLOAD || eventLoopBusy > maxLoopBusy || freeMemory < MIN_FREE_MEMORY) return false;
    // The load of a cluster about doubles after its warm-up.
    const warmingUp = [...this.#warmingUp.values()].filter((untilMs) => untilMs > performance.now()).length;
    const allowed = ALWAYS_WARMING_UP[isLate ? 'ifLate' : 'usual'];
    if (warmingUp > allowed && cpuBusy * (1 + warmingUp / this.#clusters.size) > MAX_EXPECTED_CPU_BUSY) return false;
    // Members that mostly sleep are scheduled promptly beside busy processes, but only a cluster that has started shows
    // that.
    return this.#starting.size < (cpuBusy > MAX_CPU_BUSY ? 1 : 3 * availableParallelism());
  }

  /** Whether the running clusters have had their CPUs for a while. */
  get hasSpareCpu(): boolean {
    return this.#clusters.size > 0 && this.#starting.size === 0 && this.#recentWait <= MAX_SHARE_OF_OVERLOAD;
  }

  /** Beside drivers, the controller has a limit of its own, and the members' many lines must not hide its wait. */
  get #recentWait(): number {
    const sinceMs = performance.now() - MEMORY_MS;
    return Math.max(this.#meanWaitSince(sinceMs), this.#meanWaitSince(sinceMs, true));
  }

  #meanWaitSince(ms: number, ofController = false): number {
    const recent = this.#waits.filter(({ atMs, isBesideDriver }) => atMs >= ms && isBesideDriver === ofController);
    return recent.reduce((sum, { share }) => sum + share, 0) / Math.max(1, recent.length);
  }

  #beginWindow(): HostUsage {
    this.#sinceMs = performance.now();
    this.#waits = this.#waits.filter(({ atMs }) => atMs >= this.#sinceMs - MEMORY_MS);
    return this.#readUsage();
  }
}

export const hostMemory = (): number => Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);

function createUsageReader(): () => HostUsage {
  const read = () => {
    const times = cpus().map((cpu) => cpu.times);
    return {
      busy: times.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
      idle: times.reduce((sum, { idle }) => sum + idle, 0),
      loop: performance.eventLoopUtilization(),
    };
  };
  let last = read();
  return () => {
    const [before, now] = [last, read()];
    last = now;
    const busy = now.busy - before.busy;
    return {
      cpuBusy: busy / Math.max(1, busy + now.idle - before.idle),
      eventLoopBusy: performance.eventLoopUtilization(now.loop, before.loop).utilization,
      freeMemory: process.availableMemory() / hostMemory(),
    };
  };
}
