/**
 * Rumor dissemination as exact Markov chains on the number of informed members. They use only additions and
 * multiplications, so every machine gets the same results.
 */

export type GossipMode = 'push' | 'pull' | 'push-pull';

/** Above this many members, the result is extrapolated. */
const EXACT_MEMBERS = 512;

const roundsMemo = new Map<string, number>();

/**
 * Returns the rounds after which an update from one member has reached all running members, except with probability at
 * most `failure`. In each round a member contacts `fanout` distinct random peers and forwards only what it knew when
 * the round began. There is no loss and no stopping rule. `absent` members are permanently down, and contacts with them
 * are wasted. A member pushes, and independently pulls, with probability `active`. Costs O(fanout n^3 / 6), memoized.
 * Above 512 members the result for 512 is scaled by ln n / ln 512, since both growth and tail are at most logarithmic
 * in n (Pittel 1987; Karp et al. 2000).
 */
export function roundsToAll(
  mode: GossipMode,
  n: number,
  fanout: number,
  failure: number,
  absent = 0,
  active = 1,
): number {
  if (n - absent <= 1) return 0;
  if (n > EXACT_MEMBERS) {
    const scale = Math.log(n) / Math.log(EXACT_MEMBERS);
    const scaledAbsent = Math.min(EXACT_MEMBERS - 2, Math.ceil((absent * EXACT_MEMBERS) / n));
    return Math.ceil(roundsToAll(mode, EXACT_MEMBERS, fanout, failure, scaledAbsent, active) * scale);
  }
  const key = `${mode} ${n} ${fanout} ${failure} ${absent} ${active}`;
  return roundsMemo.getOrInsertComputed(key, () =>
    countRounds(mode, n, n - absent, Math.min(fanout, n - 1), failure, active),
  );
}

function countRounds(mode: GossipMode, n: number, up: number, fanout: number, failure: number, active: number): number {
  // Transition matrix: rows[s][s'] is the probability of going from s uninformed members to s'.
  const rows: Float64Array[] = [];
  for (let s = 0; s < up; s++) rows.push(roundFrom(mode, n, fanout, up - s, s, active));
  let distribution = new Float64Array(up);
  distribution[up - 1] = 1;
  let rounds = 0;
  while (incompleteProbability(distribution) > failure) {
    rounds++;
    const next = new Float64Array(up);
    rows.forEach((row, s) => {
      const weight = distribution[s] ?? 0;
      if (weight === 0) return;
      for (let t = 0; t <= s; t++) next[t] = (next[t] ?? 0) + weight * (row[t] ?? 0);
    });
    distribution = next;
  }
  return rounds;
}

function incompleteProbability(distribution: Float64Array): number {
  let sum = 0;
  for (let s = distribution.length - 1; s > 0; s--) sum += distribution[s] ?? 0;
  return sum;
}

/**
 * Returns the distribution of the number uninformed after a round that starts with `informed` informed and `s`
 * uninformed members.
 */
function roundFrom(
  mode: GossipMode,
  n: number,
  fanout: number,
  informed: number,
  s: number,
  active: number,
): Float64Array {
  const distribution = new Float64Array(s + 1);
  distribution[s] = 1;
  if (mode !== 'push') pullStep(distribution, 1 - active + active * missProbability(n - 1, fanout, informed));
  if (mode !== 'pull') for (let i = 0; i < informed; i++) pushStep(distribution, n, fanout, active);
  return distribution;
}

/**
 * Applies one informed member's pushes. Targets are modelled as independent, which is conservative: real ones are
 * distinct.
 */
function pushStep(distribution: Float64Array, n: number, fanout: number, active: number): void {
  const withoutPush = active < 1 ? distribution.slice() : undefined;
  for (let i = 0; i < fanout; i++) pushOnce(distribution, n);
  withoutPush?.forEach((probability, t) => {
    distribution[t] = active * (distribution[t] ?? 0) + (1 - active) * probability;
  });
}

/** Returns the probability that sampling `fanout` distinct peers out of `degree` misses all of `targets` given ones. */
export function missProbability(degree: number, fanout: number, targets: number): number {
  let probability = 1;
  for (let j = 0; j < Math.min(fanout, degree); j++) probability *= Math.max(0, degree - targets - j) / (degree - j);
  return probability;
}

/**
 * Applies a round of pulls: each uninformed member independently stays so with probability `miss`, giving a binomial
 * distribution.
 */
