/** Consensus settings, the time bounds derived from them, and the protocol's claims. */
import { guaranteed } from '../primitives/common-claims.ts';
import { allButOne } from '../primitives/tolerance.ts';
import type { Bounds, Claim, Conditions, SettingsSpec, Tolerance } from '../protocol.ts';

/** The settings shared with the textbook version. */
export interface ConsensusGossipSettings {
  readonly gossipMs: number;
  readonly fanout: number;
  readonly patienceMs?: number;
}

export type ConsensusSettings = Required<ConsensusGossipSettings>;

export const consensusSettings: SettingsSpec<ConsensusSettings> = {
  gossipMs: {
    default: 100,
    quick: 25,
    unit: 'ms',
    doc: 'interval between gossip rounds, with ±25% jitter',
    source: 'hearsay',
    min: 5,
    max: 60_000,
  },
  fanout: {
    default: 3,
    unit: 'members',
    doc: 'peers that a member sends its undecided instances to in each round; decided ones are compared with one peer',
    source: 'hearsay',
    min: 1,
    max: 100,
    integer: true,
  },
  patienceMs: {
    default: 0,
    unit: 'ms',
    doc: 'a member waits 1 to 2 times this before it starts a higher ballot; 0: derived, so that the known ballot has ended',
    source: 'hearsay',
    min: 0,
    max: 600_000,
    // One to a few gossip rounds, so that ballots preempt each other.
    alternatives: [25, 50, 100],
  },
};

/** Returns the quorum size: a majority of the plan's members, whether they are up or not. */
export function quorumOf(n: number): number {
  return Math.floor(n / 2) + 1;
}

/**
 * ln(1/p), where p is the probability that one dissemination exceeds `disseminationRounds`. An instance needs about
 * seven disseminations, and a run has hundreds of instances.
 */
const LN_INVERSE_MISS = Math.log(1e13);

/**
 * Returns the rounds until one member's state reaches all others. It reaches half of them within 2 log2 n rounds, after
 * which each round misses a given member with probability at most e^(-fanout / 2).
 */
export function disseminationRounds(settings: ConsensusGossipSettings, n: number): number {
  if (n <= 1) return 0;
  const fanout = Math.min(settings.fanout, n - 1);
  return Math.ceil(2 * Math.log2(n) + (2 * (Math.log(n) + LN_INVERSE_MISS)) / fanout);
}

/** Longest interval between a member's rounds, as a multiple of the mean. */
export const MAX_INTERVAL_FACTOR = 1.25;

function disseminationMs(settings: ConsensusGossipSettings, n: number, hopMs: number): number {
  return disseminationRounds(settings, n) * (MAX_INTERVAL_FACTOR * settings.gossipMs + hopMs);
}

/** Backoff before a higher ballot, in dissemination times. Five are enough; the sixth is margin for slow links. */
const BACKOFF_DISSEMINATIONS = 6;

/**
 * Returns the backoff before a member starts a higher ballot: `minMs` plus a random fraction of `windowMs`. The
 * `patienceMs` setting, if positive, overrides both.
 */
export function backoffOf(settings: ConsensusSettings, n: number): { minMs: number; windowMs: number } {
  if (settings.patienceMs > 0) return { minMs: settings.patienceMs, windowMs: settings.patienceMs };
  const phaseMs = disseminationMs(settings, n, 0);
  return { minMs: BACKOFF_DISSEMINATIONS * phaseMs, windowMs: phaseMs };
}

/**
 * Bounds the time to a decision after the heal, with S as the dissemination time. All members know the highest round
 * within S. Within 7 S more, its ballot completes, or some member's backoff expires and starts the next round. All
 * ballots of that round start within S, because seeing one restarts a member's backoff. No later round starts for 6 S,
 * so prepare, promise, proposal and acceptance can each disseminate. One more S informs all members: 1 + 7 + 1 + 4 + 1.
 * Decisions are reconciled with one peer per round, which adds one dissemination at fanout 1.
 */
export function consensusBounds(settings: ConsensusGossipSettings, conditions: Conditions): Bounds {
  const { n } = conditions;
  const hopMs = conditions.linkLatencyMs + conditions.schedulingMs;
  const phaseMs = disseminationMs(settings, n, hopMs);
  return { deliveryMs: 14 * phaseMs + disseminationMs({ ...settings, fanout: 1 }, n, 2 * hopMs) };
}

export const consensusClaims: readonly Claim<ConsensusGossipSettings>[] = [
  guaranteed('consensus-safety', {
    statement:
      'agreement, validity and irrevocability under any non-Byzantine network, clock, timing or process fault: ' +
      'restarts with state do not count, and a member that loses its state never votes again',
    source: 'Lamport, "Paxos made simple", 2001, section 2',
  }),
  {
    property: 'consensus-termination',
    strength: 'probable',
    rate: () => 1e-9,
    statement:
      "after the heal, with a majority of the plan's members in their first life and up, every correct member decides " +
      'every instance that was proposed at one, in bounded time with probability above 1 - 1e-9; while faults last ' +
      'there is no guarantee, because no deterministic protocol can give one (Fischer, Lynch, Paterson 1985)',
    source: 'hearsay, from the dissemination time of push gossip',
    beyond(settings, { n, livesLost }) {
      if ((settings.patienceMs ?? 0) > 0) return 'patienceMs is set: ballots may preempt each other forever';
      const voters = n - livesLost.length;
      if (voters >= quorumOf(n)) return undefined;
      return `${livesLost.length} of ${n} members lose their state, and with it their vote; ${quorumOf(n)} votes are needed`;
    },
  },
];

export const consensusTolerates: readonly Tolerance<ConsensusSettings>[] = [
  {
    behaviours: ['withhold', 'replay', 'flood'],
    byzantineMembers: allButOne,
    properties: ['consensus-safety'],
    statement: 'any number may be silent or replay old messages, as the network can; a false vote is accepted',
  },
  {
    behaviours: ['replay'],
    byzantineMembers: allButOne,
    properties: ['consensus-termination'],
    statement: 'any number may replay old messages without preventing a decision, because they still vote',
  },
];
