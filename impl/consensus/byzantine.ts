/**
 * Byzantine behaviours for consensus. Equivocation, double voting and corruption each break a protocol that tolerates
 * only crashes.
 */
import { type Behaviours, flood, outgoingMessage, replay, rewriting, withhold } from '../primitives/byzantine.ts';
import {
  BALLOT,
  type ConsensusItem,
  type ConsensusMessage,
  DECIDED,
  KIND,
  MAX_VALUE_BYTES,
  VOTE,
  VOTER,
} from './messages.ts';
import type { ConsensusSettings } from './settings.ts';

const FORGED = '~';

function altered(value: string): string {
  return value.length > MAX_VALUE_BYTES / 4 ? value : value + FORGED;
}

function withAlteredValue(item: ConsensusItem): ConsensusItem {
  if (item[KIND] === BALLOT) {
    const [, instance, ballot, candidate, proposal] = item;
    return [BALLOT, instance, ballot, altered(candidate), proposal === null ? null : altered(proposal)];
  }
  if (item[KIND] === VOTE) {
    const [, instance, voter, promised, accepted, value] = item;
    return [VOTE, instance, voter, promised, accepted, value === null ? null : altered(value)];
  }
  const [, instance, value] = item;
  return [DECIDED, instance, altered(value)];
}

export const consensusBehaviours: Behaviours<ConsensusMessage, ConsensusSettings> = {
  withhold,
  replay,
  flood,
  /** Sends half of the members altered values in all votes, proposals and decisions. */
  equivocate: ({ roster }) =>
    rewriting((message, to) =>
      roster.indexOf(to) % 2 === 0 ? message : { ...message, items: message.items.map(withAlteredValue) },
    ),
  /** Votes for two different values in the same ballot. Each half of the members gets a different one first. */
  'vote-twice': ({ self, roster }) => ({
    tell(to, message, stream) {
      const selfIndex = roster.indexOf(self);
      const alteredItems = message.items.map((item) =>
        item[KIND] === VOTE && item[VOTER] === selfIndex ? withAlteredValue(item) : item,
      );
      const pair = [message, { ...message, items: alteredItems }].map((each) => outgoingMessage(to, each, stream));
      return roster.indexOf(to) % 2 === 0 ? pair : pair.reverse();
    },
  }),
  /** Alters the values in the decisions that it sends. */
  corrupt: () =>
    rewriting((message) => ({
      ...message,
      items: message.items.map((item) => (item[KIND] === DECIDED ? withAlteredValue(item) : item)),
    })),
};