function pullStep(distribution: Float64Array, miss: number): void {
  const s = distribution.length - 1;
  distribution.fill(0);
  distribution[0] = 1;
  for (let trial = 1; trial <= s; trial++) {
    for (let t = trial; t > 0; t--)
      distribution[t] = (distribution[t] ?? 0) * (1 - miss) + (distribution[t - 1] ?? 0) * miss;
    distribution[0] = (distribution[0] ?? 0) * (1 - miss);
  }
}

/**
 * Applies one push to a random peer. With t members uninformed, it reaches one of them with probability t / (n - 1).
 */
function pushOnce(distribution: Float64Array, n: number): void {
  for (let t = 0; t < distribution.length; t++) {
    const above = t + 1 < distribution.length ? ((distribution[t + 1] ?? 0) * (t + 1)) / (n - 1) : 0;
    distribution[t] = (distribution[t] ?? 0) * (1 - t / (n - 1)) + above;
  }
}

/** When a member loses interest in a rumor. */
export interface StoppingRule {
  /** `coin`: stop with probability 1/k per counted contact. `counter`: stop after k counted contacts. */
  readonly stop: 'coin' | 'counter';
  /** `feedback`: only contacts that already knew the rumor count. `blind`: every contact counts. */
  readonly feedback: 'feedback' | 'blind';
  /** At least 1. */
  readonly k: number;
}

/**
 * Returns the exact expected fraction of the other n - 1 members that a pushed rumor never reaches (Demers et al. 1987,
 * section 1.4), with sequential pushes and no counter reset. With a reset, or with pulls, it is an upper bound. The
 * order of pushes is irrelevant: the state is the number of informed members and how much of their combined budget is
 * used. For large n, counter with feedback tends to s = e^{-(k+1)(1-s)}. Costs O(k n^2), memoized.
 */
export function pushResidue(n: number, rule: StoppingRule): number {
  if (n <= 1) return 0;
  return residueMemo.getOrInsertComputed(`${n} ${rule.stop} ${rule.feedback} ${rule.k}`, () =>
    finalSizes(n, rule).reduce((sum, probability, i) => sum + (probability * (n - i)) / (n - 1), 0),
  );
}

const residueMemo = new Map<string, number>();

/** Returns the probability of each final number of informed members. */
function finalSizes(n: number, rule: StoppingRule): number[] {
  const finals = new Array<number>(n + 1).fill(0);
  // Each informed member adds k counted pushes to the budget or, with a coin, one stop.
  const budgetPerMember = rule.stop === 'counter' ? rule.k : 1;
  let distribution = [1];
  for (let i = 1; i <= n; i++) {
    const probabilities = transitionProbabilities((n - i) / (n - 1), rule);
    const budget = budgetPerMember * i;
    const next = new Array<number>(budgetPerMember * (i + 1)).fill(0);
    for (let used = 0; used < budget; used++) {
      const weight = distribution[used] ?? 0;
      if (weight === 0) continue;
      next[used] = (next[used] ?? 0) + weight * probabilities.useful;
      next[used + 1] = (next[used + 1] ?? 0) + weight * probabilities.usefulAndUsed;
      if (used + 1 === budget) finals[i] = (finals[i] ?? 0) + weight * probabilities.used;
      else distribution[used + 1] = (distribution[used + 1] ?? 0) + weight * probabilities.used;
    }
    distribution = next;
  }
  return finals;
}

/**
 * Returns the probabilities of the next state change if a push informs a member (is `useful`) with probability p.
 * `used`: the push counts toward the stopping rule.
 */
function transitionProbabilities(
  p: number,
  rule: StoppingRule,
): { useful: number; usefulAndUsed: number; used: number } {
  if (rule.stop === 'counter') {
    return rule.feedback === 'feedback'
      ? { useful: p, usefulAndUsed: 0, used: 1 - p }
      : { useful: 0, usefulAndUsed: p, used: 1 - p };
  }
  const stop = 1 / rule.k;
  if (rule.feedback === 'feedback') {
    const pChange = p + (1 - p) * stop;
    return { useful: p / pChange, usefulAndUsed: 0, used: ((1 - p) * stop) / pChange };
  }
  const pChange = 1 - (1 - p) * (1 - stop);
  return { useful: (p * (1 - stop)) / pChange, usefulAndUsed: (p * stop) / pChange, used: ((1 - p) * stop) / pChange };
}
