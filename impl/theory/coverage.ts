/**
 * Expected coverage by round in the mean-field limit, extended with loss: the recursions of Pittel 1987 (push), Karp et
 * al. 2000 (pull and push-pull) and Demers et al. 1987, section 1.4 (stopping rules).
 *
 * The commonly quoted formula 1 - e^{-fanout 2^k / n} is wrong. With fanout f the informed members grow by a factor of
 * 1 + f per round, not 2, and pushes within a round collide. In the tail each round leaves a fraction e^{-f} of the
 * uninformed, which 2^k does not describe. Loss slows the growth to 1 + f(1 - loss); dividing the rounds by 1 - loss,
 * another common rule, holds in neither phase.
 *
 * The recursion is slightly faster than the mean of many runs, because variance in the early rounds delays some runs
 * more than it speeds up others (rounds-distribution.ts models this). It also ignores that a blind rumor may die out
 * early, and so describes only the runs in which it survives.
 */
import type { GossipMode } from './dissemination.ts';

export interface DisseminationModel {
  readonly n: number;
  readonly mode: GossipMode;
  readonly stop: 'coin' | 'counter' | 'rounds' | 'never';
  readonly feedback: 'feedback' | 'blind';
  readonly k: number;
  readonly fanout: number;
  /** Probability that a message is lost. */
  readonly loss: number;
  /**
   * How many of the n members are permanently down. Contacts with them are wasted, and they need not be informed.
   * Defaults to 0.
   */
  readonly absent?: number;
}

/**
 * Returns the expected number of running members still uninformed after 0, 1, .. `rounds` rounds, starting from
 * `informed` members.
 */
export function meanFieldMissing(model: DisseminationModel, rounds: number, informed = 1): number[] {
  const state = initialState(model, informed);
  const missing = [state.uninformed];
  for (let round = 1; round <= rounds; round++) {
    step(model, state);
    missing.push(state.uninformed);
  }
  return missing;
}

export function upCount(model: DisseminationModel): number {
  return model.n - (model.absent ?? 0);
}

interface MeanField {
  /** Number of uninformed members. */
  uninformed: number;
  /** Hot members by counter value: by age if `stop` is `rounds`, and a single entry if there is no counter. */
  hot: number[];
  /** Updates sent so far, including redundant and lost ones. */
  messages: number;
}

export function initialState(model: DisseminationModel, informed = 1): MeanField {
  const levels = model.stop === 'counter' || model.stop === 'rounds' ? model.k : 1;
  const hot = new Array<number>(levels).fill(0);
  hot[0] = informed;
  return { uninformed: upCount(model) - informed, hot, messages: 0 };
}

export function step(model: DisseminationModel, state: MeanField): void {
  const others = Math.max(1, model.n - 1);
  const fanout = Math.min(model.fanout, others);
  const pDelivery = 1 - model.loss;
  const hot = sum(state.hot);
  let missed = 1;
  if (model.mode !== 'pull') {
    missed *= (1 - (pDelivery * fanout) / others) ** hot;
    state.messages += hot * fanout;
  }
  if (model.mode !== 'push') {
    missed *= Math.max(0, 1 - (pDelivery * pDelivery * hot) / others) ** fanout;
    const pullers = model.mode === 'pull' ? upCount(model) : upCount(model) - hot;
    state.messages += (pullers * fanout * pDelivery * hot) / others;
  }
  const newlyInformed = state.uninformed * (1 - missed);
  state.hot = model.mode === 'pull' ? afterPulls(model, state, fanout) : afterPushes(model, state, fanout);
  state.hot[0] = (state.hot[0] ?? 0) + newlyInformed;
  state.uninformed -= newlyInformed;
}

/** Returns the members that stay hot after a round of pushes, by counter. */
function afterPushes(model: DisseminationModel, state: MeanField, fanout: number): number[] {
  if (model.stop === 'never') return [...state.hot];
  if (model.stop === 'rounds') return aged(state.hot);
  const pDelivery = 1 - model.loss;
  const others = Math.max(1, model.n - 1);
  // With feedback, a contact counts only if both the push and its feedback arrive.
  const blind = model.feedback === 'blind';
  const pReset = blind ? 0 : (pDelivery * pDelivery * state.uninformed) / others;
  const pIncrement = blind ? 1 : (pDelivery * pDelivery * Math.max(0, upCount(model) - 1 - state.uninformed)) / others;
  let hot = [...state.hot];
  for (let contact = 0; contact < fanout; contact++) hot = applyStoppingRule(model, hot, pReset, pIncrement);
  return hot;
}

/**
 * Returns the members that stay hot after a cycle of pulls, by counter. The pulls that a member serves are Poisson
 * distributed.
 */
function afterPulls(model: DisseminationModel, state: MeanField, fanout: number): number[] {
  if (model.stop === 'never') return [...state.hot];
  if (model.stop === 'rounds') return aged(state.hot);
  const pDelivery = 1 - model.loss;
  const pickProbability = fanout / Math.max(1, model.n - 1);
  const pullers = upCount(model) - 1;
  if (model.feedback === 'blind')
    return applyStoppingRule(model, state.hot, 0, 1 - Math.exp(-pickProbability * pullers * pDelivery));
  const needed = pickProbability * pDelivery ** 3 * state.uninformed;
  const redundant = pickProbability * pDelivery ** 3 * Math.max(0, pullers - state.uninformed);
  return applyStoppingRule(model, state.hot, 1 - Math.exp(-needed), Math.exp(-needed) * (1 - Math.exp(-redundant)));
}

/**
 * Applies the stopping rule once: the counter resets with probability `pReset`, and grows (or the coin is flipped) with
 * `pIncrement`.
 */
function applyStoppingRule(
  model: DisseminationModel,
  hot: readonly number[],
  pReset: number,
  pIncrement: number,
): number[] {
  if (model.stop === 'coin') return hot.map((members) => members * (1 - pIncrement / model.k));
  const next = hot.map(
    (members, counter) => members * (1 - pReset - pIncrement) + (hot[counter - 1] ?? 0) * pIncrement,
  );
  next[0] = (next[0] ?? 0) + pReset * sum(hot);
  return next;
}

function aged(hot: readonly number[]): number[] {
  return [0, ...hot.slice(0, -1)];
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
