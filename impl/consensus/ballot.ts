/** Paxos ballots and voter state for one instance, and their ordering. */

/**
 * `proposer` is a roster index. Including `life` keeps a member that lost its state from reusing an old ballot for
 * another value.
 */
export type Ballot = readonly [round: number, proposer: number, life: number];
export const ROUND = 0;
export const PROPOSER = 1;
export const LIFE = 2;

/** Negative if `a` is the lower ballot. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a[ROUND] - b[ROUND] || a[PROPOSER] - b[PROPOSER] || a[LIFE] - b[LIFE];
}

/**
 * A voter's (Paxos acceptor's) state in one instance. It rejects ballots below `promised`. Both ballots only increase.
 */
export interface VoterState {
  readonly promised: Ballot;
  readonly accepted?: { readonly ballot: Ballot; readonly value: string } | undefined;
}

/** Whether a voter state with the ballots `promised` and `accepted` is newer than `known`. */
export function isNewerVote(promised: Ballot, accepted: Ballot | null, known: VoterState): boolean {
  const order = compareBallots(promised, known.promised);
  if (order !== 0 || accepted === null) return order > 0;
  return known.accepted === undefined || compareBallots(accepted, known.accepted.ballot) > 0;
}
