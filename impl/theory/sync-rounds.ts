/** Bounds the rounds that full state exchanges need to carry an update to all members, using a Markov chain. */

/** The chain costs n² steps per round. Above this size, each doubling adds one round instead. */
const MAX_CHAIN_MEMBERS = 128;

/**
 * Returns the rounds after which `times` consecutive updates have each reached all n members, except with probability
 * `miss`. In each round every member exchanges its full state with a random peer (push-pull, Demers et al. 1987; mean
 * and variation: Karp et al. 2000). Asynchronous rounds are only faster.
 */
export function syncRounds(n: number, miss: number, times = 1): number {
  if (n <= 1) return 0;
  if (n > MAX_CHAIN_MEMBERS) return syncRounds(Math.ceil(n / 2), miss, times) + times;
  const one = roundsDistribution(n, miss / (10 * times));
  let sum = one;
  for (let i = 1; i < times; i++) sum = convolve(sum, one);
  // The truncated tail counts as missed. Sum from the smallest terms, to preserve precision.
  let missing = miss / 10;
  let rounds = sum.length - 1;
  while (rounds > 0 && missing + (sum[rounds] ?? 0) < miss) missing += sum[rounds--] ?? 0;
  return rounds;
}

/**
 * Returns the probability that dissemination completes in each round, until the remaining tail is below `epsilon`. In
 * the Markov chain, an uninformed member stays so if it picks an uninformed peer and no informed member picks it. These
 * events are negatively associated, so treating them as independent gives longer tails, which is conservative.
 */
function roundsDistribution(n: number, epsilon: number): number[] {
  const done: number[] = [0];
  let distribution: number[] = new Array(n + 1).fill(0);
  distribution[1] = 1;
  for (let missing = 1; missing >= epsilon;) {
    const next: number[] = new Array(n + 1).fill(0);
    for (let informed = 1; informed < n; informed++) {
      const weight = distribution[informed] ?? 0;
      if (weight > 0) applyRound(n, informed, weight, next);
    }
    done.push(next[n] ?? 0);
    distribution = next;
    missing = next.slice(0, n).reduce((sum, p) => sum + p, 0);
  }
  return done;
}

function convolve(a: readonly number[], b: readonly number[]): number[] {
  const out: number[] = new Array(a.length + b.length - 1).fill(0);
  a.forEach((p, i) => {
    b.forEach((q, j) => {
      out[i + j] = (out[i + j] ?? 0) + p * q;
    });
  });
  return out;
}

function applyRound(n: number, informed: number, weight: number, next: number[]): void {
  // The first round is exact: the only informed member certainly reaches one peer, and the others may pick it.
  const certain = informed === 1 ? 1 : 0;
  const uninformed = n - informed - certain;
  const pMissed = informed === 1 ? 1 - 1 / (n - 1) : ((uninformed - 1) / (n - 1)) * (1 - 1 / (n - 1)) ** informed;
  // Binomial(uninformed, 1 - pMissed), from zero newly informed members upwards.
  let probability = pMissed ** uninformed;
  const odds = (1 - pMissed) / pMissed;
  for (let fresh = 0; fresh <= uninformed; fresh++) {
    if (pMissed === 0) probability = fresh === uninformed ? 1 : 0;
    const to = informed + certain + fresh;
    next[to] = (next[to] ?? 0) + weight * probability;
    probability *= ((uninformed - fresh) / (fresh + 1)) * odds;
  }
}
