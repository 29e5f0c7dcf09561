/**
 * The rules by which a member loses interest in a rumor (Demers et al. 1987, section 1.4), as pure functions shared by
 * the protocol and the synchronous model. A rumor's counter starts at 0; the functions return its new value, or
 * `REMOVED`.
 */
import type { StoppingRule } from '../theory/dissemination.ts';

export const REMOVED = -1;

/**
 * Returns the counter after one push. `useful` means that the recipient did not know the rumor, and is ignored in blind
 * mode. A useful push resets the counter: the paper does not say so, but its table 1 requires it. `random` is uniform
 * in [0, 1) and is called at most once.
 */
export function afterPush(rule: StoppingRule, counter: number, useful: boolean, random: () => number): number {
  if (rule.feedback === 'feedback' && useful) return rule.stop === 'counter' ? 0 : counter;
  return advanceCounter(rule, counter, random);
}

/**
 * Returns the counter after a round in which `pulled` members pulled the rumor and `needed` of them did not know it.
 * With feedback it is reset if any needed the rumor, and otherwise advances once. A round without pulls changes
 * nothing.
 */
export function afterPullRound(
  rule: StoppingRule,
  counter: number,
  pulled: number,
  needed: number,
  random: () => number,
): number {
  if (pulled === 0) return counter;
  return afterPush(rule, counter, needed > 0, random);
}

/** Returns whether a rumor has been hot for the maximum number of rounds. */
export function outOfRounds(rounds: number, maxRounds: number): boolean {
  return rounds >= maxRounds;
}

function advanceCounter(rule: StoppingRule, counter: number, random: () => number): number {
  if (rule.stop === 'coin') return random() < 1 / rule.k ? REMOVED : counter;
  return counter + 1 >= rule.k ? REMOVED : counter + 1;
}
