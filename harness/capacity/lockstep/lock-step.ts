/**
 * Spreads one rumour in lock-step cycles, as defined for the tables of Demers et al. 1987. Members act on the state at
 * the start of the cycle, so a newly infected member spreads from the next cycle on, and two pushes to one susceptible
 * member both count as useful. Partners are chosen uniformly, with no connection limit and no retry with another
 * partner. The protocol's real stopping rule, impl/rumor/stopping.ts, decides when a member loses interest.
 */
import { afterPullRound, afterPush, outOfRounds, REMOVED } from '../../../impl/rumor/stopping.ts';
import type { DisseminationModel } from '../../../impl/theory/coverage.ts';
import type { StoppingRule } from '../../../impl/theory/dissemination.ts';
import type { FastRandom } from './fast-random.ts';
import { pickPartners } from './partners.ts';

/**
 * With `stop: 'rounds'` a member spreads the rumour for k cycles. With `never` it does so until all members are
 * infected, which ends the run. `fanout` is the number of distinct partners of a member per cycle, and `loss` applies
 * to updates, requests and feedback.
 */
export type LockStepSpec = Omit<DisseminationModel, 'n' | 'absent'>;

export interface LockStepResult {
  /** Number of infected members after each cycle. Entry 0 is 1, the origin. */
  readonly infectedByCycle: readonly number[];
  /** Updates sent, including lost and useless ones. Requests and feedback are not counted. */
  readonly messages: number;
}

const MAX_CYCLES = 100_000;

/** The infection cycle of a susceptible member: later than any real cycle. */
const NOT_INFECTED = 0x7fffffff;

/** The lock-step rumour model. Reuses its arrays across runs. */
export class LockStep {
  readonly #spec: LockStepSpec;
  readonly #rule: StoppingRule | undefined;
  /** The cycle in which each member was infected. */
  readonly #infectedAt: Int32Array;
  readonly #counter: Int16Array;
  /** Pull only: how many pulls each member served in this cycle, and how many of those were useful. */
  readonly #servedPulls: Int32Array;
  readonly #usefulPulls: Int32Array;
  /** Members that were hot (spreading the rumour) at the start of the cycle, followed by those infected during it. */
  readonly #hot: Int32Array;
  readonly #picked: Int32Array;
  #hotCount = 0;
  #newlyInfected = 0;
  #messages = 0;

  constructor(n: number, spec: LockStepSpec) {
    const { stop, feedback, k } = spec;
    this.#spec = spec;
    this.#rule = stop === 'coin' || stop === 'counter' ? { stop, feedback, k } : undefined;
    this.#infectedAt = new Int32Array(n);
    this.#counter = new Int16Array(n);
    const pullSlots = spec.mode === 'pull' ? n : 0;
    this.#servedPulls = new Int32Array(pullSlots);
    this.#usefulPulls = new Int32Array(pullSlots);
    this.#hot = new Int32Array(n);
    this.#picked = new Int32Array(Math.min(spec.fanout, Math.max(1, n - 1)));
  }

