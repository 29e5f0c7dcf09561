/**
 * Byzantine behaviours for reliable broadcast. Their votes depend only on the instance and the recipient, so
 * retransmissions are consistent and Byzantine members collude without communicating. This is the strongest attack: f
 * of them have no effect, and f + 1 can violate the protocol's guarantees.
 */
import {
  type Behaviours,
  flood,
  injecting,
  othersOf,
  outgoingMessage,
  replay,
  rewriting,
} from '../primitives/byzantine.ts';
import type { ByzantineBehaviour, OutgoingMessage } from '../protocol.ts';
import { type BrachaMessage, type BrachaPhase, ECHO, ORIGIN, READY, SEND, type Vote } from './messages.ts';
import type { BrachaSettings } from './settings.ts';

const FORGED = '~';

/** Strips the forgery marker from a value, if it has one. */
function genuine(value: string): string {
  return value.endsWith(FORGED) ? value.slice(0, -FORGED.length) : value;
}

/**
 * Sends the value to half of the members and a forgery to the other half, in all three phases. The halves rotate with
 * the instance, so a long run splits the correct members no matter which members are Byzantine.
 */
const equivocate: ByzantineBehaviour<BrachaMessage, BrachaSettings> = ({ roster }) => {
  const n = roster.length;
  return rewriting((message, to) => {
    const index = roster.indexOf(to);
    const votes = message.votes.map(([phase, origin, life, sequence, value]): Vote => {
      const forged = 2 * ((index + sequence) % n) >= n;
      return [phase, origin, life, sequence, genuine(value) + (forged ? FORGED : '')];
    });
    return { ...message, votes };
  });
};

/**
 * Withholds votes from f = floor((n - 1) / 3) members, rotating by instance. Still acks their votes, so they do not
 * retransmit.
 */
const withhold: ByzantineBehaviour<BrachaMessage, BrachaSettings> = ({ roster }) => {
  const n = roster.length;
  const victimCount = Math.floor((n - 1) / 3);
  return rewriting((message, to) => {
    const index = roster.indexOf(to);
    const votes = message.votes.filter(
      ([, origin, , sequence]) => (index + 2 * n - 1 - origin - (sequence % n)) % n >= victimCount,
    );
    return votes.length === 0 && message.acks.length === 0 ? undefined : { ...message, votes };
  });
};

const PHASES = [SEND, ECHO, READY] as const;
const FORGE_EVERY_MS = 500;
/** Number of recent votes that `forge` resends. */
const REPEATED_VOTES = 18;
/** First sequence number of the instances forged in other members' names. */
const FORGED_SEQUENCE = 1_000_000;

/**
 * Votes in every phase for broadcasts that were never made, and resends its last few votes. All Byzantine members forge
 * the same broadcasts, so f + 1 of them can get one delivered.
 */
const forge: ByzantineBehaviour<BrachaMessage, BrachaSettings> = (context) => {
  const { self, roster } = context;
  const others = othersOf(context);
  const latest: Vote[] = [];
  let count = 0;
  return injecting(FORGE_EVERY_MS, () => {
    count++;
    const origin = count % roster.length;
    const voteIn = (phase: BrachaPhase): Vote => [phase, origin, 1, FORGED_SEQUENCE + count, `forged ${count}`];
    if (roster[origin] !== self) latest.push(...PHASES.map(voteIn));
    latest.splice(0, latest.length - REPEATED_VOTES);
    const message: BrachaMessage = { votes: [...latest], acks: [], ackedLife: 0 };
    return latest.length === 0 ? [] : others.map((to): OutgoingMessage<BrachaMessage> => ({ to, message }));
  });
};

function forgedVote([phase, origin, life, sequence, value]: Vote): Vote {
  return [phase, origin, life, sequence, genuine(value) + FORGED];
}

/** Casts each vote twice, for the value and for its forgery. Half of the members receive the forgery first. */
const voteTwice: ByzantineBehaviour<BrachaMessage, BrachaSettings> = ({ roster }) => ({
  tell(to, message, stream) {
    const forged = message.votes.map(forgedVote);
    const pair = [outgoingMessage(to, message, stream)];
    if (forged.length > 0) pair.push(outgoingMessage(to, { ...message, votes: forged, acks: [] }, stream));
    return roster.indexOf(to) % 2 === 0 ? pair : pair.reverse();
  },
});

export const brachaBehaviours: Behaviours<BrachaMessage, BrachaSettings> = {
  equivocate,
  withhold,
  forge,
  replay,
  flood,
  'vote-twice': voteTwice,
  /** Votes only on its own broadcasts, but acks all votes. */
  select: ({ self, roster }) => {
    const selfIndex = roster.indexOf(self);
    return rewriting((message) => ({ ...message, votes: message.votes.filter((vote) => vote[ORIGIN] === selfIndex) }));
  },
  /** Votes for a forgery of every other member's broadcast, the same forgery to all peers. */
  corrupt: ({ self, roster }) => {
    const selfIndex = roster.indexOf(self);
    const corrupted = (vote: Vote): Vote => (vote[ORIGIN] === selfIndex ? vote : forgedVote(vote));
    return rewriting((message) => ({ ...message, votes: message.votes.map(corrupted) }));
  },
};
