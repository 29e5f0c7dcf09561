/**
 * Adapts how often a member pushes and pulls to the usefulness of its recent exchanges: the fraction of an exchange's
 * items that were new to the receiver, or 0 if it had none.
 *
 * A useful direction's probability rises quickly and a useless one's falls slowly, so members push while few have an
 * update and pull once most do. The fanout follows both directions over a longer window. The steps and thresholds are
 * not from a paper.
 */
import type { HybridSettings } from './settings.ts';

export type Direction = 'push' | 'pull';

const START_PERCENT = 50;
const RAISE_PERCENT = 10;
const LOWER_PERCENT = 5;
/** Thresholds on the short window's mean usefulness, below and above which a direction's probability changes. */
const LOWER_BELOW = 0.3;
const RAISE_ABOVE = 0.7;
/** Thresholds on the long window's mean usefulness, below which the minimum and the middle fanout are used. */
const MIN_FANOUT_BELOW = 0.3;
const MID_FANOUT_BELOW = 0.6;

type AdaptationSettings = Omit<HybridSettings, 'intervalMs' | 'recentPushes' | 'maxDatagramsPerPush'>;

export class Adaptation {
  readonly #settings: AdaptationSettings;
  /** Probabilities as integer percentages, to avoid accumulating floating-point error. */
  readonly #percent: Record<Direction, number>;
  readonly #shortWindows: Readonly<Record<Direction, number[]>> = { push: [], pull: [] };
  readonly #longWindow: number[] = [];
  /** Directions with an exchange completed since the last adjustment. */
  readonly #completed = new Set<Direction>();
  #fanout: number;

  constructor(settings: AdaptationSettings) {
    this.#settings = settings;
    this.#percent = { push: this.#clamped(START_PERCENT), pull: this.#clamped(START_PERCENT) };
    this.#fanout = settings.minFanout;
  }

  /** Returns a value in [minProbability, maxProbability]. */
  probability(direction: Direction): number {
    return this.#percent[direction] / 100;
  }

  get fanout(): number {
    return this.#fanout;
  }

  /** Mean usefulness over the long window, to three decimals; 0 before the first exchange. */
  get usefulness(): number {
    return Math.round(1000 * mean(this.#longWindow)) / 1000;
  }

  record(direction: Direction, usefulness: number): void {
    pushToWindow(this.#shortWindows[direction], usefulness, this.#settings.shortWindow);
    pushToWindow(this.#longWindow, usefulness, this.#settings.longWindow);
    this.#completed.add(direction);
  }

  /**
   * Adjusts the probabilities and fanout if any exchange has completed. Call once per round. Returns whether anything
   * changed.
   */
  adjust(): boolean {
    if (this.#completed.size === 0) return false;
    const { push, pull } = this.#percent;
    const fanout = this.#fanout;
    for (const direction of this.#completed) this.#step(direction);
    this.#completed.clear();
    this.#fanout = this.#fanoutFor(mean(this.#longWindow));
    return push !== this.#percent.push || pull !== this.#percent.pull || fanout !== this.#fanout;
  }

  #step(direction: Direction): void {
    const usefulness = mean(this.#shortWindows[direction]);
    const step = usefulness < LOWER_BELOW ? -LOWER_PERCENT : usefulness > RAISE_ABOVE ? RAISE_PERCENT : 0;
    this.#percent[direction] = this.#clamped(this.#percent[direction] + step);
  }

  #fanoutFor(usefulness: number): number {
    const { minFanout, maxFanout } = this.#settings;
    if (usefulness < MIN_FANOUT_BELOW) return minFanout;
    return usefulness < MID_FANOUT_BELOW ? Math.floor((minFanout + maxFanout) / 2) : maxFanout;
  }

  #clamped(percent: number): number {
    const { minProbability, maxProbability } = this.#settings;
    return Math.min(100 * maxProbability, Math.max(100 * minProbability, percent));
  }
}

function pushToWindow(window: number[], usefulness: number, size: number): void {
  window.push(usefulness);
  if (window.length > size) window.shift();
}

function mean(window: readonly number[]): number {
  return window.length === 0 ? 0 : window.reduce((sum, usefulness) => sum + usefulness, 0) / window.length;
}
