/**
 * One member's vote counts for one instance of Bracha's broadcast, by phase and value. Only a voter's first vote in
 * each phase counts, across all its lives. Correct members vote only once, and an equivocating member cannot support
 * two values in one tally.
 */
import { type BrachaPhase, ECHO, READY, SEND } from './messages.ts';

interface VoteTally {
  readonly value: string;
  voters: number;
}

export interface BrachaInstance {
  /** Index in the roster. */
  readonly origin: number;
  readonly life: number;
  readonly sequence: number;
  /** The first value the origin sent. */
  proposal: string | undefined;
  /** The values that this member has voted for. */
  echoed: string | undefined;
  readied: string | undefined;
  delivered: string | undefined;
  /** One tally per value, in order of first vote. Usually one entry, and never more than there are voters. */
  echoes: VoteTally[];
  readies: VoteTally[];
  /** For each voter index, a bit mask of the phases voted in. Released with the tallies on delivery. */
  voted: number[];
  /** Number of (local vote, peer) pairs that are neither acknowledged nor withdrawn. */
  unacknowledged: number;
}

export function createInstance(origin: number, life: number, sequence: number, n: number): BrachaInstance {
  return {
    origin,
    life,
    sequence,
    proposal: undefined,
    echoed: undefined,
    readied: undefined,
    delivered: undefined,
    echoes: [],
    readies: [],
    voted: new Array<number>(n).fill(0),
    unacknowledged: 0,
  };
}

/** Counts a vote; returns false if it is ignored. The caller must check that a SEND comes from its origin. */
export function countVote(instance: BrachaInstance, phase: BrachaPhase, voter: number, value: string): boolean {
  const before = instance.voted[voter];
  // The voter is not in the roster, or the instance is already delivered.
  if (before === undefined) return false;
  const bit = 1 << phase;
  if (before & bit) return false;
  if (phase === SEND) instance.proposal = value;
  else {
    const tallies = phase === ECHO ? instance.echoes : instance.readies;
    const tally = tallies.find((one) => one.value === value);
    if (tally === undefined) tallies.push({ value, voters: 1 });
    else tally.voters++;
  }
  instance.voted[voter] = before | bit;
  return true;
}

export function recordLocalVote(instance: BrachaInstance, phase: BrachaPhase, value: string): void {
  if (phase === ECHO) instance.echoed = value;
  else if (phase === READY) instance.readied = value;
}

/** Returns a value with at least `quorum` voters; if there are several, the one voted for first. */
export function valueWithQuorum(tallies: readonly VoteTally[], quorum: number): string | undefined {
  return tallies.find(({ voters }) => voters >= quorum)?.value;
}

/** Frees the vote counts of a delivered instance, which later votes cannot change. */
export function releaseVotes(instance: BrachaInstance): void {
  instance.echoes = [];
  instance.readies = [];
  instance.voted = [];
}
