/** Test support: what the models predict of a whole run, to compare with papers and with simulations. */
import { type DisseminationModel, initialState, step, sum, upCount } from './coverage.ts';
import {
  type CurveCache,
  computeExactPhase,
  exactDistribution,
  missingFrom,
  type NonStoppingModel,
} from './rounds-distribution.ts';

/** An expected number of members below this counts as zero. */
const NEGLIGIBLE = 1e-9;
const MAX_ROUNDS = 100_000;

/** Expected results once no member is spreading or, without a stopping rule, once all are informed. */
export interface DisseminationResult {
  /** Fraction of running members that the rumor never reaches. */
  readonly residue: number;
  /** Updates sent per running member. */
  readonly traffic: number;
  /**
   * Expected round of the last delivery. The remaining members are few and nearly independent by then, so with M
   * expected to remain, all are informed with probability e^{-M}. The value is the sum of 1 - e^{-M} over the rounds.
   */
  readonly lastArrival: number;
}

export function meanFieldResult(model: DisseminationModel): DisseminationResult {
  const state = initialState(model);
  const missing = [state.uninformed];
  let messagesUntilAll = 0;
  for (let round = 0; round < MAX_ROUNDS && sum(state.hot) > NEGLIGIBLE; round++) {
    if (model.stop === 'never' && state.uninformed < NEGLIGIBLE) break;
    const before = state.messages;
    const pIncomplete = -Math.expm1(-state.uninformed);
    step(model, state);
    // Without a stopping rule, weight each round's traffic by the probability that some member is still uninformed.
    messagesUntilAll += pIncomplete * (state.messages - before);
    missing.push(state.uninformed);
  }
  const up = upCount(model);
  return {
    residue: state.uninformed / up,
    traffic: (model.stop === 'never' ? messagesUntilAll : state.messages) / up,
    lastArrival: missing.reduce((total, each) => total - Math.expm1(state.uninformed - each), 0),
  };
}

/** Returns the expected fraction of running members informed after 0, 1, .. `rounds` rounds. */
export function expectedCoverage(model: NonStoppingModel, rounds: number): number[] | undefined {
  const early = computeExactPhase(model);
  if (early === undefined) return undefined;
  const up = model.n - (model.absent ?? 0);
  const curves: CurveCache = new Map();
  return Array.from({ length: rounds + 1 }, (_, round) => {
    let known = exactDistribution(early, round).reduce((sum, probability, count) => sum + probability * count, 0);
    for (const { at, known: start, probability } of early.exits) {
      if (at > round) break;
      known += probability * (up - missingFrom(model, start, round - at, curves));
    }
    return known / up;
  });
}
