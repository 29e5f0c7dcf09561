/**
 * Decides when a simulated member's process runs. While it is paused or out of CPU quota, its actions wait, in order.
 */

import type { Cluster } from '../../../domain/model/cluster.ts';
import type { Effects } from '../../../nemesis/contract/effects.ts';
import type { cpuQuotaOf } from '../../../nemesis/registry.ts';
import { CpuBudget } from '../../shaping/cpu-budget.ts';

/** Datagrams buffered for a stopped process: about what a default 208 KiB socket buffer holds. */
const SOCKET_BUFFER_DATAGRAMS = 256;

interface SchedulerContext extends Pick<Cluster, 'now' | 'at'> {
  readonly faultEffects: Effects;
}

interface DeferredAction {
  readonly isDatagram: boolean;
  readonly action: () => void;
}

export class ProcessScheduler {
  readonly #sim: SchedulerContext;
  readonly #onResume: () => void;
  /** Counts the resets, so that the actions of a process that has ended are dropped. */
  #generation = 0;
  /** Undefined while the process runs. */
  #deferred: DeferredAction[] | undefined;
  #deferredDatagrams = 0;
  #isPaused = false;
  #budget: CpuBudget | undefined;
  /** Token of the current wait for CPU quota. */
  #throttle: object | undefined;

  /** `onResume` is called when the process runs again, before its deferred actions. */
  constructor(sim: SchedulerContext, onResume: () => void) {
    this.#sim = sim;
    this.#onResume = onResume;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Whether the process is paused or throttled. */
  get isSuspended(): boolean {
    return this.#deferred !== undefined;
  }

  /** Call when a process ends or starts. The quota stays. */
  reset(): void {
    this.#generation++;
    this.#deferred = undefined;
    this.#isPaused = false;
    this.#throttle = undefined;
  }

  pause(): void {
    this.#isPaused = true;
    this.#suspend();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#runDeferred();
  }

  setQuota(quota: ReturnType<typeof cpuQuotaOf>): void {
    if (quota === undefined) {
      this.#budget = undefined;
      this.#throttle = undefined;
      this.#runDeferred();
    } else if (this.#budget?.fraction !== quota.fraction)
      this.#budget = new CpuBudget(quota.fraction, this.#sim.now(), this.#sim.faultEffects.of(quota.fault));
  }

  spend(costNs: number): void {
    this.#budget?.spend(costNs, this.#sim.now());
  }

  /** Suspends the process if its CPU quota is exhausted, until it refills. Call after each action. */
  throttleIfNeeded(): void {
    if (this.#budget === undefined || this.#throttle !== undefined) return;
    const now = this.#sim.now();
    const freeAt = this.#budget.freeAtNs(now);
    if (freeAt <= now) return;
    const throttle = {};
    this.#throttle = throttle;
    this.#suspend();
    this.#sim.at(freeAt, () => {
      if (this.#throttle !== throttle) return;
      this.#throttle = undefined;
      this.#runDeferred();
    });
  }

  /** Call only while the process is suspended. */
  defer(action: () => void): void {
    this.#deferred?.push({ isDatagram: false, action });
  }

  /** Like `defer`, but drops the datagram if the socket buffer is full. */
  deferDatagram(action: () => void): void {
    if (this.#deferredDatagrams++ < SOCKET_BUFFER_DATAGRAMS) this.#deferred?.push({ isDatagram: true, action });
  }

  #suspend(): void {
    if (this.#deferred !== undefined) return;
    this.#deferred = [];
    this.#deferredDatagrams = 0;
  }

  /** Runs the deferred actions until the process is suspended again. */
  #runDeferred(): void {
    const deferred = this.#deferred;
    if (deferred === undefined || this.#isPaused || this.#throttle !== undefined) return;
    this.#deferred = undefined;
    const generation = this.#generation;
    this.#onResume();
    for (const [index, { action }] of deferred.entries()) {
      if (this.#generation !== generation) return;
      action();
      // The quota is exhausted again. Actions that arrived meanwhile go after the remaining ones.
      if (this.isSuspended && this.#generation === generation) {
        this.#deferred = [...deferred.slice(index + 1), ...(this.#deferred ?? [])];
        this.#deferredDatagrams = this.#deferred.filter(({ isDatagram }) => isDatagram).length;
        return;
      }
    }
  }
}
