/** Measures how late the NFQUEUE program releases packets, and whether its own work is the cause. */
import { type InjectorReport, NO_COUNTS } from '../contract/injector.ts';

const TOLERANCE_MS = 1;
const TOLERANCE_OF_DELAY = 0.05;

const rounded = (ms: number): number => Math.round(ms * 10) / 10;

export class QueueMeter {
  #counts = { ...NO_COUNTS };
  #sinceMs: number;
  #behindUntilMs = 0;
  /** The part of `behindMs` that `worked` has yet to attribute. */
  #newBehindMs = 0;
  #cpuMs = 0;
  #overflowed = 0;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
  }

  released(arrivedMs: number, dueMs: number, nowMs: number): void {
    const counts = this.#counts;
    const lateMs = nowMs - dueMs;
    counts.packets++;
    if (lateMs <= TOLERANCE_MS || lateMs <= TOLERANCE_OF_DELAY * (dueMs - arrivedMs)) return;
    counts.late++;
    counts.maxLateMs = Math.max(counts.maxLateMs, lateMs);
    this.#newBehindMs += nowMs - Math.max(dueMs, this.#behindUntilMs);
    this.#behindUntilMs = nowMs;
  }

  /** Call after each round of releases, with the CPU time of the process so far. */
  worked(cpuMs: number): void {
    this.#counts.behindMs += this.#newBehindMs;
    this.#counts.busyMs += Math.min(this.#newBehindMs, cpuMs - this.#cpuMs);
    this.#newBehindMs = 0;
    this.#cpuMs = cpuMs;
  }

  /** Ends the interval. `overflowed` counts the kernel's drops so far. Returns undefined if there was no packet. */
  take(nowMs: number, overflowed: number): InjectorReport | undefined {
    const { packets, late, maxLateMs, behindMs, busyMs } = this.#counts;
    const [intervalMs, dropped] = [nowMs - this.#sinceMs, overflowed - this.#overflowed];
    [this.#counts, this.#sinceMs, this.#overflowed] = [{ ...NO_COUNTS }, nowMs, overflowed];
    if (packets + dropped === 0) return undefined;
    const times = { maxLateMs: rounded(maxLateMs), behindMs: rounded(behindMs), busyMs: rounded(busyMs) };
    return { intervalMs, packets, late, dropped, ...times };
  }
}
