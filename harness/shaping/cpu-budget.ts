/**
 * A CPU quota as Linux enforces it (CFS bandwidth control): a fixed amount per period of 100 ms. A member that exhausts
 * it is throttled until the next period. Overruns are charged to later periods, and unused time is lost. The simulator
 * charges a fixed cost per handled event. A member below its quota is never throttled.
 */
import { type EffectTally, recordDemand } from '../../nemesis/contract/effects.ts';

const PERIOD_NS = 100e6;

/**
 * CPU cost of a step (handling one message, timer or operation) and of sending a message. Calibrated on the `local`
 * cluster, where a member of the suite that sends and receives 42 messages a second used 22 ms of CPU a second at about
 * 2.5 GHz. With about 25 timers a second, these costs give the same total.
 */
export const STEP_COST_NS = 250_000;
export const SEND_COST_NS = 150_000;

export class CpuBudget {
  readonly fraction: number;
  readonly #quotaNs: number;
  #periodStartNs: number;
  #leftNs: number;
  readonly #tally: EffectTally;

  /**
   * The first period begins at `nowNs`. `tally` counts the periods in which the member ran, and those in which it was
   * throttled.
   */
  constructor(fraction: number, nowNs: number, tally: EffectTally = { seen: 0, affected: 0 }) {
    this.fraction = fraction;
    this.#tally = tally;
    this.#quotaNs = Math.round(fraction * PERIOD_NS);
    this.#periodStartNs = nowNs;
    this.#leftNs = this.#quotaNs;
    tally.seen++;
    recordDemand(tally, 0);
  }

  spend(costNs: number, nowNs: number): void {
    this.#enterPeriod(nowNs);
    this.#leftNs -= costNs;
    // A step that overruns the quota is charged to the next period.
    recordDemand(this.#tally, Math.min(this.fraction, (this.#quotaNs - this.#leftNs) / PERIOD_NS));
  }

  /** Returns when the member may next run, or `nowNs` if it is not throttled. */
  freeAtNs(nowNs: number): number {
    this.#enterPeriod(nowNs);
    if (this.#leftNs > 0) return nowNs;
    const periods = Math.floor(-this.#leftNs / this.#quotaNs) + 1;
    this.#tally.affected++;
    return this.#periodStartNs + periods * PERIOD_NS;
  }

  #enterPeriod(nowNs: number): void {
    const elapsedPeriods = Math.floor((nowNs - this.#periodStartNs) / PERIOD_NS);
    if (elapsedPeriods <= 0) return;
    this.#tally.seen++;
    this.#periodStartNs += elapsedPeriods * PERIOD_NS;
    this.#leftNs = Math.min(this.#quotaNs, this.#leftNs + elapsedPeriods * this.#quotaNs);
  }
}
