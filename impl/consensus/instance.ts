/** One Paxos instance at one member: its local state, and the other voters' states as learned by gossip. */
import { type Ballot, compareBallots, isNewerVote, type VoterState } from './ballot.ts';
import { BALLOT, type ConsensusItem, type SizedItem, sized, VOTE } from './messages.ts';

export interface PaxosInstance {
  readonly number: number;
  /** The value that this member would propose: its client's, or else the first one that it received. */
  candidate: string;
  /** The highest known ballot, and the value proposed in it once a quorum has promised. */
  ballot: Ballot | undefined;
  proposal: string | undefined;
  /** Keyed by roster index. Change it only through `setVote` or `learnVote`, which invalidate `items`. */
  readonly votes: Map<number, VoterState>;
  /** Cached result of `itemsOf`; undefined after a change. */
  items: readonly SizedItem[] | undefined;
  /** When to start a higher ballot, unless another member's arrives first, in local monotonic ms. */
  backoffUntilMs: number;
}

export function createInstance(number: number, candidate: string): PaxosInstance {
  return {
    number,
    candidate,
    ballot: undefined,
    proposal: undefined,
    items: undefined,
    votes: new Map(),
    backoffUntilMs: 0,
  };
}

export function setVote(instance: PaxosInstance, voter: number, state: VoterState): void {
  instance.votes.set(voter, state);
  instance.items = undefined;
}

/**
 * Records a voter's state if it is newer than the stored one, and returns whether it was. `value` is what the voter
 * accepted in ballot `accepted`; both are null if it has accepted nothing.
 */
export function learnVote(
  instance: PaxosInstance,
  voter: number,
  promised: Ballot,
  accepted: Ballot | null,
  value: string | null,
): boolean {
  const known = instance.votes.get(voter);
  if (known !== undefined && !isNewerVote(promised, accepted, known)) return false;
  const state = accepted === null || value === null ? undefined : { ballot: accepted, value };
  setVote(instance, voter, { promised, accepted: state });
  return true;
}

/** Sets the value proposed in the highest known ballot. */
export function setProposal(instance: PaxosInstance, value: string): void {
  instance.proposal = value;
  instance.items = undefined;
}

/**
 * Records a ballot. Returns `higher` if it is the highest so far, `proposal` if only its proposed value is new, else
 * undefined.
 */
export function learnBallot(
  instance: PaxosInstance,
  ballot: Ballot,
  proposal: string | undefined,
): 'higher' | 'proposal' | undefined {
  const order = instance.ballot === undefined ? 1 : compareBallots(ballot, instance.ballot);
  if (order < 0) return undefined;
  if (order > 0) {
    instance.ballot = ballot;
    instance.proposal = proposal;
    instance.items = undefined;
    return 'higher';
  }
  if (proposal === undefined || instance.proposal !== undefined) return undefined;
  setProposal(instance, proposal);
  return 'proposal';
}

/**
 * Returns the value to propose in the highest ballot once a quorum has promised it (Paxos phase 2a): the highest-ballot
 * value that those voters accepted, else the proposer's candidate. A vote with exactly this promise shows what the
 * voter had accepted when it promised, since any later acceptance is in this ballot or raises the promise. `isChoice`:
 * the voters had accepted different values, one of which may already be decided.
 */
export function proposableValue(
  instance: PaxosInstance,
  quorum: number,
): { value: string; isChoice: boolean } | undefined {
  const { ballot } = instance;
  if (ballot === undefined) return undefined;
  let promises = 0;
  let best: VoterState['accepted'];
  let isChoice = false;
  for (const { promised, accepted } of instance.votes.values()) {
    if (compareBallots(promised, ballot) !== 0) continue;
    promises++;
    isChoice ||= accepted !== undefined && best !== undefined && accepted.value !== best.value;
    if (accepted !== undefined && (best === undefined || compareBallots(accepted.ballot, best.ballot) > 0)) {
      best = accepted;
    }
  }
  if (promises < quorum) return undefined;
  return { value: best?.value ?? instance.candidate, isChoice };
}

/** Returns the value that a quorum has accepted in the same ballot, if any. */
export function chosenValue(instance: PaxosInstance, quorum: number): string | undefined {
  const accepted: NonNullable<VoterState['accepted']>[] = [];
  for (const vote of instance.votes.values()) if (vote.accepted !== undefined) accepted.push(vote.accepted);
  if (accepted.length < quorum) return undefined;
  accepted.sort((a, b) => compareBallots(a.ballot, b.ballot));
  let count = 0;
  let last: Ballot | undefined;
  for (const { ballot, value } of accepted) {
    count = last !== undefined && compareBallots(last, ballot) === 0 ? count + 1 : 1;
    last = ballot;
    if (count >= quorum) return value;
  }
  return undefined;
}

/** Returns the items to gossip for the instance: its highest ballot and all known votes. */
export function itemsOf(instance: PaxosInstance): readonly SizedItem[] {
  instance.items ??= makeItems(instance).map(sized);
  return instance.items;
}

function makeItems(instance: PaxosInstance): ConsensusItem[] {
  const { number, ballot } = instance;
  if (ballot === undefined) return [];
  const items: ConsensusItem[] = [[BALLOT, number, ballot, instance.candidate, instance.proposal ?? null]];
  for (const [voter, { promised, accepted }] of instance.votes) {
    items.push([VOTE, number, voter, promised, accepted?.ballot ?? null, accepted?.value ?? null]);
  }
  return items;
}