  /** Simulates one run from a random origin. */
  run(random: FastRandom): LockStepResult {
    const n = this.#infectedAt.length;
    const { mode, stop } = this.#spec;
    this.#infectedAt.fill(NOT_INFECTED);
    this.#counter.fill(0);
    const origin = random.int(n);
    this.#infectedAt[origin] = 0;
    this.#hot[0] = origin;
    this.#hotCount = 1;
    this.#messages = 0;
    let infected = 1;
    const knownByCycle = [infected];
    let cycle = 0;
    while (this.#hotCount > 0 && !(stop === 'never' && infected === n) && cycle < MAX_CYCLES) {
      cycle++;
      this.#newlyInfected = 0;
      // Pulls read which members are spreading the rumour, and pushes change that, so pulls go first.
      if (mode !== 'push') this.#pulls(random, cycle);
      if (mode !== 'pull') this.#pushes(random, cycle);
      else if (this.#rule !== undefined) this.#closePulledCycle(this.#rule, random);
      infected += this.#newlyInfected;
      knownByCycle.push(infected);
      this.#updateHot(cycle);
    }
    return { infectedByCycle: knownByCycle, messages: this.#messages };
  }

  #pushes(random: FastRandom, cycle: number): void {
    const { loss, feedback } = this.#spec;
    const rule = this.#rule;
    const sample = (): number => random.next();
    for (let at = 0; at < this.#hotCount; at++) {
      const pusher = this.#hot[at] as number;
      const count = pickPartners(this.#infectedAt.length, pusher, this.#picked, random);
      this.#messages += count;
      for (let i = 0; i < count; i++) {
        const target = this.#picked[i] as number;
        const arrived = loss === 0 || random.next() >= loss;
        const useful = (this.#infectedAt[target] as number) >= cycle;
        if (arrived) this.#infect(target, cycle);
        if (rule === undefined) continue;
        // With feedback, a contact counts only if the response arrives. In blind mode every push counts.
        if (feedback === 'feedback' && !(arrived && (loss === 0 || random.next() >= loss))) continue;
        this.#countContact(rule, pusher, useful, sample);
      }
    }
  }

  #countContact(rule: StoppingRule, member: number, useful: boolean, sample: () => number): void {
    const counter = this.#counter[member] as number;
    if (counter !== REMOVED) this.#counter[member] = afterPush(rule, counter, useful, sample);
  }

  /**
   * Runs one cycle's pulls. In pull mode every member pulls; in push-pull mode hot members, which are spreading the
   * rumour, push instead.
   */
  #pulls(random: FastRandom, cycle: number): void {
    const { mode, loss, feedback } = this.#spec;
    const rule = this.#rule;
    const onlyPull = mode === 'pull';
    const n = this.#infectedAt.length;
    for (let puller = 0; puller < n; puller++) {
      if (!onlyPull && this.#isHot(puller, cycle)) continue;
      const count = pickPartners(n, puller, this.#picked, random);
      for (let i = 0; i < count; i++) {
        const source = this.#picked[i] as number;
        if (loss > 0 && random.next() < loss) continue;
        if (!this.#isHot(source, cycle)) continue;
        this.#messages++;
        const arrived = loss === 0 || random.next() >= loss;
        const useful = (this.#infectedAt[puller] as number) >= cycle;
        if (arrived) this.#infect(puller, cycle);
        if (rule === undefined || !onlyPull) continue;
        if (feedback === 'feedback' && !(arrived && (loss === 0 || random.next() >= loss))) continue;
        this.#servedPulls[source] = (this.#servedPulls[source] as number) + 1;
        if (useful) this.#usefulPulls[source] = (this.#usefulPulls[source] as number) + 1;
      }
    }
  }

  #closePulledCycle(rule: StoppingRule, random: FastRandom): void {
    const sample = (): number => random.next();
    for (let at = 0; at < this.#hotCount; at++) {
      const source = this.#hot[at] as number;
      const served = this.#servedPulls[source] as number;
      const useful = this.#usefulPulls[source] as number;
      this.#counter[source] = afterPullRound(rule, this.#counter[source] as number, served, useful, sample);
      this.#servedPulls[source] = 0;
      this.#usefulPulls[source] = 0;
    }
  }

  /** Returns whether a member was spreading the rumour at the start of the cycle. */
  #isHot(member: number, cycle: number): boolean {
    return (this.#infectedAt[member] as number) < cycle && this.#counter[member] !== REMOVED;
  }

  #infect(member: number, cycle: number): void {
    if (this.#infectedAt[member] !== NOT_INFECTED) return;
    this.#infectedAt[member] = cycle;
    this.#hot[this.#hotCount + this.#newlyInfected++] = member;
  }

  /**
   * Updates the list of members that spread the rumour: drops those that lost interest and adds those infected in this
   * cycle.
   */
  #updateHot(cycle: number): void {
    const { stop, k } = this.#spec;
    const end = this.#hotCount + this.#newlyInfected;
    let kept = 0;
    for (let at = 0; at < end; at++) {
      const member = this.#hot[at] as number;
      if (stop === 'rounds' && outOfRounds(cycle - (this.#infectedAt[member] as number), k))
        this.#counter[member] = REMOVED;
      if (this.#counter[member] !== REMOVED) this.#hot[kept++] = member;
    }
    this.#hotCount = kept;
  }
}
