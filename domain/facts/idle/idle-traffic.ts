/**
 * The traffic that `return-to-idle` compares, by the second. In a long run, the buckets of the whole traffic grow wider
 * than the few seconds before the first fault.
 */

import { NS_PER_MS } from '../../../util/time-units.ts';
import type { TrafficLine } from '../../model/history.ts';
import type { PlanWithoutOps } from '../../model/plan.ts';
import { FINE_TRAFFIC_NS, Traffic } from '../traffic.ts';

export class IdleTraffic {
  readonly #whole: Traffic;
  /** Only the baseline and the time after the heal. Undefined if the run is too short to need it. */
  readonly #ends: Traffic | undefined;
  readonly #baselineUntil: number;

  constructor({ idle, closing }: PlanWithoutOps, whole: Traffic) {
    const { healAtMs, extendMs = 0, deadlineMs } = closing;
    const longestMs = healAtMs + extendMs + deadlineMs + (idle?.timeoutMs ?? 0);
    this.#whole = whole;
    this.#ends = idle?.baseline && longestMs * NS_PER_MS >= FINE_TRAFFIC_NS ? new Traffic(Infinity) : undefined;
    this.#baselineUntil = Math.min(FINE_TRAFFIC_NS, (idle?.baseline?.untilMs ?? 0) * NS_PER_MS);
  }

  add(line: TrafficLine, isLive: boolean, isHealed: boolean): void {
    if (isHealed || line.since < this.#baselineUntil) this.#ends?.add(line, isLive);
  }

  get traffic(): Traffic {
    return this.#ends !== undefined && this.#whole.bucketNs > this.#ends.bucketNs ? this.#ends : this.#whole;
  }
}
